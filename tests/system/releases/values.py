"""Writes each kind of value that a release has, and collects the checks that read it again.

`record` calls `write` twice: before the snapshot with the name `snapshot`, and then with `log`.
"""
import re
import socket
from typing import Any

import requests

from archive import Check, Step, send
from harness import Node, until

DAY = 86400
DELAY = 4  # seconds for a message that must outlast the recording, and that a test awaits
ATTEMPTS_TIME = 8  # seconds in which a message fails in all its attempts


class Values:
    def __init__(self, node: Node) -> None:
        self.node = node
        self.checks: list[Check] = []

    def write(self, name: str) -> None:
        raise NotImplementedError

    def do(self, request: str, body: Any = None,
           headers: dict[str, str] | None = None) -> requests.Response:
        got = send(self.node, request, body, headers)
        assert got.ok, f'{request} got status {got.status_code} and: {got.text}'
        return got

    def check(self, step: Step, request: str | list[str], reply: Any = None, **rest: Any) -> None:
        self.checks.append(Check(step, request, reply, **rest))

    def open_session(self, parameters: str = '') -> str:
        return str(self.do(f'POST /sessions{parameters}').json()['session'])

    def refused(self, request: str, body: Any, headers: dict[str, str], code: str,
                **rest: Any) -> None:
        """Stores a refusal with the application's code, which a retry must receive again."""
        got = send(self.node, request, body, headers)
        refusal = {key: got.json()[key] for key in ('error', 'detail', 'application_code')}
        assert refusal['application_code'] == code, got.text
        self.read(request, refusal, status=got.status_code, body=body, headers=headers, **rest)

    def aside(self, actor: str, reason: str) -> str:
        """Waits until a message of `actor` is set aside, and returns its id."""
        message = str(self.node.until_shown(rf'(\d+) {actor} ', 'aside')[1])
        self.read(['aside'], rf'\b{message} {actor} [^\n]*\n[^\n]*{reason}')
        return message

    def read(self, request: str | list[str], reply: Any = None, **rest: Any) -> None:
        self.check('read', request, reply, **rest)


def numbered(session: str, number: int) -> dict[str, str]:
    return {'Understudy-Session': session, 'Understudy-Number': str(number)}


