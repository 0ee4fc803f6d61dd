// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The page of chat.cpp.

inline constexpr const char* chat_page = R"html(<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>Chat</title>
<style>body { font: 1rem sans-serif; max-width: 40rem; margin: auto } a { margin: .5em }</style>
<form><input name="room" aria-label="Room" required> <button>Enter room</button></form>
<nav id="rooms"></nav>
<h1 id="title"></h1>
<ul id="lines" aria-live="polite"></ul>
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

let source, timer, after = 'oldest';
function reopenIn(milliseconds) {
  clearTimeout(timer);
  timer = setTimeout(follow, milliseconds);
}

// A node sends at least every 5 s, so a long silence means that its host is dead.
function advance(event) {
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
    $('lines').append(make('li', {textContent: `${who}: ${text}`}));
    advance(event);
  };
  source.addEventListener('progress', advance);
  source.addEventListener('failure', event => {
    if (JSON.parse(event.data).error == 'history_lost') location.reload();
  });
  // A browser resumes by itself, except after an error of a proxy.
  source.onerror = () => source.readyState == source.CLOSED ? reopenIn(1000) : advance();
}

async function post(path, fields, headers) {
  for (;; await new Promise(resume => setTimeout(resume, 300)))
    try {
      const response = await fetch(path, {method: 'POST', body: JSON.stringify(fields), headers,
                                          signal: AbortSignal.timeout(15000)});
      if (response.status < 500) return await response.json();
    } catch { /* the node has ended */ }
}

let sent = Promise.resolve(); // keeps the lines of this browser in order
$('say').onsubmit = event => {
  event.preventDefault();
  const line = {who: $('who').value, text: $('text').value};
  const once = {'Idempotency-Key': crypto.getRandomValues(new Uint32Array(4)).join('-')};
  $('text').value = '';
  sent = sent.then(() => post(`/actors/room/${room}/say`, line, once))
             .then(response => $('note').value = response.detail ?? '');
};

async function listRooms() {
  const {reply} = await post('/call/active.list?consistency=local', {limit: 20});
  $('rooms').replaceChildren(...reply.items.map(([[, name]]) =>
    make('a', {textContent: name, href: '?room=' + encodeURIComponent(name)})));
  setTimeout(listRooms, 2000);
}

document.onvisibilitychange = follow;
follow();
listRooms();
</script>
</html>
)html";
