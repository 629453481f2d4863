#include "real/edges/grpc/door.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

namespace pawl::real::api {
namespace {

constexpr std::chrono::seconds kSweepInterval{1};
constexpr std::chrono::seconds kTellInterval{60};
/// Each takes gRPC so long that in a flood the last of twice as many would wait for nearly a second.
constexpr int kBacklog = 512;

std::optional<tcp_info> info_of(int descriptor) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return std::nullopt;
  return info;
}

/// gRPC shuts its sockets down before it closes them.
bool is_over(const tcp_info& info) {
  return info.tcpi_state != TCP_ESTABLISHED && info.tcpi_state != TCP_SYN_RECV;
}

}  // namespace

Door::Door(Callers& callers, Duration keepalive, const Log& log, std::shared_ptr<tls::Credentials> tls)
    : callers_(callers),
      keepalive_(keepalive),
      log_(log),
      handshaker_(std::move(tls), tls::Protocol::Grpc, "--grpc",
                  [this](tls::Stream stream) { on_accepted(std::move(stream)); }) {}

std::expected<Address, Failure> Door::listen(const Address& address) {
  auto acceptor =
      real::listen(loop_, address, {.clients = "gRPC clients", .flag = "--grpc", .backlog = kBacklog});
  if (!acceptor) return std::unexpected(acceptor.error());
  listening_.emplace(*std::move(acceptor));
  return Address{.host = address.host, .port = local_address(*listening_).port};
}

void Door::open(std::function<void(int)> take) {
  take_ = std::move(take);
  acceptor_.emplace(*std::exchange(listening_, std::nullopt), "gRPC clients", log_,
                    [this](tcp::socket socket) { handshaker_.take(std::move(socket)); });
  acceptor_->start();
  sweep();
  thread_ = std::thread([this] { loop_.run(); });
}

void Door::close() {
  if (thread_.joinable()) {
    loop_.stop();
    thread_.join();
  }
  acceptor_.reset();
  listening_.reset();
  for (const Entry& entry : std::exchange(entries_, {})) ::close(entry.descriptor);
}

void Door::on_accepted(tls::Stream stream) {
  if (entries_.size() >= connections_max_) make_way();
  end_when_gone(stream.socket(), keepalive_);
  if (stream.is_encrypted() && !tunnels_) tunnels_.emplace();
  tls::Identity identity = stream.identity();
  const int second = ::fcntl(stream.socket().native_handle(), F_DUPFD_CLOEXEC, 0);
  boost::system::error_code ignored;
  const int descriptor =
      stream.is_encrypted() ? tunnels_->open(std::move(stream)) : stream.socket().release(ignored);
  if (descriptor < 0) {
    if (second >= 0) ::close(second);
    return;
  }
  callers_.connected(descriptor, std::move(identity));
  if (second >= 0) entries_.push_back({.descriptor = second, .handed = descriptor});
  take_(descriptor);
}

void Door::sweep() {
  look_at_all();
  count_ = entries_.size();
  timer_.expires_after(kSweepInterval);
  timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (!cancelled) sweep();
  });
}

void Door::look_at_all() {
  for (Entry& entry : entries_) {
    const auto info = info_of(entry.descriptor);
    if (info && !is_over(*info)) {
      entry.idle_ms = info->tcpi_last_data_recv;
    } else {
      ::close(std::exchange(entry.descriptor, -1));
    }
  }
  std::erase_if(entries_, [](const Entry& entry) { return entry.descriptor < 0; });
}

/// For several at once: to look at all of them takes a millisecond, and clients that are turned out and come
/// again at once would otherwise cost as much each time, while new ones wait at the door. So a few more go
/// than would have to.
void Door::make_way() {
  look_at_all();
  const std::size_t limit = connections_max_;
  const std::size_t kept = limit - std::max<std::size_t>(limit / 16, 1);
  if (entries_.size() <= kept) return;
  // Those with a call under way are spared, but not all: a stream is opened as easily as a connection, and
  // who has just come has none yet.
  const auto without_calls = std::ranges::partition(entries_, [this](const Entry& it) {
                               return callers_.has_calls(it.handed);
                             }).begin();
  const auto others = entries_.begin() +
                      std::min(without_calls - entries_.begin(), static_cast<std::ptrdiff_t>(limit * 3 / 4));
  std::ranges::nth_element(entries_.begin(), others, without_calls, {}, &Entry::idle_ms);
  std::ranges::nth_element(others, entries_.begin() + static_cast<std::ptrdiff_t>(kept), entries_.end(), {},
                           &Entry::idle_ms);
  for (; entries_.size() > kept; entries_.pop_back()) {
    ::shutdown(entries_.back().descriptor, SHUT_RDWR);
    ::close(entries_.back().descriptor);
    ++gave_way_;
  }
  const auto now = std::chrono::steady_clock::now();
  if (now < tell_at_) return;
  tell_at_ = now + kTellInterval;
  log_.warn(
      "gRPC connection limit reached: closing the longest idle connections (raise the open file limit to "
      "allow more) limit={} evicted_total={}",
      limit, gave_way_);
}

}  // namespace pawl::real::api