class Table(Values):
    """The values of the node program."""

    def __init__(self, node: Node) -> None:
        super().__init__(node)
        self.version = int(self.do('GET /status').json()['version_in_use'])
        self.waiters: list[socket.socket] = []
        self.check('write', 'PUT /kv/new', body='after the update', status=201)
        self.check('written', 'GET /kv/new', 'after the update')

    def write(self, name: str) -> None:
        for version, part in [
                (2, self.keys), (2, self.retries), (2, self.limits), (3, self.deadlines),
                (3, self.locks), (4, self.transactions), (4, self.kept_sessions), (4, self.queues),
                (4, self.rates), (5, self.owners), (5, self.job_options), (6, self.pauses)]:
            if version <= self.version:
                part(name)

    def keys(self, name: str) -> None:
        values = {'text': 'red', 'empty': '', 'bytes': ''.join(map(chr, range(256))), '%FF%20': 'x'}
        for key, value in values.items():
            tag = self.do(f'PUT /kv/{name}/{key}', value).headers.get('ETag')
            self.read(f'GET /kv/{name}/{key}', value, reply_headers={'ETag': tag} if tag else {})
        for key in 'swapped', 'deleted', 'cleared/1', 'cleared/2':
            self.do(f'PUT /kv/{name}/{key}', 'old')
        self.do('POST /cas', {'key': f'{name}/swapped', 'expected': 'old', 'value': 'new'})
        self.read(f'GET /kv/{name}/swapped', 'new')
        self.do(f'DELETE /kv/{name}/deleted')
        self.do('POST /clear', {'prefix': f'{name}/cleared/'})
        for key in 'deleted', 'cleared/1', 'cleared/2':
            self.read(f'GET /kv/{name}/{key}', status=404)
        self.do('POST /add', {'key': 'sum', 'by': 21})
        if name == 'log':
            self.read('GET /kv/sum', '42')

    def retries(self, name: str) -> None:
        addition, first = {'key': f'{name}/once', 'by': 7}, numbered(self.open_session(), 1)
        status = self.do('POST /add', addition, first).status_code
        self.read('POST /add', {'value': 7}, status=status, body=addition, headers=first,
                  only_from='directory')
        closed = self.open_session()
        self.do(f'DELETE /sessions/{closed}')
        self.read('POST /add', {'error': 'session_unknown'}, status=404, body=addition,
                  headers=numbered(closed, 1), only_from='directory')
        self.read(f'GET /kv/{name}/once', '7')

    def limits(self, name: str) -> None:
        if name == 'snapshot':
            changes = {'/limits': {'keys_max': 5000, 'bytes_max': 6_000_000},
                       '/admin/settings': {'session_window': 512}}
        else:
            changes = {'/admin/settings': {'sessions_max': 7000}}
        if self.version >= 4:
            path, count = (('rates', 'keys_max') if name == 'snapshot' else ('queues', 'jobs_max'))
            changes[f'/limits/{path}'] = {count: 800, 'bytes_max': 9_000_000}
        for path, change in changes.items():
            self.do(f'PUT {path}', change)
            self.read(f'GET {path}', change)

    def deadlines(self, name: str) -> None:
        self.do(f'PUT /kv/{name}/brief?ttl={DAY}', 'a day')
        self.do(f'PUT /kv/{name}/touched?ttl={DAY}', 'two days')
        self.do(f'POST /touch?ttl={2 * DAY}', {'key': f'{name}/touched'})
        for key, value, days in ('brief', 'a day', 1), ('touched', 'two days', 2):
            self.read(f'GET /kv/{name}/{key}', value,
                      reply_headers={'Understudy-TTL': float(days * DAY)})
        self.do(f'PUT /kv/{name}/expired?ttl=0.05', 'gone')
        until(lambda: send(self.node, f'GET /kv/{name}/expired').status_code == 404)
        self.read(f'GET /kv/{name}/expired', status=404)

    def locks(self, name: str) -> None:
        session, door = self.open_session(), f'/locks/{name}/door'
        self.do(f'PUT /locks/{name}/released', 'ann', numbered(session, 1))
        self.do(f'DELETE /locks/{name}/released', None, numbered(session, 2))
        self.read(f'GET /kv/{name}/released', status=404)
        token = self.do(f'PUT {door}', 'ann', numbered(session, 3)).json()['token']
        self.read(f'GET {door}', {'value': 'ann', 'lock': True}, only_from='directory')
        self.read(f'GET {door}', status=404, only_from='backup')
        self.check('use', 'POST /transact', {'succeeded': True}, only_from='directory',
                   body={'if': [{'key': f'{name}/door', 'token': str(token)}]})
        self.check('use', f'DELETE {door}', headers=numbered(session, 4), only_from='directory')
        self.check('use', f'GET {door}', status=404)

    def transactions(self, name: str) -> None:
        self.do('POST /transact', {
            'if': [{'key': f'{name}/text', 'value': 'red'}],
            'then': [{'op': 'put', 'key': f'{name}/order', 'value': '3 nuts', 'ttl': DAY},
                     {'op': 'add', 'key': f'{name}/stock', 'by': -3}]})
        self.do(f'PUT /kv/{name}/stock', '-4', {'If-Match': '*'})
        self.read(f'GET /kv/{name}/order', '3 nuts', reply_headers={'Understudy-TTL': float(DAY)})
        self.read(f'GET /kv/{name}/stock', '-4')

    def kept_sessions(self, name: str) -> None:
        """Leaves a lock whose session has a time to live, and a caller that waits for the lock."""
        session, gate = self.open_session(f'?ttl={DAY}'), f'/locks/{name}/gate'
        self.do(f'PUT {gate}', 'bob', numbered(session, 1))
        self.waiters.append(
            self.node.begin('PUT', f'{gate}?wait=600',
                            numbered(self.open_session(), 1) | {'Content-Length': '0'}))
        until(lambda: self.do(f'GET {gate}').json()['waiters'] == 1)
        self.read(f'GET {gate}', {'value': 'bob'}, only_from='directory')
        self.read(f'PUT /sessions/{session}', status=204, only_from='directory')

    def claim(self, queue: str, value: str, options: str = '') -> tuple[str, str]:
        """Pushes a job to a queue without ready jobs, and returns its id and its claim's token."""
        job = self.do(f'POST /queues/{queue}?{options}', value).json()['job']
        return job, self.do(f'POST /claim/{queue}?ttl={DAY}').headers['Understudy-Token']

    def queues(self, name: str) -> None:
        self.do(f'POST /acknowledge/{name}?token={self.claim(name, "done")[1]}')
        failed, token = self.claim(name, 'failed', 'attempts=1')
        self.do(f'POST /retry/{name}?token={token}')
        claimed, token = self.claim(name, 'claimed')
        self.do(f'POST /extend/{name}?token={token}&ttl={2 * DAY}')
        delayed = self.do(f'POST /queues/{name}?delay={DAY}', 'delayed').json()['job']
        ready = self.do(f'POST /queues/{name}', 'ready').json()['job']
        jobs = {'failed': failed, 'claimed': claimed, 'delayed': delayed, 'ready': ready}
        self.read(f'GET /queues/{name}', dict.fromkeys(jobs, 1))
        for state, job in jobs.items():
            self.read(f'GET /jobs/{name}?state={state}', {'jobs': [{'job': job, 'value': state}]})
        self.check('use', f'POST /acknowledge/{name}?token={token}')
        self.check('use', f'POST /claim/{name}', 'ready')
        self.check('use', f'POST /revive/{name}?job={failed}')
        self.check('use', f'POST /claim/{name}', 'failed')

    def rates(self, name: str) -> None:
        bucket = f'/rates/{name}?rate=100&per={100 * DAY}'
        self.do(f'POST {bucket}&permits=60')
        self.read(f'GET {bucket}', {'remaining': 40, 'full_after': float(60 * DAY)})

    def owners(self, name: str) -> None:
        session, desk = self.open_session(), f'/locks/{name}/desk?owner='
        self.do(f'PUT {desk}ann', 'ann', numbered(session, 1))
        self.check('use', f'PUT {desk}bob', status=423, body='bob', headers=numbered(session, 2),
                   only_from='directory')
        self.check('use', f'DELETE {desk}ann', headers=numbered(session, 3), only_from='directory')

    def job_options(self, name: str) -> None:
        queue, unique = f'{name}-options', f'unique_id=7&unique_for={DAY}'
        self.do(f'POST /fail/{queue}?token={self.claim(queue, "mail")[1]}', 'bounced')
        self.read(f'GET /jobs/{queue}', {'jobs': [{'value': 'mail', 'reason': 'bounced'}]})
        job, token = self.claim(queue, 'once', f'{unique}&backoff={DAY}&backoff_max={DAY}')
        self.do(f'POST /retry/{queue}?token={token}')
        self.do('POST /transact', {'then': [{'op': 'push', 'queue': queue, 'value': 'pushed'}]})
        self.read(f'GET /queues/{queue}', {'failed': 1, 'delayed': 1, 'ready': 1, 'claimed': 0})
        self.read(f'POST /queues/{queue}?{unique}', {'result': 'job_exists', 'job': job},
                  body='twice')

    def pauses(self, name: str) -> None:
        queue = f'{name}-paused'
        push = f'POST /queues/{queue}?unique_id=7&unique_for={DAY}&unique_until=claimed'
        self.do(push, 'waits')
        self.do(f'POST /pause/{queue}')
        self.read(f'GET /queues/{queue}', {'paused': True, 'ready': 1})
        self.check('use', f'POST /resume/{queue}')
        self.check('use', f'POST /claim/{queue}', 'waits')
        self.check('use', push, body='again', status=201)


