// The calls of bench/client_calls through npm's etcd3. It speaks the protocol of tests/clients/README.md.
const { createInterface } = require("node:readline");
const { Etcd3 } = require("etcd3");

let client;

const SERIALIZABLE = 1;
// The default would also compare the keys that are written, and exceed etcd's limit.
const transact = (body) => client.stm({ isolation: SERIALIZABLE }).transact(body);

const operations = {
  connect({ endpoints }) {
    client = new Etcd3({ hosts: endpoints, grpcOptions: { "grpc.enable_http_proxy": 0 } });
  },
  next: async ({ name }) => ({ value: (await client.put(name).value("")).header.revision }),
  get: async ({ key }) => ({ value: await client.get(key).string() }),
  set: async ({ key, value }) => ({ revision: (await client.put(key).value(value)).header.revision }),
  async swap({ key, expected, value }) {
    const swap = client.if(key, "Value", "==", expected).then(client.put(key).value(value)).else(client.get(key));
    return { swapped: (await swap.commit()).succeeded };
  },
  scope: ({ name, lease_ms }) => client.lock(name).ttl(lease_ms / 1000).do(() => undefined),
  transfer: ({ from, to }) => transact(async (tx) => {
    const [source, target] = [await tx.get(from).number(), await tx.get(to).number()];
    await tx.put(from).value(source - 1);
    await tx.put(to).value(target + 1);
  }),
  steps: ({ steps }) => transact(async (tx) => {
    const values = [];
    for (const { key, value } of steps) {
      if (value === undefined) values.push(await tx.get(key).string());
      else await tx.put(key).value(value);
    }
    return { values };
  }),
  scan: async ({ prefix }) => ({ items: Object.entries(await client.getAll().prefix(prefix).strings()) }),
  async watch({ prefix, after, count }) {
    const watcher = client.watch().prefix(prefix).startRevision(String(Number(after) + 1)).watcher();
    let seen = 0;
    const last = await new Promise((resolve) => watcher.on("put", (it) => ++seen === count && resolve(it)));
    await watcher.cancel();
    return { value: String(last.key) };
  },
};

async function main() {
  for await (const line of createInterface({ input: process.stdin })) {
    const request = JSON.parse(line);
    let result;
    for (let left = request.repeat ?? 1; left > 0; left--) result = await operations[request.op](request);
    console.log(JSON.stringify({ id: request.id, ok: result ?? {} }));
  }
  process.exit();
}

main();
