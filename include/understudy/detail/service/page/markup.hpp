// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <string_view>

namespace understudy::ui {

/// The HTML and the styles of the page.
inline constexpr std::string_view markup = R"html(
<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>understudy</title>
<link rel="icon" href="data:,">
<style>
:root { color-scheme: light dark; --back: #f5f4f0; --card: #fff; --ink: #1d2126; --soft: #5b636d;
  --line: #d6d5cf; --lead: #945800; --vote: #1c63b8; --good: #19733f; --bad: #bb2727; }
@media (prefers-color-scheme: dark) {
  :root { --back: #14171b; --card: #1e232a; --ink: #e8eaed; --soft: #a0a9b4; --line: #39414b;
    --lead: #f2b84b; --vote: #76b3ff; --good: #63d291; --bad: #ff8a85; } }
* { box-sizing: border-box; }
[hidden] { display: none !important; }
body { max-width: 72rem; margin: auto; padding: 1rem; background: var(--back); color: var(--ink);
  font: 1rem/1.45 system-ui, sans-serif; overflow-wrap: anywhere; }
header, .row { display: flex; flex-wrap: wrap; gap: .5rem 1rem; align-items: baseline; }
h1 { margin: 0 auto 0 0; font-size: 1.4rem; }
h2 { margin: 1.4rem 0 .5rem; font-size: 1rem; }
#summary { margin: .5rem 0; font-size: 1.15rem; }
small, time, #link, #forecast { color: var(--soft); }
.good { color: var(--good) !important; }
.bad { color: var(--bad) !important; }
.grid { display: grid; gap: .6rem; margin: 0; padding: 0; list-style: none;
  grid-template-columns: repeat(auto-fit, minmax(min(var(--width), 100%), 1fr)); }
button, input, select, figure, dialog { max-width: 100%; padding: .6rem .8rem; font: inherit;
  color: inherit; background: var(--card); border: 1px solid var(--line); border-radius: .5rem; }
button { cursor: pointer; }
:disabled { cursor: not-allowed; opacity: .55; }
:focus-visible { outline: 3px solid var(--vote); outline-offset: 2px; }
#nodes { grid-template-columns: repeat(auto-fill, minmax(9.2rem, 1fr)); }
.zone { grid-column: 1 / -1; margin-bottom: -.3rem; color: var(--soft); }
#survival, #alarm { margin: 0; }
table { border-collapse: collapse; }
th, td { padding: .3rem .6rem; border-top: 1px solid var(--line); text-align: right; }
th:first-child { padding-left: 0; text-align: left; }
pre { margin: .3rem 0; white-space: pre-wrap; }
#lookup, #held button { margin: .5rem 0; }
#survival::first-letter { text-transform: uppercase; }
.node { display: flex; flex-direction: column; align-items: start; width: 100%; height: 100%;
  text-align: left; border-top: .3rem solid var(--seat, var(--line)); }
.node.voter { --seat: var(--vote); }
.node.leader { --seat: var(--lead); }
.node .role { color: var(--seat, var(--soft)); }
.node .fate { min-height: 1.45em; }
.node[aria-pressed=true] { border-style: dashed; border-color: var(--bad); background: none; }
.node.gains { box-shadow: 0 0 0 2px var(--good); }
figure { margin: 0; }
figure b { display: block; font-size: 1.4rem; font-variant-numeric: tabular-nums; }
svg { display: block; width: 100%; height: 3.5rem; border-bottom: 1px solid var(--line); }
path { fill: none; stroke: var(--vote); stroke-width: 2; vector-effect: non-scaling-stroke; }
#line, #decisions, #usage, #held { margin: 0; padding: 0; list-style: none; }
#line li, #decisions li, #usage li, #held li { padding: .3rem 0;
  border-top: 1px solid var(--line); }
#admin .row { margin-bottom: .6rem; }
.stale main { opacity: .55; }
dialog::backdrop { background: #0009; }
</style>
<header><h1>understudy</h1><span id="link" role="status">Connecting</span>
  <button id="logout" hidden>Sign out</button></header>
<form id="login" class="row" hidden>
  <label>Token <input id="token" type="password" autocomplete="off" required></label>
  <button>Sign in</button>
</form>
<main hidden>
  <p id="summary" role="status"></p>
  <p id="alarm" role="status"></p>
  <p id="survival" role="status"></p>
  <h2 id="order"></h2>
  <ol id="nodes" class="grid"></ol>
  <p id="forecast" role="status"></p>
  <section id="admin" hidden>
    <h2>Admin requests</h2>
    <p id="denied" role="status"></p>
    <div id="for-chosen" class="row">
      <button id="transfer">Make it the leader</button>
      <button id="pin"></button>
      <button id="evict">Evict it</button>
    </div>
    <div class="row">
      <button id="snapshot"></button><button id="leave"></button><button id="version"></button>
    </div>
    <form id="settings" class="row">
      <label>Setting <select id="setting"></select></label>
      <label>Value <input id="value" type="number" min="0" required></label>
      <button>Change</button>
    </form>
  </section>
  <p id="result" role="status"></p>
  <section id="actors" hidden>
    <h2>Named actors</h2>
    <table>
      <thead><tr><th>Kind<th>Names<th>Waiting<th>Dead letters<th>Pauses</thead>
      <tbody id="kinds"></tbody>
    </table>
    <form id="lookup" class="row" hidden>
      <label>Actor <input id="address" placeholder="kind/name" pattern=".+/.+" required></label>
      <button>Look up</button><button id="list" type="button">Show dead letters and pauses</button>
    </form>
    <pre id="actor" role="status"></pre>
    <ol id="held"></ol>
  </section>
  <section id="data" hidden><h2>Data</h2><ol id="usage"></ol></section>
  <h2>The last minute</h2>
  <div id="charts" class="grid" style="--width: 14rem"></div>
  <div class="grid" style="--width: 22rem; gap: 0 1.5rem">
    <section><h2>Line of succession</h2><ol id="line"></ol></section>
    <section><h2>Decisions, newest first</h2><ol id="decisions"></ol></section>
  </div>
</main>
<dialog id="confirm" aria-labelledby="question">
  <p id="question"></p>
  <form method="dialog" class="row">
    <button value="no" autofocus>Cancel</button><button value="yes">Confirm</button>
  </form>
</dialog>
<template id="node"><li><button><b class="name"></b><span class="role"></span>
  <small class="seat"></small><small class="lag"></small><small class="health"></small>
  <b class="fate"></b></button></li></template>
<template id="chart"><figure><figcaption></figcaption><b></b>
  <svg viewBox="0 -2 59 104" preserveAspectRatio="none" aria-hidden="true"><path/></svg>
  <small></small></figure></template>
)html";

} // namespace understudy::ui
