#include "real/net/acceptor.h"

#include <netinet/tcp.h>

#include <algorithm>
#include <boost/asio/socket_base.hpp>
#include <ctime>
#include <tuple>
#include <utility>

#include "real/base/clock.h"

namespace pawl::real {
namespace {

constexpr Duration kPauseMax = milliseconds(100);
/// After so much work it pauses twice as long: a flood of connections gets a third of its thread, in small
/// pieces. With less, who stands at the end of the kernel's queue would wait for a second.
constexpr Duration kWorkMax = microseconds(200);
constexpr std::int64_t kPauseTimes = 2;
/// For each turn of the crowds: a crowd may be honest, and the common queue kept busy by who is not.
constexpr std::size_t kCommonTurns = 3;
constexpr Duration kTellInterval = seconds(60);
/// The kernel would keep megabytes for each client that does not read, which no limit of ours counts; and
/// once it holds too much for TCP, it drops what members say, too.
constexpr int kUnsentBytesMax = 128 << 10;

/// Of this thread. By the clock, a busy machine would make the pauses longer, too.
Duration processor_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return seconds(time.tv_sec) + Duration{time.tv_nsec};
}

template <int Name>
using TcpOption = boost::asio::detail::socket_option::integer<IPPROTO_TCP, Name>;

}  // namespace

Acceptor::Acceptor(boost::asio::ip::tcp::acceptor acceptor, std::string clients, const Log& log,
                   std::function<void(Socket)> accepted)
    : queues_(std::move(acceptor)),
      pause_(queues_[Queues::kCommon].get_executor()),
      clients_(std::move(clients)),
      log_(log),
      accepted_(std::move(accepted)) {}

void Acceptor::start() {
  has_started_ = true;
  if (!is_closed_) watch(Queues::kCommon);
}

void Acceptor::close() {
  if (std::exchange(is_closed_, true)) return;
  boost::system::error_code ignored;
  for (std::size_t queue = 0; queue < queues_.size(); ++queue) {
    for (int i = 0; has_started_ && i < SOMAXCONN; ++i)
      if (accept({.queue = queue, .behind = 0})) break;
    queues_[queue].close(ignored);
  }
}

void Acceptor::watch(std::size_t queue) {
  queues_[queue].async_wait(Socket::wait_read, [this, queue](const boost::system::error_code& error) {
    if (error == boost::asio::error::operation_aborted) return;
    ready_.push_back(queue);
    if (!is_pausing_) work();
  });
}

void Acceptor::work() {
  while (!ready_.empty() && !is_closed_) {
    const Turn turn = next_turn();
    std::erase(ready_, turn.queue);
    const boost::system::error_code error = accept(turn);
    if (error == boost::asio::error::would_block) {
      watch(turn.queue);
      continue;
    }
    ready_.push_back(turn.queue);
    if (error) {
      if (!std::exchange(has_complained_, true))
        log_.warn("cannot accept connections listener={} error={}", clients_, error.message());
      return pause(kPauseMax);
    }
    if (worked_ >= kWorkMax) return pause(std::min(std::exchange(worked_, {}) * kPauseTimes, kPauseMax));
  }
}

/// Of the crowds' queues the longest, for a full one turns people away.
Acceptor::Turn Acceptor::next_turn() {
  const auto but_one = [](std::size_t count) { return std::max<std::size_t>(count, 1) - 1; };
  if (std::ranges::count(ready_, Queues::kCommon) > 0 &&
      (ready_.size() == 1 || common_turns_ < kCommonTurns)) {
    ++common_turns_;
    return {.queue = Queues::kCommon, .behind = but_one(queues_.waiting(Queues::kCommon))};
  }
  common_turns_ = 0;
  std::size_t longest = Queues::kCommon;
  std::size_t most = 0;
  std::size_t all = 0;
  for (const std::size_t queue : ready_) {
    if (queue == Queues::kCommon) continue;
    const std::size_t waiting = queues_.waiting(queue);
    all += waiting;
    if (longest == Queues::kCommon || waiting > most) std::tie(longest, most) = std::pair(queue, waiting);
  }
  return {.queue = longest, .behind = but_one(all)};
}

