import { readFileSync } from "node:fs";
import { isIPv4 } from "node:net";
import { createSecureContext } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import { checkArgument, PawlError } from "./errors.js";
import type { Bytes } from "./input.js";
import type { ClientOptions } from "./options.js";

export type Pem = Record<"ca" | "cert" | "key", Buffer | undefined>;

function readFile(path: string): string {
  let content;
  try {
    content = readFileSync(path, "utf8").replace(/^\uFEFF|[\r\n]+$/g, "");
  } catch (cause) {
    throw new PawlError("INVALID_ARGUMENT", `cannot read ${path}: ${String(cause)}`, { cause });
  }
  checkArgument(content !== "", `${path} is empty`);
  return content;
}

function readPem({ tls }: ClientOptions): Pem | undefined {
  if (!tls) return undefined;
  const read = (name: string, content: Bytes | undefined, path: string | undefined) => {
    checkArgument(content === undefined || path === undefined, `set either tls.${name} or tls.${name}File`);
    const source = path === undefined ? content : readFile(path);
    if (source === undefined) return undefined;
    const pem = Buffer.from(source);
    checkArgument(pem.includes("-----BEGIN "), `${path ?? `tls.${name}`} is not PEM text; tls.${name}File is a path`);
    return pem;
  };
  const [cert, key] = [read("cert", tls.cert, tls.certFile), read("key", tls.key, tls.keyFile)];
  checkArgument(!cert === !key, "tls.cert and tls.key must be set together");
  const pem = { ca: read("ca", tls.ca, tls.caFile), cert, key };
  createSecureContext(pem); // Refuses a key that does not belong to the certificate.
  return pem;
}

function readLogin({ credentials: login }: ClientOptions): string | undefined {
  if (!login) return undefined;
  if ("token" in login || "tokenFile" in login) {
    const token = ("token" in login ? login.token : readFile(login.tokenFile)).trim();
    checkArgument(/^[ -~]+$/.test(token), "the token must be printable ASCII");
    return `Bearer ${token}`;
  }
  const password = "password" in login ? login.password : readFile(login.passwordFile);
  return `Basic ${Buffer.from(`${login.user}:${password}`).toString("base64")}`;
}

/** Other names are not looked up, because their addresses can change. */
function isLoopback(host: string): boolean {
  return ["localhost", "::1", "[::1]"].includes(host) || (isIPv4(host) && host.startsWith("127."));
}

/** Refuses a node or proxy to which the login would travel in the clear. */
export function checkDestination({ credentials, tls, insecure }: ClientOptions, host: string): void {
  if (!credentials || tls || insecure === true || process.env.PAWL_INSECURE === "1") return;
  checkArgument(isLoopback(host), `the password or token would go to ${host} in the clear: set tls, or on a trusted ` +
    "network insecure: true (or PAWL_INSECURE=1)");
}

/** A file that is being replaced may be missing or incomplete, so a failure keeps the previous content. */
function reread<T>(previous: T, read: () => T): T {
  try {
    const content = read();
    return isDeepStrictEqual(content, previous) ? previous : content;
  } catch {
    return previous;
  }
}

/** What the options, and the files that they name, held when they were read last. */
export class Credentials {
  authorization: string | undefined;
  pem: Pem | undefined;
  /** Increases with each change. */
  version = 0;

  constructor(private readonly options: ClientOptions) {
    this.authorization = readLogin(options);
    this.pem = readPem(options);
  }

  reload(): void {
    const { authorization, pem, options } = this;
    this.authorization = reread(authorization, () => readLogin(options));
    if (options.tls?.caFile ?? options.tls?.certFile ?? options.tls?.keyFile) {
      this.pem = reread(pem, () => readPem(options));
    }
    if (this.authorization !== authorization || this.pem !== pem) this.version++;
  }
}
