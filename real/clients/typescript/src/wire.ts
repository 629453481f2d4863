// The generated messages and services.
export * from "./gen/core/wire/error_pb.js";
export * from "./gen/core/wire/locks/api_pb.js";
export * from "./gen/core/wire/pawl_pb.js";
export * from "./gen/core/wire/store/keys_pb.js";
export * from "./gen/core/wire/store/streams_pb.js";
export * from "./gen/core/wire/store/ranges_pb.js";
export * from "./gen/core/wire/store_pb.js";
export * from "./gen/core/wire/transactions_pb.js";