boost::system::error_code Acceptor::accept(Turn turn) {
  boost::asio::ip::tcp::endpoint from;
  boost::system::error_code error;
  Socket socket(pause_.get_executor());
  queues_[turn.queue].accept(socket, from, error);
  // Who has given up meanwhile is no reason to pause.
  if (error == boost::asio::error::connection_aborted) return {};
  if (error) return error;
  // What Asio and the kernel took is not counted: with it, a pool of connections waits half as long again.
  const Duration before = processor_time();
  if (!is_closed_) count(from.address(), turn);
  socket.set_option(TcpOption<TCP_NOTSENT_LOWAT>(kUnsentBytesMax), error);
  socket.set_option(boost::asio::ip::tcp::no_delay(true), error);
  if (!error) socket.non_blocking(true, error);
  if (!error) accepted_(std::move(socket));
  worked_ = worked_ + (processor_time() - before);
  return {};
}

void Acceptor::count(const boost::asio::ip::address& from, Turn turn) {
  const Sender sender = sender_of(from);
  const Instant now = read_monotonic();
  const bool was_crowd = crowds_.has(sender);
  const Arrival arrival{.sender = sender, .was_apart = turn.queue != Queues::kCommon, .behind = turn.behind};
  if (!crowds_.came(arrival, now)) return;
  const std::size_t known = queues_.size();
  const boost::system::error_code error = queues_.set_apart(crowds_.senders());
  for (std::size_t queue = known; queue < queues_.size(); ++queue) watch(queue);
  if (was_crowd || !crowds_.has(sender) || now < tell_at_) return;
  tell_at_ = now + kTellInterval;
  if (error) {
    log_.warn(
        "connection flood: cannot queue the source separately, so other clients are delayed listener={} "
        "source={} error={}",
        clients_, from.to_string(), error.message());
  } else {
    log_.info("connection flood: moved the source to a low-priority accept queue listener={} source={}",
              clients_, from.to_string());
  }
}

void Acceptor::pause(Duration duration) {
  is_pausing_ = true;
  pause_.expires_after(std::chrono::nanoseconds(duration.ns));
  pause_.async_wait([this](const boost::system::error_code& cancelled) {
    if (cancelled) return;
    is_pausing_ = false;
    work();
  });
}

namespace {

struct Probes {
  /// Seconds without a word before the first, and between them.
  int idle_s;
  int interval_s;
  int count;
  /// How long sent bytes may stay unacknowledged.
  int unacknowledged_ms;
};

void probe(boost::asio::ip::tcp::socket& socket, const Probes& probes) {
  boost::system::error_code ignored;
  socket.set_option(boost::asio::socket_base::keep_alive(true), ignored);
  socket.set_option(TcpOption<TCP_KEEPIDLE>(probes.idle_s), ignored);
  socket.set_option(TcpOption<TCP_KEEPINTVL>(probes.interval_s), ignored);
  socket.set_option(TcpOption<TCP_KEEPCNT>(probes.count), ignored);
  socket.set_option(TcpOption<TCP_USER_TIMEOUT>(probes.unacknowledged_ms), ignored);
}

}  // namespace

void end_when_silent(boost::asio::ip::tcp::socket& socket) {
  probe(socket, {.idle_s = 2, .interval_s = 1, .count = 3, .unacknowledged_ms = 5'000});
}

void end_when_gone(boost::asio::ip::tcp::socket& socket, Duration keepalive) {
  const auto idle_s = static_cast<int>(keepalive.ns / seconds(1).ns);
  probe(socket,
        {.idle_s = idle_s, .interval_s = idle_s / 3, .count = 3, .unacknowledged_ms = idle_s * 2'000});
}

std::string remote_address(const boost::asio::ip::tcp::socket& socket) {
  boost::system::error_code ignored;
  const auto endpoint = socket.remote_endpoint(ignored);
  return endpoint.address().to_string() + ":" + std::to_string(endpoint.port());
}

}  // namespace pawl::real
