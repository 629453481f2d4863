#include "real/grpc/channel.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>

#include <algorithm>
#include <climits>
#include <mutex>

namespace pawl::real::api {
namespace {

struct ChannelTls {
  std::mutex mutex;
  std::shared_ptr<const tls::Context> context;
};

/// Never destroyed, because other threads may still open channels at exit.
ChannelTls& process_tls() {
  static auto* const instance = new ChannelTls;
  return *instance;
}

std::shared_ptr<grpc::ChannelCredentials> transport_credentials() {
  const auto context = channel_tls();
  if (!context) return grpc::InsecureChannelCredentials();
  return grpc::SslCredentials({.pem_root_certs = context->ca_pem,
                               .pem_private_key = context->key_pem,
                               .pem_cert_chain = context->cert_pem});
}

}  // namespace

void set_channel_tls(std::shared_ptr<const tls::Context> context) {
  const std::lock_guard lock(process_tls().mutex);
  process_tls().context = std::move(context);
}

std::shared_ptr<const tls::Context> channel_tls() {
  const std::lock_guard lock(process_tls().mutex);
  return process_tls().context;
}

std::shared_ptr<grpc::Channel> make_channel(const std::string& address, Duration patience) {
  return make_channel(address, patience, address);
}

std::shared_ptr<grpc::Channel> make_channel(const std::string& address, Duration patience,
                                            const std::string& uri) {
  grpc::ChannelArguments arguments;
  if (uri != address) arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, address);
  // One log entry in a backup can exceed the default of 4 MiB.
  arguments.SetMaxReceiveMessageSize(256 << 20);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 20);
  // Despite its name, how long one attempt may take.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, static_cast<int>(std::clamp<std::int64_t>(
                                                          patience.ns / milliseconds(1).ns, 100, INT_MAX)));
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 500);
  // Each link has a connection of its own, and what is around says nothing about the node.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  return grpc::CreateCustomChannel(uri, transport_credentials(), arguments);
}

}  // namespace pawl::real::api
