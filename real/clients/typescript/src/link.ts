import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

/** A TCP proxy on loopback. Give a client its `endpoint` instead of the server's. */
export interface Link {
  readonly endpoint: string;
  /** Closes all connections, and each new one at once, until `heal`. */
  cut(): void;
  heal(): void;
  close(): void;
}

/** Nothing of the link keeps the process alive. */
export async function startLink(target: string): Promise<Link> {
  const colon = target.lastIndexOf(":");
  const address = { host: target.slice(0, colon).replace(/^\[|\]$/g, ""), port: Number(target.slice(colon + 1)) };
  const sockets = new Set<Socket>();
  let isCut = false;
  const relay = (source: Socket, sink: Socket) => {
    sockets.add(source);
    source.unref().setNoDelay().pipe(sink);
    source.on("error", () => sink.destroy()).on("close", () => {
      sockets.delete(source);
      sink.end();
    });
  };
  const listener = createServer((client) => {
    if (isCut) {
      client.destroy();
      return;
    }
    const server = connect(address);
    relay(client, server);
    relay(server, client);
  });
  await once(listener.listen(0, "127.0.0.1"), "listening");
  listener.unref();
  const cut = () => {
    isCut = true;
    for (const socket of sockets) socket.destroy();
  };
  return {
    endpoint: `127.0.0.1:${(listener.address() as AddressInfo).port}`,
    cut,
    heal() {
      isCut = false;
    },
    close() {
      cut();
      listener.close();
    },
  };
}
