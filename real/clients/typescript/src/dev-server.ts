import { spawn } from "node:child_process";
import { createInterface } from "node:readline";

export interface DevServerOptions {
  /** The program. The default is $PAWLD, or else `pawld` from PATH. */
  pawld?: string;
  /** Further flags for it. */
  flags?: string[];
  /** How long it may take to start. The default is 60,000. */
  timeoutMs?: number;
}

export interface DevServer extends AsyncDisposable {
  /** `host:port` of each protocol. */
  readonly endpoints: Record<"grpc" | "resp" | "rest" | "etcd" | "http", string>;
  close(): Promise<void>;
}

/** Runs `pawld --dev`, a throwaway server for tests, until it is closed or this process ends. */
export async function startDevServer(options: DevServerOptions = {}): Promise<DevServer> {
  const { pawld = process.env.PAWLD ?? "pawld", flags = [], timeoutMs = 60_000 } = options;
  const child = spawn(pawld, ["--dev", "--stop-on-eof", ...flags], { stdio: ["pipe", "pipe", "inherit"] });
  const ended = new Promise<string>((resolve) => {
    child.on("error", (error) => resolve(`cannot run ${pawld}: ${error.message}; install pawl-bin, or set PAWLD`));
    child.on("close", (code) => resolve(`pawld exited with ${code ?? "a signal"}; its standard error says why`));
  });
  const close = async () => {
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
    return { endpoints: JSON.parse(line) as DevServer["endpoints"], close, [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}
