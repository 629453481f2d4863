#pragma once
// The result of a call. Clients recognize etcd's errors by their exact text.

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "real/edges/http/grpc_status.h"

namespace pawl::real::etcd {

using Code = http::GrpcCode;
using Status = http::GrpcStatus;

struct KnownStatus {
  Code code;
  std::string_view message;

  operator Status() const { return {code, std::string(message)}; }
};

inline constexpr KnownStatus kOk{Code::Ok, ""};
inline constexpr KnownStatus kCanceled{Code::Canceled, "context canceled"};
inline constexpr KnownStatus kNoRequest{Code::InvalidArgument, "pawl: the call has no request"};
inline constexpr KnownStatus kUnimplemented{Code::Unimplemented, "pawl: this method is not implemented"};
inline constexpr KnownStatus kResponseTooLarge{Code::ResourceExhausted, "pawl: the response is too large"};
inline constexpr KnownStatus kImporting{
    Code::FailedPrecondition, "pawl: an import into the space etcd is not finished; nothing was changed"};
inline constexpr KnownStatus kEmptyKey{Code::InvalidArgument, "etcdserver: key is not provided"};
inline constexpr KnownStatus kKeyNotFound{Code::InvalidArgument, "etcdserver: key not found"};
inline constexpr KnownStatus kValueProvided{Code::InvalidArgument, "etcdserver: value is provided"};
inline constexpr KnownStatus kLeaseProvided{Code::InvalidArgument, "etcdserver: lease is provided"};
inline constexpr KnownStatus kTooManyOperations{Code::InvalidArgument,
                                                "etcdserver: too many operations in txn request"};
inline constexpr KnownStatus kDuplicateKey{Code::InvalidArgument,
                                           "etcdserver: duplicate key given in txn request"};
inline constexpr KnownStatus kInvalidSort{Code::InvalidArgument, "etcdserver: invalid sort option"};
inline constexpr KnownStatus kRequestTooLarge{Code::InvalidArgument, "etcdserver: request is too large"};
inline constexpr KnownStatus kCompacted{Code::OutOfRange,
                                        "etcdserver: mvcc: required revision has been compacted"};
inline constexpr KnownStatus kFutureRevision{Code::OutOfRange,
                                             "etcdserver: mvcc: required revision is a future revision"};
inline constexpr KnownStatus kNoSpace{Code::ResourceExhausted, "etcdserver: mvcc: database space exceeded"};
inline constexpr KnownStatus kTooManyRequests{Code::ResourceExhausted, "etcdserver: too many requests"};
inline constexpr KnownStatus kLeaseNotFound{Code::NotFound, "etcdserver: requested lease not found"};
inline constexpr KnownStatus kLeaseExists{Code::FailedPrecondition, "etcdserver: lease already exists"};
inline constexpr KnownStatus kTtlTooLarge{Code::OutOfRange, "etcdserver: too large lease TTL"};
inline constexpr KnownStatus kNoLeader{Code::Unavailable, "etcdserver: no leader"};
inline constexpr KnownStatus kLeaderChanged{Code::Unavailable, "etcdserver: leader changed"};
inline constexpr KnownStatus kTimedOut{Code::Unavailable, "etcdserver: request timed out"};
inline constexpr KnownStatus kStopped{Code::Unavailable, "etcdserver: server stopped"};
inline constexpr KnownStatus kNoUser{Code::InvalidArgument, "etcdserver: user name is empty"};
inline constexpr KnownStatus kWrongPassword{Code::InvalidArgument,
                                            "etcdserver: authentication failed, invalid user ID or password"};
inline constexpr KnownStatus kAuthDisabled{Code::FailedPrecondition,
                                           "etcdserver: authentication is not enabled"};
inline constexpr KnownStatus kInvalidToken{Code::Unauthenticated, "etcdserver: invalid auth token"};
inline constexpr KnownStatus kPermissionDenied{Code::PermissionDenied, "etcdserver: permission denied"};

Status status_of(const Error& error);

}  // namespace pawl::real::etcd
