// The counter of counter_service.cpp as a virtual object of Restate:  node counter.mjs PORT
import http2 from "node:http2";
import * as restate from "@restatedev/restate-sdk";

async function add(context) {
  const value = ((await context.get("value")) ?? 0) + 1;
  context.set("value", value);
  return value;
}

const services = [restate.object({ name: "counter", handlers: { add } })];
http2.createServer(restate.createEndpointHandler({ services })).listen(Number(process.argv[2]), "127.0.0.1");
