#include "bench/store_load/workloads.h"

#include <fmt/format.h>

#include <algorithm>
#include <random>
#include <utility>

#include "core/machine/requests/request_key.h"
#include "core/machine/slot.h"
#include "real/base/clock.h"

namespace pawl::bench {
namespace {

using real::read_monotonic;

constexpr std::int64_t kOpeningBalance = 1000000;
constexpr std::size_t kSetupCalls = 256;
constexpr Duration kStallTimeout = seconds(30);

class Driver {
 public:
  Driver(StoreClient& client, const Workload& workload)
      : client_(client),
        workload_(workload),
        duration_{static_cast<std::int64_t>(workload.seconds * 1e9)},
        value_(workload.value_bytes, ' ') {
    for (std::size_t i = 0; i < workload.keys; ++i)
      keys_.push_back(fmt::format("{}{:08}", workload.prefix, i));
    for (char& byte : value_) byte = static_cast<char>(random_());
  }

  Measurement run() {
    const std::string& name = workload_.name;
    if (name == "fill" || name == "open-accounts") {
      if (name != "fill") value_ = std::to_string(kOpeningBalance);
      for_each_key([&](const std::string& key, const Done& done) { client_.put(key, value_, done); });
    } else if (name == "audit") {
      audit();
    } else if (name == "sequential") {
      measure([&](const Done& done) { client_.put_sequential(workload_.prefix, value_, done); });
    } else if (name == "append") {
      const std::vector<std::string> values(workload_.batch, value_);
      measure([&](const Done& done) { client_.append(workload_.prefix, values, done); });
    } else if (name == "watch") {
      measure_watch();
    } else if (name == "put") {
      measure([&](const Done& done) { client_.put(random_key(), value_, done); });
    } else if (name == "get") {
      measure([&](const Done& done) { get(done); });
    } else {
      if (std::ranges::none_of(keys_, [&](const std::string& it) { return can_pair(it, keys_.front()); }))
        abort_load("no two accounts are eligible for a transfer");
      const auto operation = name == "move" ? &Driver::move : &Driver::transfer;
      measure([&](const Done& done) { (this->*operation)(random_pair(), done); });
    }
    return result_;
  }

 private:
  using Done = std::function<void()>;

  void wait_until_pending(std::size_t count) {
    const Instant deadline = read_monotonic() + duration_ + kStallTimeout;
    while (pending_ > count) {
      if (read_monotonic() > deadline) abort_load(fmt::format("{} responses did not arrive", pending_));
      client_.turn();
    }
  }

  void for_each_key(const std::function<void(const std::string&, const Done&)>& operation) {
    for (const std::string& key : keys_) {
      ++pending_;
      operation(key, [this] { --pending_; });
      wait_until_pending(kSetupCalls);
    }
    wait_until_pending(0);
  }

  /// A warm-up opens the connections and wakes idle groups.
  void measure(const std::function<void(const Done&)>& operation) {
    const Instant start = read_monotonic() + Duration{duration_.ns / 10};
    end_ = start + duration_;
    std::vector<std::uint64_t> completed(workload_.clients);
    const std::function<void(std::size_t)> next = [&](std::size_t index) {
      operation([&, index, sent = read_monotonic()] {
        const Instant now = read_monotonic();
        if (now >= end_) {
          --pending_;
          return;
        }
        if (now >= start) {
          result_.latency.add(now - sent);
          ++completed[index];
        }
        next(index);
      });
    };
    pending_ = workload_.clients;
    for (std::size_t i = 0; i < workload_.clients; ++i) next(i);
    wait_until_pending(0);
    result_.elapsed = duration_;
    result_.fewest = std::ranges::min(completed);
  }

  /// Times each event from the start of its write. The next write starts when all its watchers have the
  /// event.
  void measure_watch() {
    const std::size_t per_key = workload_.clients / keys_.size();
    if (workload_.clients % keys_.size() != 0) abort_load("--clients must be a multiple of --keys");
    Instant sent;
    std::vector<bool> confirmed(workload_.clients);
    for (std::size_t i = 0; i < workload_.clients; ++i) {
      ++pending_;
      client_.watch(keys_[i % keys_.size()], [&, i](int events) {
        if (events > 0) result_.latency.add(read_monotonic() - sent);
        if (events > 0 || !confirmed[i]) --pending_;
        confirmed[i] = true;
      });
      wait_until_pending(kSetupCalls);
    }
    wait_until_pending(0);
    // The first pass is a warm-up.
    for (const Duration length : {Duration{duration_.ns / 10}, duration_}) {
      result_ = {};
      const Instant start = read_monotonic();
      for (sent = start; sent < start + length; sent = read_monotonic()) {
        pending_ = per_key + 1;
        client_.put(random_key(), value_, [this] { --pending_; });
        wait_until_pending(0);
      }
      result_.elapsed = sent - start;
    }
  }

  void get(const Done& done) {
    client_.get(random_key(), [this, done](const std::string& value) {
      if (value.size() != value_.size()) abort_load("a value has the wrong size; run `fill` first");
      done();
    });
  }

  void transfer(const AccountPair& accounts, const Done& done) {
    client_.read_pair(accounts, [this, done](AccountPair pair) {
      --pair[0].balance;
      ++pair[1].balance;
      client_.write_pair(pair, [this, pair, done](bool committed) {
        if (committed || read_monotonic() >= end_) return done();
        ++result_.conflicts;
        transfer(pair, done);
      });
    });
  }

  void move(const AccountPair& accounts, const Done& done) {
    client_.move_one(accounts, [done](bool committed) {
      if (!committed) abort_load("an account cannot pay; run `open-accounts` first");
      done();
    });
  }

  void audit() {
    std::int64_t surplus = 0;
    for_each_key([&](const std::string& key, const Done& done) {
      client_.get(key, [&surplus, done](const std::string& value) {
        surplus += std::stoll(value) - kOpeningBalance;
        done();
      });
    });
    if (surplus != 0) abort_load(fmt::format("the sum of the balances is off by {}", surplus));
  }

  const std::string& random_key() { return keys_[random_() % keys_.size()]; }

  bool can_pair(const std::string& from, const std::string& to) const {
    const std::uint64_t groups = workload_.across_groups;
    const auto group = [&](const std::string& key) {
      return group_of_slot(machine::slot_of_root(machine::root_of(key)), groups);
    };
    return groups == 1 ? from != to : group(from) != group(to);
  }

  AccountPair random_pair() {
    while (true) {
      AccountPair pair{Account{random_key()}, Account{random_key()}};
      if (can_pair(pair[0].key, pair[1].key)) return pair;
    }
  }

  StoreClient& client_;
  const Workload& workload_;
  Duration duration_;
  /// Operations that finish from this time on are not counted.
  Instant end_;
  std::string value_;
  std::vector<std::string> keys_;
  std::mt19937_64 random_{std::random_device{}()};
  std::size_t pending_ = 0;
  Measurement result_;
};

}  // namespace

Measurement run_workload(StoreClient& client, const Workload& workload) {
  return Driver(client, workload).run();
}

}  // namespace pawl::bench
