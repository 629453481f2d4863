#pragma once
// The methods that the port serves.

#include <string_view>

#include "real/base/task.h"
#include "real/edges/etcd/status.h"

namespace pawl::real::etcd {

class Context;

struct Method {
  enum class Kind : std::uint8_t {
    /// Unary, and needs no credentials.
    Public,
    PublicStream,
    Unary,
    /// Unary, and may wait without limit.
    Blocking,
    Stream,
    /// A stream that reports wrong credentials in its responses.
    Watch,
  };

  std::string_view grpc_path;
  /// Without the version prefix; empty if there is none.
  std::string_view json_path;
  Task<Status> (*handler)(Context&);
  Kind kind = Kind::Unary;

  bool is_stream() const { return kind == Kind::Stream || kind == Kind::Watch || kind == Kind::PublicStream; }
  bool is_public() const { return kind == Kind::Public || kind == Kind::PublicStream; }
};

// Null if there is none.
const Method* find_grpc_method(std::string_view path);
const Method* find_json_method(std::string_view path);

/// The error for a gRPC or JSON path without a method. It names the pawl command to use, if there is one.
Status unimplemented(std::string_view path);

}  // namespace pawl::real::etcd
