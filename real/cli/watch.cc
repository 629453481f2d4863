#include "real/cli/watch.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "core/wire/api.h"
#include "real/base/clock.h"
#include "real/cli/discovery.h"
#include "real/cli/output.h"
#include "real/cli/render.h"
#include "real/cli/signal_handlers.h"
#include "real/cli/store_command.h"
#include "real/cli/store_render.h"
#include "real/cli/watch_stream.h"

namespace pawl::real::cli {
namespace {

constexpr Duration kWatchStartTimeout = seconds(3);
/// A working node reports progress more often than this.
constexpr Duration kWatchIdleTimeout = seconds(12);
constexpr Duration kWatchDiscoveryTimeout = milliseconds(500);
constexpr std::chrono::milliseconds kWatchRetryPause(200);

/// The error, if another attempt cannot succeed either.
std::optional<Error> final_error_of(const grpc::Status& status) {
  if (const auto details = wire::decode_status_details(status.error_details()))
    return cli::exit_code_of(std::unexpected(details->error)) == 1 ? std::optional(details->error)
                                                                   : std::nullopt;
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED)
    return Error{ErrorCode::Unsupported, "the node's release has no key/value store"};
  return std::nullopt;
}

class KeyWatch {
 public:
  KeyWatch(const Flags& flags, const StoreCommand& command)
      : flags_(flags), request_(command.watch), times_(command.times), discovery_(flags.endpoints) {}

  std::expected<int, Error> run() {
    const EndNoted signals;
    const Instant start_deadline = read_monotonic() + flags_.timeout;
    for (std::vector<std::string> addresses = flags_.endpoints;; addresses = known_addresses()) {
      for (const std::string& address : addresses) {
        const grpc::Status status = attempt(address);
        if (exit_code_) return *exit_code_;
        if (EndNoted::is_wanted()) return EndNoted::exit_code();
        if (const auto error = final_error_of(status)) return std::unexpected(*error);
        const std::string cause = fmt::format("{}: {}", address, status.error_message());
        if (state_ == State::Starting && read_monotonic() >= start_deadline)
          return std::unexpected(Error{ErrorCode::NotLeader, "no node accepted the watch; " + cause});
        if (state_ != State::Streaming) continue;
        write_error(fmt::format("pawl: watch interrupted ({}); resuming\n", cause));
        state_ = State::Resuming;
      }
      std::this_thread::sleep_for(kWatchRetryPause);
    }
  }

 private:
  enum class State : std::uint8_t { Starting, Streaming, Resuming };

  grpc::Status attempt(const std::string& address) {
    return stream_watch({.address = address,
                         .first_timeout = std::min(flags_.timeout, kWatchStartTimeout),
                         .idle_timeout = kWatchIdleTimeout,
                         .on_reply = [&](const v1::WatchReply& reply) { receive(address, reply); },
                         .should_stop = [&] { return exit_code_.has_value() || EndNoted::is_wanted(); }},
                        request_);
  }

  /// The configured endpoints, and other members of their cluster that respond.
  std::vector<std::string> known_addresses() {
    std::vector<std::string> addresses = flags_.endpoints;
    for (const NodeAnswer& answer :
         discovery_.collect(Discovery::Goal::AllMembers, kWatchDiscoveryTimeout, {}))
      if (std::ranges::count(addresses, answer.endpoint) == 0) addresses.push_back(answer.endpoint);
    return addresses;
  }

  void receive(const std::string& address, const v1::WatchReply& reply) {
    // The members' addresses must be learned while a configured node still runs.
    if (state_ == State::Starting) discovery_.collect(Discovery::Goal::Leader, kWatchDiscoveryTimeout, {});
    if (state_ == State::Resuming || (state_ == State::Starting && ::isatty(STDERR_FILENO) != 0))
      write_error(fmt::format("pawl: watching through {}\n", address));
    state_ = State::Streaming;
    std::string text;
    for (int i = 0; i < reply.events_size() && !exit_code_; ++i) {
      text +=
          render_event(flags_.format, reply.events(i), i + 1 == reply.events_size() ? reply.cursor() : "");
      if (++printed_ == times_) exit_code_ = 0;
    }
    if (const int code = write_out(text, 0); code != 0) exit_code_ = code;
    request_.clear_from_revision();
    request_.set_cursor(reply.cursor());
  }

  const Flags& flags_;
  v1::WatchRequest request_;
  std::uint64_t times_;
  std::uint64_t printed_ = 0;
  Discovery discovery_;
  State state_ = State::Starting;
  std::optional<int> exit_code_;
};

}  // namespace

std::expected<int, Error> run_key_watch(const Flags& flags, const StoreCommand& command) {
  return KeyWatch(flags, command).run();
}

}  // namespace pawl::real::cli
