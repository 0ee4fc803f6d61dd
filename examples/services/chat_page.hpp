// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The page of chat.cpp.

inline constexpr const char* chat_page = R"html(<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>Chat</title>
<style>
body { font: 1rem sans-serif; max-width: 40rem; margin: auto; overflow-wrap: anywhere }
a { margin: .5em }
#pending { font-style: italic }
</style>
<form><input name="room" aria-label="Room" required> <button>Enter room</button></form>
<nav id="rooms"></nav>
<h1 id="title"></h1>
<ul id="lines" aria-live="polite"></ul>
<p id="link" role="status"></p>
<div id="pending"></div>
<form id="say">
  <input id="who" aria-label="Name" value="guest" size="8">
  <input id="text" aria-label="Line" required autofocus> <button>Say</button>
  <output id="note"></output>
</form>
<script>
const $ = id => document.getElementById(id);
const make = (tag, fields) => Object.assign(document.createElement(tag), fields);
$('title').textContent = new URLSearchParams(location.search).get('room') || 'lobby';
const room = encodeURIComponent($('title').textContent);

$('who').value = localStorage.who ?? 'guest';
$('who').oninput = () => localStorage.who = $('who').value;

// Keeps the newest line in view, unless the reader has scrolled up.
function atEnd(change) {
  const page = document.documentElement;
  const follows = page.scrollHeight - page.clientHeight - page.scrollTop < 50;
  change();
  if (follows) page.scrollTop = page.scrollHeight;
}
history.scrollRestoration = 'manual';

let source, timer, after = 'oldest';
function reopenIn(milliseconds) {
  clearTimeout(timer);
  timer = setTimeout(() => follow(noteLoss()), milliseconds);
}

const noteLoss = () => $('link').textContent = 'No contact with the chat. Trying again';

// A node sends at least every 5 s, so a long silence means that its host is dead.
function advance(event) {
  if (event) $('link').textContent = '';
  after = event?.lastEventId || after;
  reopenIn(20000);
}

function follow() {
  source?.close();
  if (document.hidden) return; // all tabs share six connections to a host
  source = new EventSource(`/topics/room/${room}?after=${after}`);
  advance();
  source.onmessage = event => {
    const {who, text} = JSON.parse(event.data).payload;
    atEnd(() => $('lines').append(make('li', {textContent: `${who}: ${text}`})));
    advance(event);
  };
  source.addEventListener('progress', advance);
  source.addEventListener('failure', event => {
    if (JSON.parse(event.data).error == 'history_lost') location.reload();
  });
  // A browser resumes by itself, except after an error of a proxy.
  source.onerror = () => {
    noteLoss();
    source.readyState == source.CLOSED ? reopenIn(1000) : advance();
  };
}

async function post(path, fields, headers, onDelay) {
  for (;; await new Promise(resume => setTimeout(resume, 300)))
    try {
      const response = await fetch(path, {method: 'POST', body: JSON.stringify(fields), headers,
                                          signal: AbortSignal.timeout(15000)});
      if (response.status <= 500) return await response.json();
      onDelay?.((await response.json()).detail);
    } catch { /* the node has ended */ }
}

// A line is pending until a node has replied. It outlasts a reload, and its key prevents a repeat.
const pending = JSON.parse(sessionStorage.pending ?? '[]');
function showPending() {
  sessionStorage.pending = JSON.stringify(pending);
  atEnd(() => $('pending').replaceChildren(...pending.map(({line, why = 'pending'}) =>
    make('p', {textContent: `${line.who}: ${line.text} (${why})`}))));
}

const sending = new Set(); // one request at a time for each room keeps its lines in order
async function sendPending({path}) {
  showPending();
  if (sending.has(path)) return;
  sending.add(path);
  for (let next; next = pending.find(one => one.path == path); showPending()) {
    const {detail} = await post(path, next.line, {'Idempotency-Key': next.key},
      why => showPending(next.why = `waits for ${next.room}: ${why}`));
    pending.splice(pending.indexOf(next), 1);
    if (!detail) continue;
    $('note').value = detail;
    $('text').value = [next.line.text, $('text').value].filter(Boolean).join(' ');
  }
  sending.delete(path);
}

$('say').onsubmit = event => {
  event.preventDefault();
  pending.push({path: `/actors/room/${room}/say`, room: $('title').textContent,
                line: {who: $('who').value, text: $('text').value},
                key: crypto.getRandomValues(new Uint32Array(4)).join('-')});
  $('text').value = $('note').value = '';
  sendPending(pending.at(-1));
};

async function listRooms() {
  const {reply} = await post('/call/active.list?consistency=local', {limit: 20});
  atEnd(() => $('rooms').replaceChildren(...reply.items.map(([[, name]]) =>
    make('a', {textContent: name, href: '?room=' + encodeURIComponent(name)}))));
  setTimeout(listRooms, 2000);
}

document.onvisibilitychange = follow;
follow();
listRooms();
pending.forEach(sendPending);
</script>
</html>
)html";