class Carts(Values):
    """The values of the README's service, whose only state machine is `mailboxes`."""

    def __init__(self, node: Node) -> None:
        super().__init__(node)
        self.check('write', 'POST /actors/cart/new/add', {'reply': 1}, body={'article': 'tea'})
        self.check('written', 'POST /actors/cart/new/count', {'reply': 1}, body={})

    def write(self, name: str) -> None:
        add, tea = f'POST /actors/cart/{name}/add', {'article': 'tea'}
        key = {'Idempotency-Key': '1'}
        self.do(add, tea, key)
        self.do(add, tea)
        self.do(add, {'article': 'milk'})
        self.read(f'POST /actors/cart/{name}/count', {'reply': 2}, body={})
        self.read(['actor', 'cart', name],
                  r'{"items":{"milk":1,"tea":2}}.*timer +idle in 86\d{3}\.')
        self.check('use', add, {'reply': 1}, body=tea, headers=key)
        self.check('use', add, {'reply': 3}, body=tea)
        self.do(f'POST /actors/cart/{name}-aside/add?delay={DAY}', tea)
        delayed = self.node.expect(0, r'"delayed_messages":\[\{"id":"?(\d+)', 'actor',
                                   '--json', 'cart', f'{name}-aside')[1]
        self.node.expect(0, '', 'set-aside', delayed, '--reason', 'not yet')
        self.check('use', ['revive', self.aside(f'cart/{name}-aside', 'not yet')], 'revived')
        self.check('use', ['actor', 'cart', f'{name}-aside'], f'delayed +{delayed} add .*tea')
        self.do(f'POST /actors/cart/{name}-late/add?delay={DELAY}', tea)
        self.check('await', f'POST /actors/cart/{name}-late/count', {'reply': 1}, body={})


