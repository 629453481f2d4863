#include "real/net/queues.h"

#include <linux/filter.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <bit>
#include <cerrno>
#include <utility>
#include <vector>

namespace pawl::real {
namespace {

using boost::asio::ip::tcp;
using ReusePort = boost::asio::detail::socket_option::boolean<SOL_SOCKET, SO_REUSEPORT>;

struct Length {
  std::size_t waiting;
  std::size_t max;
};

/// For a socket that listens, Linux tells it in two fields that have no other use there.
Length length_of(tcp::acceptor& socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  ::getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size);
  return {.waiting = info.tcpi_unacked, .max = info.tcpi_sacked};
}

void never_block(tcp::acceptor& socket, boost::system::error_code& error) {
  socket.non_blocking(true, error);
  // Else Asio would wait for the next one where a connection was given up in the queue.
  if (!error) socket.set_option(tcp::acceptor::enable_connection_aborted(true), error);
}

/// Classic BPF (Linux: Documentation/networking/filter.rst). It sees a connection's first packet and returns
/// the number of a socket, in the order in which they began to listen.
std::vector<sock_filter> steering(std::span<const Sender> crowds) {
  constexpr auto kHeader = static_cast<std::uint32_t>(SKF_NET_OFF);
  constexpr auto kRandom = static_cast<std::uint32_t>(SKF_AD_OFF + SKF_AD_RANDOM);
  constexpr std::uint16_t kLoadWord = BPF_LD | BPF_W | BPF_ABS;
  constexpr std::uint16_t kIfEqual = BPF_JMP | BPF_JEQ | BPF_K;
  std::vector<sock_filter> program;
  /// `skips`: so many instructions, if the comparison holds.
  const auto add = [&](std::uint16_t code, std::uint32_t value = 0, std::size_t skips = 0) {
    program.push_back({.code = code, .jt = static_cast<std::uint8_t>(skips), .jf = 0, .k = value});
  };
  static_assert(Crowds::kCrowdsMax <= 255);

  // As sender_of(), by the version of IP.
  add(BPF_LD | BPF_B | BPF_ABS, kHeader);
  add(BPF_ALU | BPF_RSH | BPF_K, 4);
  add(kIfEqual, 6, 2);
  add(kLoadWord, kHeader + 12);
  add(BPF_JMP | BPF_JA, 10);
  add(kLoadWord, kHeader + 8);
  for (const std::uint32_t offset : {12U, 16U, 20U}) {
    add(BPF_MISC | BPF_TAX);
    add(kLoadWord, kHeader + offset);
    add(BPF_ALU | BPF_XOR | BPF_X);
  }

  for (std::size_t i = 0; i < crowds.size(); ++i) add(kIfEqual, crowds[i], crowds.size() - i);
  add(BPF_RET | BPF_K, Queues::kCommon);

  add(kLoadWord, kRandom);
  add(BPF_ALU | BPF_MOD | BPF_K, Queues::kOfCrowds);
  add(BPF_ALU | BPF_ADD | BPF_K, Queues::kCommon + 1);
  add(BPF_RET | BPF_A);
  return program;
}

}  // namespace

Sender sender_of(const boost::asio::ip::address& address) {
  if (address.is_v4()) return address.to_v4().to_uint();
  const auto six = address.to_v6();
  if (six.is_v4_mapped()) return make_address_v4(boost::asio::ip::v4_mapped, six).to_uint();
  Sender sender = 0;
  for (const unsigned char byte : six.to_bytes()) sender = std::rotl(sender, 8) ^ byte;
  return sender;
}

Queues::Queues(tcp::acceptor common) {
  boost::system::error_code ignored;
  never_block(sockets_.emplace_back(std::move(common)), ignored);
}

std::size_t Queues::waiting(std::size_t number) { return length_of(sockets_[number]).waiting; }

/// The port is shared only now. It was taken without, as every node takes its ports: so a second node that is
/// given the same one is still refused.
boost::system::error_code Queues::add() {
  tcp::acceptor& common = sockets_[kCommon];
  tcp::acceptor socket(common.get_executor());
  boost::system::error_code error;
  const tcp::endpoint endpoint = common.local_endpoint(error);
  if (!error) common.set_option(ReusePort(true), error);
  if (!error) socket.open(endpoint.protocol(), error);
  if (!error) socket.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) socket.set_option(ReusePort(true), error);
  if (!error) never_block(socket, error);
  if (!error) socket.bind(endpoint, error);
  if (!error) socket.listen(static_cast<int>(length_of(common).max / kOfCrowds), error);
  if (!error) sockets_.push_back(std::move(socket));
  return error;
}

boost::system::error_code Queues::set_apart(std::span<const Sender> crowds) {
  const std::size_t had = size();
  boost::system::error_code error;
  while (!error && size() <= kOfCrowds) error = add();
  if (!error) error = steer(crowds);
  // Without the program the kernel would spread everybody over them.
  while (error && size() > had) sockets_.pop_back();
  return error;
}

boost::system::error_code Queues::steer(std::span<const Sender> crowds) {
  std::vector<sock_filter> program = steering(crowds);
  const sock_fprog whole{.len = static_cast<std::uint16_t>(program.size()), .filter = program.data()};
  const int common = sockets_[kCommon].native_handle();
  if (::setsockopt(common, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &whole, sizeof whole) == 0) return {};
  return {errno, boost::system::system_category()};
}

}  // namespace pawl::real
