/// <reference lib="esnext.disposable" preserve="true" />
export type { AllocatorOptions, BlockAllocator } from "./allocator.js";
export { PawlClient, type Txn } from "./client.js";
export { hasCode, mayHaveHappened, PawlError, type Certainty, type ErrorCode } from "./errors.js";
export { newIdempotencyKey } from "./idempotency-key.js";
export { text, type Bytes, type Input, type Int64 } from "./input.js";
export type { Keys, ScanOptions } from "./keys.js";
export type { Lock } from "./lock.js";
export type { LeadOptions, LockOptions, Locks } from "./locks.js";
export type { Mirror, MirrorOptions } from "./mirror.js";
export type { CallOptions, ClientOptions, Fields, Guard, Options, WriteOptions } from "./options.js";
export type { ScriptResult } from "./script.js";
export type { Sequences } from "./sequences.js";
export type { ConnectionState, Logger } from "./state.js";
export type { ReadOptions, Streams } from "./streams.js";
export type { Step, Transaction } from "./transaction.js";
export type { Watch } from "./watch.js";
export { Compare_Relation as Relation, KeyCompare_Target as Target } from "./wire.js";
export * as wire from "./wire.js";
