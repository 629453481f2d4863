import { debuglog } from "node:util";
import type { PawlError } from "./errors.js";

/** Receives the library's log. `console` and most logging libraries fit. */
export interface Logger {
  info(message: string): void;
  warn(message: string): void;
}

/** Whether the client reaches a node. A node that responds may still lack a quorum. */
export interface ConnectionState {
  connected: boolean;
  endpoint: string;
  /** Why the client is not connected. */
  error?: PawlError;
}

const debug = debuglog("pawl");
const debugLogger: Logger = { info: (message) => debug("%s", message), warn: (message) => debug("%s", message) };

/** Logs changes of the state, and passes them to the application's hook. */
export class StateReporter {
  #connected: boolean | undefined;

  constructor(readonly logger: Logger = debugLogger, private readonly hook?: (state: ConnectionState) => unknown) {}

  report(state: ConnectionState): void {
    if (state.connected === this.#connected) return;
    this.#connected = state.connected;
    const { endpoint, error } = state;
    if (error) this.logger.warn(`connection failed endpoint=${endpoint} error=${JSON.stringify(error.detail)}`);
    else this.logger.info(`connected endpoint=${endpoint}`);
    Promise.resolve(state).then(this.hook).catch((failure: unknown) => {
      this.logger.warn(`onStateChange failed error=${JSON.stringify(String(failure))}`);
    });
  }
}
