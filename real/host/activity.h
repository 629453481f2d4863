#pragma once
// A node's latest slow requests, and samples of all requests, in bounded memory. Only the loop's thread
// counts requests; any thread may do the rest.

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "real/host/caller.h"

namespace pawl::real {

/// What is kept of a request.
struct RequestLabel {
  static constexpr std::size_t kNameBytesMax = 128;

  CallerPtr caller;
  std::string_view operation;
  std::string space;
  std::string name;
  /// As the client's protocol calls it, if that is not pawl's own. Static.
  std::string_view command{};
  /// It has hundreds of steps, or has deleted as many keys.
  bool is_large = false;
};

/// core/wire/activity.proto explains the stages.
struct StageTimes {
  Duration queued;
  Duration computing;
  Duration disk;
  Duration waiting;

  Duration total() const { return queued + computing + disk + waiting; }
};

struct SlowRequest {
  std::uint64_t id = 0;
  WallTime answered_at;
  RequestLabel label;
  /// Static.
  std::string_view outcome;
  StageTimes times;
};

struct RequestRate {
  std::string space;
  std::string subject;
  std::uint64_t per_minute = 0;
};

struct ActivityReport {
  /// The busiest first. Clients are hosts, without ports.
  std::vector<RequestRate> names;
  std::vector<RequestRate> users;
  std::vector<RequestRate> clients;
  /// The newest first.
  std::vector<SlowRequest> slow_requests;
};

/// What the reader of a report may see.
struct Visibility {
  std::function<bool(std::string_view space, std::string_view name)> shows_name;
  std::function<bool(const Caller&)> shows_caller;
};

class Activity {
 public:
  static constexpr std::size_t kSlowRequestsMax = 128;
  static constexpr std::size_t kSamplesPerWindowMax = 2048;
  /// Rates are averages over this time.
  static constexpr Duration kWindow = seconds(10);
  static constexpr const char* kHidden = "(hidden)";

  /// The label stands for `count` requests. Few calls keep it.
  void count_request(const RequestLabel& label, std::uint64_t count, Instant now);
  void set_slow_time(Duration time) { slow_ns_ = time.ns; }
  bool is_slow(Duration time) const { return time.ns >= slow_ns_.load(std::memory_order_relaxed); }
  /// Assigns its ID.
  void add_slow_request(SlowRequest request);
  void clear_slow_requests();

  /// The newest first.
  std::vector<SlowRequest> slow_requests(const Visibility& visibility, std::size_t limit) const;
  /// With at most `limit` entries in each list. The slow requests are chosen as slow_log.h says.
  ActivityReport report(const Visibility& visibility, std::size_t limit, Instant now) const;

 private:
  struct Sample {
    RequestLabel label;
    Instant at;
    /// The number of requests that it stands for.
    std::uint64_t weight = 1;
  };

  void halve_samples();

  // Only the loop's thread uses these three.
  std::minstd_rand random_{std::random_device{}()};
  /// One in so many requests is sampled; a power of two.
  std::uint64_t stride_ = 1;
  Instant window_end_;

  std::atomic<std::int64_t> slow_ns_ = milliseconds(100).ns;

  mutable std::mutex mutex_;
  std::vector<Sample> samples_;
  std::vector<Sample> earlier_samples_;
  std::deque<SlowRequest> slow_requests_;
  std::uint64_t slow_count_ = 0;
};

}  // namespace pawl::real
