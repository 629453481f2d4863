// An application with ioredis, node-redis or valkey-glide that takes numbers until its standard input ends; tests/campaigns/redis_clients.py reads what it says.
//   node application.js LIBRARY plain|cluster|sentinel SEQUENCE HOST:PORT,...
'use strict';

const [library, mode, sequence, addresses] = process.argv.slice(2);
const nodes = addresses.split(',').map((address) => {
  const [host, port] = address.split(':');
  return { host, port: Number(port) };
});
const now = () => performance.timeOrigin + performance.now();
// With tests/campaigns/redis_clients.py --mended: the options that take away the library's own pauses.
const mended = (options) => (process.env.MENDED ? options : {});

// What each library needs for the three things an application does here; all else is as it comes.
const connections = {
  async ioredis() {
    const { Redis, Cluster } = require('ioredis');
    const client =
      mode === 'plain' ? new Redis(nodes[0])
      : mode === 'cluster' ? new Cluster(nodes, mended({ retryDelayOnFailover: 10, clusterRetryStrategy: () => 10 }))
      : new Redis({ sentinels: nodes, name: 'pawl', ...mended({ retryStrategy: () => 10 }) });
    const numbers = (answers) => answers.map(([error, number]) => {
      if (error) throw error;
      return number;
    });
    return {
      incr: async () => [await client.incr(sequence)],
      pipeline: async () => numbers(await client.pipeline().incr(sequence).incr(sequence).exec()),
      multi: async () => numbers(await client.multi().incr(sequence).incr(sequence).exec()),
    };
  },
  async 'node-redis'() {
    const { createClient, createCluster, createSentinel } = require('redis');
    const client =
      mode === 'plain' ? createClient({ socket: nodes[0] })
      : mode === 'cluster' ? createCluster({
        rootNodes: nodes.map((socket) => ({ socket })),
        ...mended({ topologyRefreshOnReconnectionAttemptStrategy: 1, defaults: { socket: { reconnectStrategy: 10 } } }),
      })
      : createSentinel({ name: 'pawl', sentinelRootNodes: nodes });
    // Without a listener the first lost connection ends the process.
    client.on('error', () => {});
    await client.connect();
    return {
      incr: async () => [await client.incr(sequence)],
      pipeline: () => client.multi().incr(sequence).incr(sequence).execAsPipeline(),
      multi: () => client.multi().incr(sequence).incr(sequence).exec(),
    };
  },
  async 'valkey-glide'() {
    const { GlideClusterClient, ClusterBatch, Logger } = require('@valkey/valkey-glide');
    // It would write between our lines.
    Logger.init('off');
    const client = await GlideClusterClient.createClient({ addresses: nodes });
    const takeTwo = (isAtomic) => client.exec(new ClusterBatch(isAtomic).incr(sequence).incr(sequence), true);
    return {
      incr: async () => [await client.incr(sequence)],
      pipeline: () => takeTwo(false),
      multi: () => takeTwo(true),
    };
  },
};

async function main() {
  const connection = await connections[library]();
  let goesOn = true;
  process.stdin.on('end', () => { goesOn = false; }).resume();
  const attempt = async (what) => {
    const began = now();
    let said;
    try {
      said = (await connection[what]()).join(' ');
    } catch (error) {
      said = `! ${error.message}`.replaceAll('\n', ' ');
    }
    console.log(what, began, now(), said);
  };
  await attempt('pipeline');
  await attempt('multi');
  while (goesOn) {
    await attempt('incr');
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
  await attempt('pipeline');
  await attempt('multi');
  process.exit(0);
}

main();
