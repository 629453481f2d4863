// Converts plain objects to requests. Types and conversion follow the .proto files, so a new field needs no code here.
import { create, ScalarType, toBinary, type DescField, type DescMessage, type Message } from "@bufbuild/protobuf";
import { checkArgument, PawlError } from "./errors.js";

/** Binary data. A string stands for its UTF-8 encoding. */
export type Bytes = string | Uint8Array;

/** A 64-bit integer. A `number` must be a safe integer. */
export type Int64 = bigint | number;

type Value<T> = T extends Uint8Array ? Bytes
  : T extends bigint ? Int64
  : T extends (infer Item)[] ? readonly Value<Item>[]
  : T extends Message ? Input<T>
  : T;
type Cases<M> = Extract<M[keyof M], { case: string; value: unknown }>;

/** The fields of message `M`, all optional. The cases of a oneof are ordinary fields, of which one may be set. */
export type Input<M> = {
  [K in Exclude<keyof M, keyof Message> as M[K] extends { case: unknown } ? never : K]?: Value<M[K]> | undefined;
} & { [C in Cases<M> as C["case"]]?: Value<C["value"]> | undefined };

const REQUEST_BYTES_MAX = 4 << 20;
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Decodes a key or value as UTF-8. */
export function text(bytes: Uint8Array): string;
export function text(bytes: Uint8Array | undefined): string | undefined;
export function text(bytes: Uint8Array | undefined): string | undefined {
  return bytes && decoder.decode(bytes);
}

export function checkExact(name: string, value: unknown): void {
  checkArgument(typeof value === "bigint" || Number.isSafeInteger(value), `${name} must be a bigint or a safe integer`);
}

function convertValue(field: DescField, value: unknown): unknown {
  const name = field.localName;
  if (field.message) return convert(field.message, value);
  switch (field.scalar) {
    case ScalarType.BYTES:
      if (typeof value === "string") return Buffer.from(value);
      checkArgument(value instanceof Uint8Array, `${name} must be a string or a Uint8Array`);
      break;
    case ScalarType.STRING:
      checkArgument(typeof value === "string", `${name} must be a string`);
      break;
    case ScalarType.BOOL:
      checkArgument(typeof value === "boolean", `${name} must be a boolean`);
      break;
    case ScalarType.DOUBLE:
      break;
    default:
      checkExact(name, value);
  }
  return value;
}

function convert(schema: DescMessage, input: unknown): Message {
  checkArgument(typeof input === "object" && input !== null, `${schema.name} must be an object`);
  const fields: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(input)) {
    if (value === undefined || name.startsWith("$")) continue;
    const field = schema.field[name];
    checkArgument(field !== undefined, `${schema.name} has no field ${name}`);
    if (field.oneof) {
      checkArgument(!(field.oneof.localName in fields), `${schema.name} takes only one ${field.oneof.localName}`);
      fields[field.oneof.localName] = { case: name, value: convertValue(field, value) };
    } else if (field.fieldKind === "list") {
      checkArgument(Array.isArray(value), `${name} must be an array`);
      fields[name] = value.map((item) => convertValue(field, item));
    } else {
      fields[name] = convertValue(field, value);
    }
  }
  return create(schema, fields);
}

/** Validates and serializes a request. */
export function encode(schema: DescMessage, input: object): Buffer {
  const message = convert(schema, input);
  let bytes;
  try {
    bytes = toBinary(schema, message);
  } catch (cause) {
    throw new PawlError("INVALID_ARGUMENT", `cannot encode ${schema.name}: ${String(cause)}`, { cause });
  }
  checkArgument(bytes.length <= REQUEST_BYTES_MAX, `the request is too large: ${bytes.length} bytes`);
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Returns a part of a response that the protocol requires. */
export function required<T>(part: T | undefined): T {
  if (part !== undefined) return part;
  throw new PawlError("UNKNOWN", "the response is incomplete", { certainty: "MAY_HAVE_HAPPENED" });
}
