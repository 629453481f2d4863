// Makes calls of raw bytes with grpc-js or Node's HTTP/2 client, for tests/real/clients/lifecycle_test.py.
// It reads one command per line of standard input, and prints one event per line. Bytes are base64.

import * as http2 from "node:http2";
import * as readline from "node:readline";

import * as grpc from "@grpc/grpc-js";

interface Start {
  op: "start";
  call: number;
  /** Calls with the same number share a connection. */
  client: number;
  library: "grpc-js" | "http2";
  address: string;
  method: string;
  path: string;
  headers: Record<string, string>;
  body: string;
  timeout: number | null;
  keep_open: boolean;
}
type Command = Start | { op: "end" | "cancel"; call: number } | { op: "close"; client: number };

interface Call {
  end(): void;
  cancel(): void;
}

const calls = new Map<number, Call>();
const channels = new Map<number, grpc.Client>();
const sessions = new Map<number, http2.ClientHttp2Session>();
const same = (bytes: Buffer): Buffer => bytes;
const ignore = (): void => undefined;

function report(call: number, event: { data: string } | { outcome: string; text: string }): void {
  if ("outcome" in event) calls.delete(call);
  process.stdout.write(JSON.stringify({ call, ...event }) + "\n");
}

function startGrpc(start: Start): Call {
  const channel = channels.get(start.client) ?? new grpc.Client(start.address, grpc.credentials.createInsecure(), {
    "grpc.enable_http_proxy": 0,
    "grpc.use_local_subchannel_pool": 1,
  });
  channels.set(start.client, channel);
  const metadata = new grpc.Metadata();
  for (const [name, value] of Object.entries(start.headers)) metadata.set(name, value);
  const options = start.timeout === null ? {} : { deadline: Date.now() + start.timeout * 1000 };
  const stream = channel.makeBidiStreamRequest(start.path, same, same, metadata, options);
  stream.on("data", (bytes: Buffer) => report(start.call, { data: bytes.toString("base64") }));
  stream.on("error", ignore);
  stream.on("status", (status: grpc.StatusObject) => {
    setImmediate(() => report(start.call, { outcome: grpc.status[status.code], text: status.details }));
  });
  stream.write(Buffer.from(start.body, "base64"));
  if (!start.keep_open) stream.end();
  return stream;
}

function startHttp2(start: Start): Call {
  let session = sessions.get(start.client);
  if (session === undefined || session.closed || session.destroyed) {
    session = http2.connect(`http://${start.address}`, { maxSendHeaderBlockLength: 1 << 20, maxSessionMemory: 100 });
    sessions.set(start.client, session.on("error", ignore));
  }
  const headers = { ":method": start.method, ":path": start.path, ...start.headers };
  const stream = session.request(headers, { endStream: false });
  let status: string | undefined;
  stream.on("response", (head) => (status = String(head[":status"])));
  stream.on("data", (bytes: Buffer) => report(start.call, { data: bytes.toString("base64") }));
  stream.on("error", ignore);
  // A response can be complete before the request is.
  stream.on("end", () => {
    if (status !== undefined && !stream.writableFinished) stream.close();
  });
  stream.on("close", () => {
    const isComplete = status !== undefined && stream.rstCode === http2.constants.NGHTTP2_NO_ERROR;
    report(start.call, { outcome: isComplete ? String(status) : `reset ${stream.rstCode}`, text: "" });
  });
  const send = (): void => {
    stream.write(Buffer.from(start.body, "base64"));
    if (!start.keep_open) stream.end();
  };
  if ("expect" in start.headers) stream.on("continue", send);
  else send();
  return { end: () => stream.end(), cancel: () => stream.close(http2.constants.NGHTTP2_CANCEL) };
}

readline.createInterface({ input: process.stdin }).on("close", () => process.exit(0)).on("line", (line) => {
  const command = JSON.parse(line) as Command;
  if (command.op === "start") {
    calls.set(command.call, command.library === "grpc-js" ? startGrpc(command) : startHttp2(command));
  } else if (command.op === "close") {
    channels.get(command.client)?.close();
    sessions.get(command.client)?.destroy();
  } else {
    calls.get(command.call)?.[command.op]();
  }
});
