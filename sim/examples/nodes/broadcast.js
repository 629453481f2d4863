// A node for the broadcast workload. It repeats each element to each neighbour until that one confirms it.
// Remove the timer at the end to see elements lost in partitions.
'use strict';
const readline = require('node:readline');

let nodeId;
const elements = new Set();
const unconfirmed = new Map(); // By neighbour.

function send(dest, body) {
  console.log(JSON.stringify({ src: nodeId, dest, body }));
}

function gossip() {
  for (const [neighbour, pending] of unconfirmed) {
    if (pending.size > 0) send(neighbour, { type: 'gossip', elements: [...pending] });
  }
}

function learn(element, source) {
  if (elements.has(element)) return;
  elements.add(element);
  for (const [neighbour, pending] of unconfirmed) {
    if (neighbour === source) continue;
    pending.add(element);
    send(neighbour, { type: 'gossip', elements: [element] });
  }
}

// Each handler returns the fields of its reply, or nothing.
const handlers = {
  init(body) {
    nodeId = body.node_id;
    return {};
  },
  topology(body) {
    for (const neighbour of body.topology[nodeId]) unconfirmed.set(neighbour, new Set());
    return {};
  },
  broadcast(body, source) {
    learn(body.message, source);
    return {};
  },
  read() {
    return { messages: [...elements] };
  },
  gossip(body, source) {
    for (const element of body.elements) learn(element, source);
    return { elements: body.elements };
  },
  gossip_ok(body, source) {
    for (const element of body.elements) unconfirmed.get(source).delete(element);
  },
};

readline.createInterface({ input: process.stdin }).on('line', line => {
  const { src, body } = JSON.parse(line);
  const reply = handlers[body.type](body, src);
  if (reply) send(src, { ...reply, type: `${body.type}_ok`, in_reply_to: body.msg_id });
});

setInterval(gossip, 500);
