// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <string_view>

namespace understudy::ui {

/// The part of the page's JavaScript that shows named actors. It follows page/script.hpp.
inline constexpr std::string_view actor_script = R"js(
// Numbers keep their text, because an id may not fit into a double.
const exactly = (key, value, context) =>
  typeof value === 'number' && !Number.isSafeInteger(value) ? context?.source ?? value : value;
const counted = (count, noun) => `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;
const tagOf = usage => usage.member.replace(/.*::/, '');
const ofMailboxes = resource =>
  state.usage.filter(u => u.structure === 'mailboxes' && u.resource === resource);
const total = resource => ofMailboxes(resource).reduce((sum, u) => sum + u.used, 0);
const mailMembers = () => ofMailboxes('states').map(tagOf);
const callPath = (tag, request) => `data/call/${tag && tag + '.'}${request}`;
let kinds, isCounting = false;

async function read(path, options) {
  const reply = await ask(base + '/../admin/' + path, options);
  const body = JSON.parse(await reply.text(), exactly);
  if (!reply.ok) throw new Error(body.detail);
  return body;
}

// Only the admin port counts by kind.
async function countKinds() {
  if (isCounting || !state.admin) return;
  isCounting = true;
  const tags = mailMembers();
  kinds = await Promise.all(tags.map(async tag => {
    const {items, is_partial} = await read(`kinds?consistency=local&member=${tag}`);
    const least = count => count.toLocaleString('en') + (is_partial ? '+' : '');
    return items.map(k => [(tags.length > 1 ? tag + ':' : '') + k.kind,
      k.names.toLocaleString('en'), least(k.waiting), least(k.set_aside), k.pauses]);
  })).then(all => all.flat(), () => undefined);
  isCounting = false;
}

function drawActors() {
  const troubles = [[total('set_aside'), 'dead letter'], [total('pauses'), 'pause']]
    .filter(([count]) => count > 0).map(one => counted(...one));
  show($('alarm'), troubles.length ? `Named actors have ${list(troubles)}.` : '', 'bad');
  $('actors').hidden = !mailMembers().length;
  $('lookup').hidden = !state.admin;
  const rows = kinds ?? [['all', ...['states', 'waiting', 'set_aside', 'pauses']
    .map(resource => total(resource).toLocaleString('en'))]];
  if ($('kinds').dataset.rows === JSON.stringify(rows)) return;
  $('kinds').dataset.rows = JSON.stringify(rows);
  $('kinds').replaceChildren();
  for (const [kind, ...counts] of rows) {
    const row = $('kinds').insertRow();
    show(row.appendChild(document.createElement('th')), kind);
    for (const count of counts) show(row.insertCell(), String(count));
  }
}

function heldItem(text, details, verb, path, fields) {
  const item = document.createElement('li');
  const [head, rest, button] = ['b', 'pre', 'button'].map(tag => document.createElement(tag));
  show(head, text);
  show(rest, details);
  show(button, verb);
  button.disabled = !!denial;
  button.onclick = () => confirmed(`${verb} ${text}?`, path,
    {method: 'POST', body: JSON.stringify(fields)}, listHeld);
  item.append(head, rest, button);
  return item;
}

async function heldIn(tag) {
  const shownMax = 100;
  const letters = (await read(`data/aside?member=${tag}`)).items.slice(0, shownMax);
  // A port without a token takes no POST from a page.
  const pauses = await read(callPath(tag, 'list_pauses'), {method: 'POST'})
    .then(body => body.reply.items, () => []);
  return [
    ...pauses.map(p => heldItem(p.name + (p.is_prefix ? '*' : ''), 'paused. ' + p.reason, 'Resume',
      callPath(tag, 'resume_names'), {name: p.name, is_prefix: p.is_prefix})),
    ...letters.map(m => heldItem(`message ${m.id} to ${m.to}`,
      `${m.message ?? ''} ${JSON.stringify(m.fields ?? m.fields_bytes)}\n${m.reason}`, 'Revive',
      callPath(tag, 'revive'), {id: m.id}))];
}

async function listHeld() {
  try {
    $('held').replaceChildren(...(await Promise.all(mailMembers().map(heldIn))).flat());
    show($('actor'), denial && total('pauses') ? 'Only a full token lists the pauses.'
      : $('held').children.length ? '' : 'Nothing is set aside or paused.');
  } catch (refusal) {
    show($('actor'), refusal.message, 'bad');
  }
}

$('list').onclick = listHeld;
$('lookup').onsubmit = async event => {
  event.preventDefault();
  const address = encodeURIComponent($('address').value);
  try {
    const all = await Promise.all(
      mailMembers().map(tag => read(`data/actors/${address}?member=${tag}`)));
    const found = all.find(a => a.has_state || a.waiting || a.delayed || a.set_aside || a.pause);
    show($('actor'), found ? JSON.stringify(found, null, 2) : 'It has no state and no message.');
  } catch (refusal) {
    show($('actor'), refusal.message, 'bad');
  }
};

run();
)js";

} // namespace understudy::ui