class Orders(Values):
    """The values of `old_orders`. The bank is unreachable for the card `late`."""

    def __init__(self, node: Node) -> None:
        super().__init__(node)
        self.check('write', ['call', 'stock.add', 'key=new', 'by=5'], '"done":true')
        self.check('written', 'POST /call/stock.get', {'reply': 5}, body={'key': 'new'})

    def status(self, step: Step, order: str, phase: str) -> None:
        self.check(step, f'POST /actors/order/{order}/get_status', {'reply': phase}, body={})

    def await_status(self, order: str, phase: str) -> None:
        until(lambda: phase in self.do(f'POST /actors/order/{order}/get_status', {}).text)

    def failures(self, name: str) -> None:
        pay = f'POST /actors/order/{name}-failed/pay'
        self.refused(pay, {'card': ''}, {'Idempotency-Key': '1'}, 'no_card')
        self.refused('POST /call/place', {'id': f'{name}-large', 'article': name, 'count': 1001},
                     numbered(self.open_session(), 1), 'too_many', only_from='directory')
        self.do(f'{pay}?delay=0', {'card': 'broken'}, {'Idempotency-Key': '2'})
        message = self.aside(f'order/{name}-failed', 'the card is broken')
        self.check('use', ['erase-aside', message], 'erased')

    def write(self, name: str) -> None:
        self.node.expect(0, '"done":true', 'call', 'stock.add', f'key={name}', 'by=100')
        self.node.expect(0, '"done":true', 'call', 'stock.add', f'key={name}-late', 'by=100')
        for order in 'reserved', 'paid', 'canceled', 'paying', 'late':
            article = f'{name}-late' if order == 'late' else name
            self.do('POST /call/place', {'id': f'{name}-{order}', 'article': article, 'count': 2})
        self.do(f'POST /actors/order/{name}-paid/pay', {'card': 'ann'})
        self.do(f'POST /actors/order/{name}-paying/pay', {'card': 'late'})
        self.do(f'POST /actors/order/{name}-canceled/cancel', {})
        for phase in 'reserved', 'paid', 'canceled':
            self.await_status(f'{name}-{phase}', phase)
            self.status('read', f'{name}-{phase}', phase)
        self.read('POST /call/stock.get', {'reply': 94}, body={'key': name})
        self.read('POST /call/place', {'reply': False},
                  body={'id': f'{name}-paid', 'article': name})
        self.read(['actor', 'order', f'{name}-reserved'],
                  r'"count":2.*timer +unpaid in [3-9]\d\d\.')
        key = self.node.expect(0, r'"key":"[^"]+"', 'actor', 'order', f'{name}-paying')[0]
        self.read(['actor', 'order', f'{name}-paying'], re.escape(key))
        self.status('await', f'{name}-paying', 'paid')
        self.failures(name)
        delay = DELAY + (ATTEMPTS_TIME if name == 'snapshot' else 0)
        self.do(f'POST /actors/order/{name}-late/cancel?delay={delay}', {})
        self.status('await', f'{name}-late', 'canceled')
        self.check('use', f'POST /actors/order/{name}-reserved/cancel', {'reply': 'canceled'},
                   body={})
        self.check('use', 'POST /call/stock.get', {'reply': 96}, body={'key': name})
