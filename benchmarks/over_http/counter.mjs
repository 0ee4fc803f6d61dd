// The kinds of counter_service.cpp and stadium_service.cpp as virtual objects of Restate:
//   node counter.mjs PORT
import http2 from "node:http2";
import * as restate from "@restatedev/restate-sdk";

async function add(context) {
  const value = ((await context.get("value")) ?? 0) + 1;
  context.set("value", value);
  return value;
}

async function open(context, { first, count }) {
  for (let seat = first; seat < first + count; ++seat) context.set(`${seat}`, "nobody");
}

async function hold(context, { seat, buyer }) {
  if ((await context.get(`${seat}`)) === buyer)
    throw new restate.TerminalError("the buyer already has this seat");
  context.set(`${seat}`, buyer);
}

const services = [
  restate.object({ name: "counter", handlers: { add } }),
  restate.object({ name: "event", handlers: { open, hold }, options: { state: { preload: false } } }),
];
http2.createServer(restate.createEndpointHandler({ services })).listen(Number(process.argv[2]), "127.0.0.1");
