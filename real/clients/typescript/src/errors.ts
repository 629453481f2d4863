import { fromBinary } from "@bufbuild/protobuf";
import { status, type ServiceError } from "@grpc/grpc-js";
import * as wire from "./wire.js";

/** Whether a failed call took effect, over all of its attempts. */
export type Certainty = "DID_NOT_HAPPEN" | "MAY_HAVE_HAPPENED" | "HAPPENED";

/** The server's codes, and three of the client. `UNKNOWN` stands for a code that this version does not have. */
export type ErrorCode =
  | Exclude<keyof typeof wire.ErrorCode, "ERROR_CODE_UNSPECIFIED">
  | "UNREACHABLE"
  | "CANCELLED"
  | "UNKNOWN";

type Details = Partial<Pick<PawlError, "certainty" | "idempotencyKey" | "revision" | "tookElse" | "cause">>;

/** The error of every failed call. */
export class PawlError extends Error {
  override readonly name = "PawlError";
  readonly certainty: Certainty;
  /** The key of a write. After `MAY_HAVE_HAPPENED`, repeat the call with it to get the result. */
  readonly idempotencyKey: string | undefined;
  /** `COMPACTED`: the earliest available revision. `ALREADY_DONE`: the revision of the write. */
  readonly revision: bigint;
  /** `ALREADY_DONE`: the transaction ran its else branch. */
  readonly tookElse: boolean;

  constructor(readonly code: ErrorCode, readonly detail: string, details: Details = {}) {
    super(`${code}: ${detail}`, details.cause === undefined ? {} : { cause: details.cause });
    this.certainty = details.certainty ?? "DID_NOT_HAPPEN";
    this.idempotencyKey = details.idempotencyKey;
    this.revision = details.revision ?? 0n;
    this.tookElse = details.tookElse ?? false;
  }
}

/** An error that a node sent. */
class Refusal extends PawlError {}

export function isResponse(error: PawlError): boolean {
  return error instanceof Refusal;
}

/** Tests whether `error` is a `PawlError` with one of `codes`. */
export function hasCode<C extends ErrorCode>(error: unknown, ...codes: C[]): error is PawlError & { code: C } {
  return error instanceof PawlError && codes.some((code) => code === error.code);
}

/** Tests whether `error` belongs to a write whose outcome is unknown. */
export function mayHaveHappened(error: unknown): error is PawlError & { certainty: "MAY_HAVE_HAPPENED" } {
  return error instanceof PawlError && error.certainty === "MAY_HAVE_HAPPENED";
}

export function amend(error: PawlError, details: Details, detail = error.detail): PawlError {
  return new PawlError(error.code, detail, { ...error, cause: error.cause, ...details });
}

export function checkArgument(condition: boolean, detail: string): asserts condition {
  if (!condition) throw new PawlError("INVALID_ARGUMENT", detail);
}

/** Resolves to `undefined` if `call` fails with one of `codes`. */
export async function ignoring<T>(call: Promise<T>, ...codes: ErrorCode[]): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (hasCode(error, ...codes)) return undefined;
    throw error;
  }
}

const BARE_STATUSES: Partial<Record<status, ErrorCode>> = {
  [status.DEADLINE_EXCEEDED]: "TIMED_OUT",
  [status.INVALID_ARGUMENT]: "INVALID_ARGUMENT",
  [status.PERMISSION_DENIED]: "PERMISSION_DENIED",
  [status.RESOURCE_EXHAUSTED]: "OVERLOADED",
  [status.UNAUTHENTICATED]: "UNAUTHENTICATED",
  [status.UNIMPLEMENTED]: "UNSUPPORTED",
};

/** What gRPC reports of the REST port, what the etcd port sends, and what the remaining ports send. */
const OTHER_PORTS = /status code 404$|^pawl: this method is not implemented$|^pawl: this is the port of /;

function unpack(failure: ServiceError): wire.Error | undefined {
  const [encoded] = failure.metadata.get("grpc-status-details-bin");
  if (!(encoded instanceof Uint8Array)) return undefined;
  try {
    const { details } = fromBinary(wire.StatusDetailsSchema, encoded);
    const packed = details.find(({ typeUrl }) => typeUrl.endsWith(`/${wire.ErrorSchema.typeName}`));
    return packed && fromBinary(wire.ErrorSchema, packed.value);
  } catch {
    return undefined;
  }
}

/** Converts the status of one attempt. Without readable details from pawl, its outcome is unknown. */
export function fromStatus(failure: ServiceError): PawlError {
  const error = unpack(failure);
  if (!error && failure.code === status.UNIMPLEMENTED && OTHER_PORTS.test(failure.details)) {
    return new PawlError("UNSUPPORTED", `wrong port: use the address of pawld's --grpc (${failure.details})`);
  }
  if (!error) {
    const code = BARE_STATUSES[failure.code] ?? "UNREACHABLE";
    return new PawlError(code, failure.details, { certainty: "MAY_HAVE_HAPPENED" });
  }
  const code = (error.code && wire.ErrorCode[error.code]) || "UNKNOWN";
  const certainty = (error.certainty && wire.Certainty[error.certainty]) || "MAY_HAVE_HAPPENED";
  const { detail, revision, tookElse } = error;
  return new Refusal(code as ErrorCode, detail, { certainty: certainty as Certainty, revision, tookElse });
}
