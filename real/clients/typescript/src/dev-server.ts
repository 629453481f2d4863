import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import type { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { PawlClient } from "./client.js";
import { checkArgument, ignoring, PawlError } from "./errors.js";
import { startLink, type Link } from "./link.js";
import * as wire from "./wire.js";

export interface DevServerOptions {
  /** The program. The default is $PAWLD, or else `pawld` from PATH. */
  pawld?: string;
  /** Further flags for it. */
  flags?: string[];
  /** How long it may take to start. The default is 60,000. */
  timeoutMs?: number;
  /** Keeps the data in a temporary directory, for `restart`. */
  restartable?: boolean;
}

export interface DevServer extends AsyncDisposable {
  /** `host:port` of each protocol. */
  readonly endpoints: Record<"grpc" | "resp" | "rest" | "etcd" | "http", string>;
  /** Kills the server, and starts it again with its data and endpoints. */
  restart(): Promise<void>;
  /** A new way to one of the `endpoints`, by default gRPC's, which can be cut. It closes with the server. */
  link(protocol?: keyof DevServer["endpoints"]): Promise<Link>;
  /** Ends the lease of each holder of a lock, who learns of it at its next renewal or guarded write. */
  expireLease(name: string): Promise<void>;
  close(): Promise<void>;
}

interface Process {
  endpoints: DevServer["endpoints"];
  kill(): Promise<void>;
}

async function startProcess(pawld: string, flags: string[], timeoutMs: number): Promise<Process> {
  const child = spawn(pawld, flags, { stdio: ["pipe", "pipe", "inherit"] });
  const ended = new Promise<string>((resolve) => {
    child.on("error", (error) => resolve(`cannot run ${pawld}: ${error.message}; install pawl-bin, or set PAWLD`));
    child.on("close", (code) => resolve(`pawld exited with ${code ?? "a signal"}; its standard error says why`));
  });
  const handles = [child, child.stdin as Socket, child.stdout as Socket];
  const kill = async () => {
    for (const handle of handles) handle.ref();
    child.kill("SIGKILL");
    await ended;
  };
  let timer: NodeJS.Timeout | undefined;
  try {
    const line = await new Promise<string>((resolve, reject) => {
      timer = setTimeout(() => reject(new Error(`pawld was not ready after ${timeoutMs} ms`)), timeoutMs);
      createInterface({ input: child.stdout }).once("line", resolve);
      void ended.then((why) => reject(new Error(why)));
    });
    for (const handle of handles) handle.unref();
    return { endpoints: JSON.parse(line) as DevServer["endpoints"], kill };
  } catch (error) {
    await kill();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

async function expireLease(endpoint: string, name: string): Promise<void> {
  await using pawl = new PawlClient({ endpoints: [endpoint] });
  // A name comes before all others that begin with it, and its holders before its waiters.
  const { claims } = await pawl.call(wire.Locks.method.list, { prefix: name, limit: 1000 });
  const tokens = claims.flatMap(({ lock, inLine }) => (lock?.name === name && !inLine ? [lock.token] : []));
  if (tokens.length === 0) throw new PawlError("NOT_FOUND", `the lock ${name} is not held`);
  for (const token of tokens) await ignoring(pawl.call(wire.Locks.method.release, { name, token }), "FENCED");
}

/**
 * Runs `pawld --dev`, a throwaway server for tests, until it is closed or this process ends. It does not keep the
 * process alive.
 */
export async function startDevServer(options: DevServerOptions = {}): Promise<DevServer> {
  const { pawld = process.env.PAWLD ?? "pawld", timeoutMs = 60_000 } = options;
  const directory = options.restartable ? mkdtempSync(join(tmpdir(), "pawl-")) : undefined;
  const flags = ["--dev", "--stop-on-eof", ...(options.flags ?? []), ...(directory ? ["--dev-data", directory] : [])];
  const links: Link[] = [];
  let running: Process | undefined;
  // At the exit of this process, only what precedes the first `await` of `kill` happens.
  const removeData = () => {
    process.off("exit", removeData);
    void running?.kill();
    if (directory) rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  };
  const close = async () => {
    for (const link of links.splice(0)) link.close();
    await running?.kill();
    removeData();
  };
  const start = async (ports: string[]) => {
    try {
      running = await startProcess(pawld, [...flags, ...ports], timeoutMs);
      return running.endpoints;
    } catch (error) {
      await close();
      throw error;
    }
  };
  if (directory) process.on("exit", removeData);
  const endpoints = await start([]);
  return {
    endpoints,
    async restart() {
      checkArgument(directory !== undefined, "this server has its data in memory; start it with restartable: true");
      await running?.kill();
      const given = new Set(flags.map((flag) => flag.split("=")[0]));
      const ports = Object.entries(endpoints).filter(([name]) => !given.has(`--${name}`));
      Object.assign(endpoints, await start(ports.map(([name, endpoint]) => `--${name}=${endpoint}`)));
    },
    async link(protocol = "grpc") {
      const link = await startLink(endpoints[protocol]);
      links.push(link);
      return link;
    },
    expireLease: (name) => expireLease(endpoints.grpc, name),
    close,
    [Symbol.asyncDispose]: close,
  };
}
