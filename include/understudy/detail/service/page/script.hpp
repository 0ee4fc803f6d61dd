// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <string_view>

namespace understudy::ui {

/// The JavaScript of the page. It shows the JSON of page/survey_json.hpp.
inline constexpr std::string_view script = R"js(
'use strict';
const $ = id => document.getElementById(id);
const base = location.pathname.replace(/\/$/, '');
const list = names => new Intl.ListFormat('en').format(names);
const number = n => n.toLocaleString('en', {maximumSignificantDigits: 3});
const charts = [['Requests a second', ''], ['Mean commit latency', ' ms'], ['Largest lag', '']];
let state, chosen, forecast, samples = [], others = [], denial = '', shownValue, pending;

// All text reaches the document through `show` and `append`, so markup in names stays text.
function show(target, text, tone) {
  if (target.textContent !== text) target.textContent = text;
  for (const one of ['good', 'bad']) target.classList.toggle(one, tone === one);
}

function fill(target, tag, rows) {
  if (target.textContent === rows.map(row => row.join(' ')).join('')) return;
  target.replaceChildren(...rows.map(([head, text]) => {
    const item = document.createElement('li');
    item.append(document.createElement(tag), ' ' + text);
    show(item.firstChild, head);
    return item;
  }));
}

const instance = template => $(template).content.firstElementChild.cloneNode(true);
const member = id => state.members.find(m => m.id === id);
const ask = (path, options) => fetch(path, {...options,
  headers: sessionStorage.token ? {Authorization: 'Bearer ' + sessionStorage.token} : {}});

// -- nodes ----------------------------------------------------------------------------------------

function fateOf(m) {
  if (m.id === chosen) return ['stops', 'bad'];
  if (!forecast?.majority || forecast.voters.includes(m.id) === m.votes) return [''];
  return m.votes ? ['stops voting', 'bad'] : ['steps in', 'good'];
}

const hasZones = () => state.members.some(m => m.zone);
const zoneName = zone => zone ? 'zone ' + zone : 'the unnamed zone';

function zoneHeading(zone, members) {
  const id = 'zone-' + zone;
  const item = $(id) ?? Object.assign(document.createElement('li'), {id, className: 'zone'});
  const voters = members.filter(m => m.votes).length;
  show(item, `${zone || 'No zone'}: ${voters} of ${members.length} vote`
    + (zone && zone === state.zones.leader ? ', preferred for the leader' : ''));
  return item;
}

// Keeps each node's button, so that it keeps the keyboard focus.
function arrangeNodes() {
  const items = [...new Set(state.members.map(m => m.zone))].sort().flatMap(zone => {
    const members = state.members.filter(m => m.zone === zone);
    return [...hasZones() ? [zoneHeading(zone, members)] : [],
      ...members.map(m => $(m.id) ?? Object.assign(instance('node'), {id: m.id}))];
  });
  for (const item of [...$('nodes').children]) if (!items.includes(item)) item.remove();
  items.forEach((item, place) => {
    const there = $('nodes').children[place] ?? null;
    if (there !== item) $('nodes').insertBefore(item, there);
  });
}

function drawNodes() {
  show($('order'), hasZones() ? 'Nodes, by zone' : 'Nodes, in join order');
  arrangeNodes();
  state.members.forEach(m => {
    const card = $(m.id).firstChild, part = name => card.querySelector('.' + name);
    card.className = `node ${m.votes ? 'voter' : ''} ${m.role}`;
    card.classList.toggle('gains', fateOf(m)[1] === 'good');
    card.setAttribute('aria-pressed', m.id === chosen);
    card.onclick = () => choose(m.id === chosen ? undefined : m.id);
    show(part('name'), m.name);
    show(part('role'), m.role.replace('_', ' '));
    show(part('seat'), m.votes ? 'has a seat' : m.pinned ? 'no seat, pinned' : 'no seat');
    show(part('lag'), m.replies ? 'lag ' + number(m.lag) : 'lag unknown');
    show(part('health'), m.health, m.health === 'ready' ? 'good' : 'bad');
    show(part('fate'), ...fateOf(m));
  });
}

function describeForecast() {
  if (!chosen) return ['Choose a node to see what happens if it stops.'];
  const start = `If ${member(chosen).name} stops, `;
  if (!forecast?.voters) return [forecast?.detail ?? 'Asking the leader'];
  if (!forecast.majority) return [start + 'the majority is lost and writes fail.', 'bad'];
  const running = forecast.voters.map(member).filter(m => m?.replies && m.id !== chosen);
  const isTight = 2 * (running.length - 1) <= forecast.voters.length;
  const keepsSeat = forecast.voters.includes(chosen);
  return [start + `the cluster continues with ${list(running.map(m => m.name))} voting.`
    + (keepsSeat ? ' No node can take its seat.' : '')
    + (isTight ? ' One more failure then stops writes.' : ''),
    keepsSeat || isTight ? 'bad' : 'good'];
}

function choose(id) {
  chosen = id;
  forecast = undefined;
  draw();
  predict();
}

async function predict() {
  const id = chosen;
  const reply = id && await ask(`${base}/plan/${id}`).then(r => r.json()).catch(() => {});
  if (id !== chosen) return;
  forecast = reply;
  draw();
}

function drawUsage() {
  const title = u => u.member ? `${u.member.replace(/.*::/, '')} (${u.structure})` : u.structure;
  const size = u => `${u.resource.replaceAll('_', ' ')} ${u.used.toLocaleString('en')}`;
  const all = state.usage.filter(u => u.structure !== 'mailboxes' || u.resource === 'bytes');
  $('data').hidden = !all.length;
  fill($('usage'), 'b', [...new Set(all.map(title))]
    .map(head => [head, all.filter(u => title(u) === head).map(size).join(', ')]));
}

// -- charts ---------------------------------------------------------------------------------------

function sample(before) {
  const growth = field => state.members.reduce((sum, m) => {
    const old = before.members.find(o => o.id === m.id);
    return sum + (m.replies && old?.replies ? Math.max(m[field] - old[field], 0) : 0);
  }, 0);
  samples = [...samples.slice(-59), [growth('requests') / (state.time - before.time),
    1000 * growth('commit_seconds') / growth('commits'),
    Math.max(...state.members.map(m => m.lag))]];
}

function drawChart([title, unit], k) {
  const figure = $('charts').children[k] ?? $('charts').appendChild(instance('chart'));
  const values = samples.map(s => s[k]), known = i => Number.isFinite(values[i]);
  const top = Math.max(0, ...values.filter(Number.isFinite));
  const point = (value, i) => `${60 - values.length + i} ${100 - 100 * value / (top || 1)}h.1`;
  figure.querySelector('path').setAttribute('d',
    values.map((v, i) => known(i) ? (known(i - 1) ? 'L' : 'M') + point(v, i) : '').join(''));
  show(figure.querySelector('figcaption'), title);
  show(figure.querySelector('b'), known(values.length - 1) ? number(values.at(-1)) + unit : '-');
  show(figure.querySelector('small'), 'highest ' + number(top) + unit);
}

// -- admin requests -------------------------------------------------------------------------------

function confirmed(question, path, options = {method: 'POST'}, then = () => {}) {
  show($('question'), question);
  $('confirm').returnValue = '';
  $('confirm').onclose = async () => {
    if ($('confirm').returnValue !== 'yes') return;
    show($('result'), 'Waiting for the reply');
    pending = ask(base + '/../admin/' + path, options).then(r => r.json())
      .catch(() => ({detail: 'No reply arrived. The request may have been executed.'}))
      .then(({done = path.replace(/.*[/.]/, ''), detail, reply}) => show($('result'),
        ...detail ? [detail, 'bad'] : reply === false ? ['Nothing has changed', 'bad']
          : ['Done: ' + done, 'good']));
    then(await pending);
  };
  $('confirm').showModal();
}

// The port checks the right first, and only then finds that this path takes no POST.
async function checkRight() {
  const reply = await ask(base + '/../admin/status', {method: 'POST'});
  denial = [400, 401, 403].includes(reply.status) ? (await reply.json()).detail : '';
  draw();
}

function drawAdmin() {
  const offer = (id, question, path, label) => {
    $(id).onclick = () => confirmed(question, path);
    if (label) show($(id), label);
  };
  const m = member(chosen), own = state.name;
  const version = Math.min(...state.members.map(one => one.machine_version));
  $('for-chosen').hidden = !m;
  $('version').hidden = !(Number.isFinite(version) && version > state.machine_version);
  offer('snapshot', `Store a snapshot on ${own}?`, 'snapshot', `Snapshot on ${own}`);
  offer('leave', `Remove ${own} from the cluster and stop it?`, 'leave', `Let ${own} leave`);
  offer('version', `Use version ${version}? Older builds can then never return.`,
    'use-version?version=' + version, 'Use version ' + version);
  if (!$('setting').length)
    $('setting').append(...Object.keys(state.settings).map(name => new Option(name)));
  if (state.settings[$('setting').value] !== shownValue) $('setting').onchange();
  show($('denied'), denial && `This page can change nothing: ${denial}.`);
  for (const control of $('admin').querySelectorAll('button, input')) control.disabled = !!denial;
  if (!m) return;
  $('transfer').hidden = m.role !== 'follower';
  offer('transfer', `Make ${m.name} the leader?`, 'transfer?member=' + m.id);
  offer('evict', `Evict ${m.name} permanently?`, 'evict?member=' + m.id);
  if (m.pinned) offer('pin', `Let ${m.name} take a seat?`, 'unpin?member=' + m.id, 'Unpin it');
  else offer('pin', `Keep ${m.name} a listener?`, 'pin?member=' + m.id, 'Pin it as a listener');
}

$('setting').onchange = () => {
  $('value').value = shownValue = state.settings[$('setting').value];
};
$('settings').onsubmit = event => {
  event.preventDefault();
  const name = $('setting').value, value = $('value').valueAsNumber;
  confirmed(`Change ${name} from ${state.settings[name]} to ${value}?`, 'settings',
    {method: 'PUT', body: JSON.stringify({[name]: value})});
};

// -- the whole page -------------------------------------------------------------------------------

const isReady = m => m.health === 'ready';

function summary() {
  const all = state.members, voters = all.filter(m => m.votes);
  const leader = all.find(m => m.role === 'leader');
  const reached = voters.filter(m => m.replies).length;
  if (!all.length) return ['The node has not entered a cluster.'];
  if (2 * reached <= voters.length)
    return [`No majority: ${state.name} reaches ${reached} of ${voters.length} voters.`, 'bad'];
  return [(leader ? `${leader.name} leads in term ${state.term}. ` : 'No leader. ')
    + `Ready nodes: ${all.filter(isReady).length} of ${all.length}. Voters: ${voters.length}.`,
    leader && all.every(isReady) ? '' : 'bad'];
}

function draw() {
  if (!member(chosen)) chosen = forecast = undefined;
  const line = state.members.filter(m => !m.votes);
  const ready = line.filter(m => m.rank && isReady(m));
  const isNext = m => m === ready.find(other => other.zone === m.zone);
  const prospect = m => !isNext(m) ? 'does not vote'
    : hasZones() ? 'is next in ' + zoneName(m.zone) : 'steps in next';
  document.querySelector('main').hidden = false;
  show($('summary'), ...summary());
  show($('survival'), state.zones ? state.zones.text + '.' : '',
    state.zones?.survives ? 'good' : 'bad');
  drawNodes();
  show($('forecast'), ...describeForecast());
  drawActors();
  drawUsage();
  charts.forEach(drawChart);
  fill($('line'), 'b', [...ready.length ? [] : [['No listener', 'is ready to step in.']],
    ...line.map(m => [m.name, `${prospect(m)} (${m.why_not_voter}).`])]);
  fill($('decisions'), 'time',
    state.decisions.map(d => [new Date(1000 * d.time).toLocaleTimeString(), d.text]));
  $('admin').hidden = !state.admin;
  if (state.admin) drawAdmin();
}

function take(next) {
  const before = state, isNewStream = !before || document.body.className === 'stale';
  state = next;
  if (isNewStream && state.admin) checkRight().catch(() => {});
  if (before && state.time > before.time) sample(before);
  const urls = state.members.filter(m => m.id !== state.id && /^https?:\/\//.test(m.page));
  if (urls.length) others = urls.map(m => m.page);
  document.body.className = '';
  show($('link'), 'Live from ' + state.name);
  $('logout').hidden = !sessionStorage.token;
  draw();
  predict();
  countKinds();
}

// Reads server-sent events until the node ends or stalls. EventSource cannot send a token.
async function follow() {
  const stall = new AbortController(), watchdog = () => setTimeout(() => stall.abort(), 5000);
  let timer = watchdog(), rest = '';
  const reply = await ask(base + '/events', {signal: stall.signal});
  if (reply.status === 401) return signIn().then(follow);
  const reader = reply.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let part; reply.ok && !(part = await reader.read()).done;) {
    clearTimeout(timer);
    timer = watchdog();
    const events = (rest + part.value).split('\n\n');
    rest = events.pop();
    for (const one of events) take(JSON.parse(one.slice('data:'.length)));
  }
}

async function signIn() {
  show($('link'), sessionStorage.token ? 'The token is wrong' : 'This node needs a token', 'bad');
  $('login').hidden = false;
  $('token').focus();
  await new Promise(done => { $('login').onsubmit = event => done(event.preventDefault()); });
  // No token is longer, and a proxy would refuse a huge header before the node sees it.
  sessionStorage.token = $('token').value.replace(/[^!-~]/g, '').slice(0, 1025);
  $('login').reset();
  $('login').hidden = true;
}

$('logout').onclick = () => {
  sessionStorage.removeItem('token');
  location.reload();
};

// An admin port accepts only its own origin, so the page itself moves. The fragment carries the
// charts, the last result and the token, and browsers do not send it.
async function move() {
  const probe = url => fetch(url, {mode: 'no-cors', signal: AbortSignal.timeout(2000)});
  // The loopback address of a remote node would be a port on the viewer's own host.
  const local = url => /^https?:..(127[.\d]+[:/]|localhost\b|\[::1\])/.test(url);
  const safe = others.filter(url =>
    url.startsWith(location.protocol) && local(url) === local(location.href));
  const url = await Promise.any(safe.map(one => probe(one).then(() => one)));
  if (url === location.href) return;
  await Promise.race([pending, new Promise(done => setTimeout(done, 20000))]);
  const result = [$('result').textContent, $('result').className];
  const carried = JSON.stringify({samples, result, token: sessionStorage.token});
  location.replace(url + '#' + encodeURIComponent(carried));
}

async function run() {
  try {
    const carried = JSON.parse(decodeURIComponent(location.hash.slice(1)));
    samples = carried.samples.filter(Array.isArray);
    if (carried.token) sessionStorage.token = carried.token.slice(0, 1025);
    show($('result'), ...carried.result);
  } catch {} // the page has not moved
  history.replaceState(null, '', location.pathname);
  for (;;) {
    await follow().catch(() => {});
    document.body.className = 'stale';
    show($('link'), 'No contact with the node. Trying again', 'bad');
    await move().catch(() => {});
    await new Promise(done => setTimeout(done, 1000));
  }
}
)js";

} // namespace understudy::ui
