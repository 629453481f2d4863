#include "tests/etcd_sim/users.h"

#include <fmt/format.h>
#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <set>

#include "core/base/marks.h"
#include "real/edges/etcd/cluster.h"
#include "real/edges/etcd/task_group.h"
#include "sim/pawl/store/oracle.h"
#include "tests/etcd_sim/generator.h"
#include "tests/etcd_sim/reference.h"
#include "tests/etcd_sim/simulated_port.h"
#include "tests/etcd_sim/watch_check.h"

namespace pawl::etcd_sim {
namespace {

using etcd::Status;
using google::protobuf::util::MessageDifferencer;

constexpr std::int64_t kLeaseSeconds = 2;

void add_values(const pb::TxnRequest& request, std::set<std::string>& values) {
  for (const auto* branch : {&request.success(), &request.failure()})
    for (const pb::RequestOp& it : *branch) {
      if (it.has_request_txn()) add_values(it.request_txn(), values);
      if (!it.request_put().value().empty()) values.insert(it.request_put().value());
    }
}

class Users {
 public:
  explicit Users(sim::PawlSession& me)
      : me_(me),
        history_(me.store_oracle().order().state()),
        draw_(me.choices(), history_),
        loop_(me),
        first_(loop_, draw_host(), me.choices()),
        second_(loop_, draw_host(), me.choices()) {
    for (const char* label : {"turn-owner", "client-key"}) me.choices().vary_quiet(label);
  }

  void run() {
    etcd::TaskGroup users(loop_);
    users.start(initialize());
    loop_.run_until([&] { return users.running() == 0; });
    for (std::int64_t left = 2 + draw_.below("etcd.users", 4); left > 0; --left) users.start(use_keys());
    users.start(use_leases());
    users.start(watch());
    loop_.run_until([&] { return users.running() == 0; });
    me_.await_all();
    check_values();
  }

 private:
  sim::HostId draw_host() { return {1 + me_.choices().choose("etcd.node", me_.run().hosts)}; }
  SimulatedPort& port() { return draw_.chance("etcd.port", 50) ? second_ : first_; }
  real::Sleep think(std::int64_t longest_ms) {
    return {loop_, milliseconds(1 + draw_.below("etcd.think", longest_ms))};
  }

  /// Such an error says nothing about the data. The store's oracle judges the refusals of the nodes.
  bool is_unavailable(const Status& status, sim::SimTime sent) const {
    return status.code == etcd::Code::Unavailable ||
           (status.code == etcd::Code::ResourceExhausted && loop_.was_refused_since(sent));
  }

  /// Returns whether the call failed. It reports an error that nothing explains.
  bool has_failed(const etcd::Message& request, const Status& status, sim::SimTime sent,
                  bool is_explained = false) {
    if (!status.ok() && !is_explained && !is_unavailable(status, sent))
      report("nothing explains the error", request, status, request);
    return !status.ok();
  }

  void report(const std::string& fault, const etcd::Message& request, const Status& status,
              const etcd::Message& response) {
    if (fault.empty()) return;
    me_.blame(fmt::format("etcd: {}: {} got {}", fault, request.ShortDebugString(),
                          status.ok() ? response.ShortDebugString() : status.message));
  }

  Task<Status> initialize() {
    etcd::Context context(first_.backend());
    context.timeout = seconds(1);
    co_return co_await etcd::initialize_space(context);
  }

  Task<Status> use_keys() {
    while (me_.goes_on()) {
      if (draw_.chance("etcd.compacts", 3))
        co_await compact();
      else
        co_await send_operations();
      co_await think(60);
    }
    co_return etcd::kOk;
  }

  Task<Status> compact() {
    pb::CompactionRequest request;
    request.set_revision(draw_.revision());
    pb::CompactionResponse response;
    const std::int64_t first = history_.revision();
    const sim::SimTime sent = me_.now();
    const Status status = co_await port().call("KV/Compact", request, response);
    const bool is_explained =
        (status == etcd::kCompacted && request.revision() <= history_.compacted_revision()) ||
        (status == etcd::kFutureRevision && request.revision() > first);
    if (!has_failed(request, status, sent, is_explained) &&
        request.revision() > history_.compacted_revision())
      report("the history was not compacted", request, status, response);
    co_return status;
  }

  /// Through the operation's own method, with the response in the form of a Txn's.
  Task<Status> send_alone(const pb::RequestOp& request, pb::TxnResponse& response) {
    response.set_succeeded(true);
    pb::ResponseOp& result = *response.add_responses();
    Status status;
    if (request.has_request_range()) {
      status = co_await port().call("KV/Range", request.request_range(), *result.mutable_response_range());
      *response.mutable_header() = result.response_range().header();
    } else if (request.has_request_put()) {
      status = co_await port().call("KV/Put", request.request_put(), *result.mutable_response_put());
      *response.mutable_header() = result.response_put().header();
    } else {
      status = co_await port().call("KV/DeleteRange", request.request_delete_range(),
                                    *result.mutable_response_delete_range());
      *response.mutable_header() = result.response_delete_range().header();
    }
    co_return status;
  }

  Task<Status> send_operations() {
    const std::int64_t first = history_.revision();
    const sim::SimTime sent = me_.now();
    pb::TxnRequest request;
    pb::TxnResponse response;
    Status status;
    if (draw_.chance("etcd.alone", 40)) {
      *request.add_success() = draw_.operation(0);
      status = co_await send_alone(request.success(0), response);
    } else {
      request = draw_.transaction();
      status = co_await port().call("KV/Txn", request, response);
    }
    if (!status.ok() && status != etcd::kTimedOut) add_values(request, refused_values_);
    report(status.ok() ? check_response(request, first, response) : check_error(request, first, sent, status),
           request, status, response);
    co_return status;
  }

  std::string check_response(const pb::TxnRequest& request, std::int64_t first,
                             pb::TxnResponse response) const {
    const std::int64_t revision = response.header().revision();
    if (revision < first || revision > history_.revision()) return "its revision was never the current one";
    clear_headers(response);
    const auto is_same = [](const auto& a, const auto& b) {
      return MessageDifferencer::Equals(a.second, b.second);
    };
    for (std::int64_t base = std::max(first, revision - 1); base <= revision; ++base) {
      const Expected expected = run_reference(history_, base, request);
      if (expected.has_written != (base < revision) || expected.misses_a_key) continue;
      if (!expected.read_revisions.empty() && *expected.read_revisions.rbegin() > base) continue;
      PAWL_SOMETIMES("etcd.transaction-writes", expected.has_written && !request.compare().empty());
      if (MessageDifferencer::Equals(expected.response, response) &&
          std::ranges::equal(expected.keys_after, history_.at(revision), is_same))
        return {};
    }
    return "the reference has another result";
  }

  std::string check_error(const pb::TxnRequest& request, std::int64_t first, sim::SimTime sent,
                          const Status& status) const {
    if (is_unavailable(status, sent) || (status == etcd::kDuplicateKey && has_duplicate_key(request)))
      return {};
    for (std::int64_t base = first; base <= history_.revision(); ++base) {
      const Expected expected = run_reference(history_, base, request);
      const auto reads = [&](const auto& is_selected) {
        return std::ranges::any_of(expected.read_revisions, is_selected);
      };
      if ((status == etcd::kKeyNotFound && expected.misses_a_key) ||
          (status == etcd::kLeaseNotFound &&
           std::ranges::any_of(expected.leases, [&](std::int64_t id) { return may_be_missing(id, sent); })) ||
          (status == etcd::kFutureRevision && reads([&](std::int64_t it) { return it > base; })) ||
          (status == etcd::kCompacted &&
           reads([&](std::int64_t it) { return it < history_.compacted_revision(); })))
        return {};
    }
    return "nothing explains the error";
  }

  void check_values() {
    std::set<std::string> seen;
    for (const pb::Event& event : history_.events(1, history_.revision())) {
      const std::string& value = event.kv().value();
      if (refused_values_.contains(value)) me_.blame("etcd: a refused put took effect: " + value);
      if (!value.empty() && !seen.insert(value).second && event.kv().key() != kRewrittenKey)
        me_.blame("etcd: a put took effect twice: " + value);
    }
  }

  bool may_be_missing(std::int64_t lease, sim::SimTime sent) const {
    const auto found = promises_.find(lease);
    return found == promises_.end() || sent < found->second.since || me_.now() >= found->second.until;
  }

  Task<Status> use_leases() {
    while (me_.goes_on()) {
      const std::int64_t lease = draw_.lease();
      switch (lease == 0 ? 0 : draw_.below("etcd.lease_action", 6)) {
        case 0: co_await grant(); break;
        case 1: co_await revoke(lease); break;
        case 2: co_await describe(lease); break;
        default: co_await keep_alive(lease);
      }
      co_await think(300);
    }
    co_return etcd::kOk;
  }

  Task<Status> grant() {
    pb::LeaseGrantRequest request;
    request.set_id(draw_.new_lease());
    request.set_ttl(kLeaseSeconds);
    pb::LeaseGrantResponse response;
    const sim::SimTime sent = me_.now();
    const Status status = co_await port().call("Lease/LeaseGrant", request, response);
    if (status.ok()) promises_[request.id()] = {me_.now(), sent + seconds(kLeaseSeconds)};
    report(status.ok() || is_unavailable(status, sent) ? "" : "a new lease is refused", request, status,
           response);
    co_return status;
  }

  Task<Status> keep_alive(std::int64_t lease) {
    pb::LeaseKeepAliveRequest request;
    request.set_id(lease);
    pb::LeaseKeepAliveResponse response;
    const sim::SimTime sent = me_.now();
    const Status status = co_await port().call("Lease/LeaseKeepAlive", request, response);
    if (has_failed(request, status, sent)) co_return status;
    PAWL_SOMETIMES("etcd.lease-is-renewed", response.ttl() > 0);
    if (response.ttl() > 0 && promises_.contains(lease))
      promises_[lease].until = sent + seconds(response.ttl());
    if (response.ttl() == 0 && !may_be_missing(lease, sent))
      report("the lease ended early", request, status, response);
    if (response.ttl() > 0 && revoked_.contains(lease))
      report("the lease was revoked", request, status, response);
    co_return status;
  }

  std::vector<std::string> keys_of_lease(std::int64_t lease, std::int64_t revision) const {
    std::vector<std::string> keys;
    for (const auto& [key, entry] : history_.at(revision))
      if (entry.lease() == lease) keys.push_back(key);
    return keys;
  }

  Task<Status> revoke(std::int64_t lease) {
    pb::LeaseRevokeRequest request;
    request.set_id(lease);
    pb::LeaseRevokeResponse response;
    const sim::SimTime sent = me_.now();
    const auto promise = promises_.extract(lease);
    PAWL_SOMETIMES("etcd.lease-with-keys-is-revoked", !keys_of_lease(lease, history_.revision()).empty());
    const Status status = co_await port().call("Lease/LeaseRevoke", request, response);
    const bool may_have_ended = !promise || me_.now() >= promise.mapped().until;
    if (has_failed(request, status, sent, status == etcd::kLeaseNotFound && may_have_ended)) co_return status;
    revoked_.insert(lease);
    if (!keys_of_lease(lease, response.header().revision()).empty())
      report("the lease still has keys", request, status, response);
    co_return status;
  }

  Task<Status> describe(std::int64_t lease) {
    pb::LeaseTimeToLiveRequest request;
    request.set_id(lease);
    request.set_keys(true);
    pb::LeaseTimeToLiveResponse response;
    const std::int64_t first = history_.revision();
    const sim::SimTime sent = me_.now();
    const Status status = co_await port().call("Lease/LeaseTimeToLive", request, response);
    if (has_failed(request, status, sent)) co_return status;
    bool was_true = response.ttl() == -1 && may_be_missing(lease, sent);
    for (std::int64_t revision = first; response.ttl() >= 0 && revision <= history_.revision(); ++revision)
      was_true = was_true || std::ranges::equal(keys_of_lease(lease, revision), response.keys());
    report(was_true ? "" : "that was never true during the request", request, status, response);
    co_return status;
  }

  Task<Status> watch() {
    while (me_.goes_on()) {
      WatchCheck check(history_);
      SimulatedCall call(loop_, [&](const etcd::Message& it) {
        report(check.check(dynamic_cast<const pb::WatchResponse&>(it)), pb::WatchRequest(), etcd::kOk, it);
      });
      etcd::TaskGroup stream(loop_);
      stream.start(port().serve("Watch/Watch", call));
      for (std::int64_t last_id = 0; me_.goes_on() && call.is_open();) {
        call.write(next_watch_request(last_id, check));
        call.set_congested(draw_.chance("etcd.congested", 15));
        co_await think(200);
      }
      call.finish(etcd::kCanceled);
      co_await stream.join();
    }
    co_return etcd::kOk;
  }

  pb::WatchRequest next_watch_request(std::int64_t& last_id, WatchCheck& check) {
    pb::WatchRequest request;
    if (last_id == 0 || draw_.chance("etcd.new_watch", 30)) {
      pb::WatchCreateRequest& create = *request.mutable_create_request() = draw_.watch();
      if (!create.range_end().empty() && create.range_end() <= create.key()) create.clear_range_end();
      create.set_watch_id(++last_id);
      check.requested(create);
    } else if (draw_.chance("etcd.cancels_watch", 20)) {
      request.mutable_cancel_request()->set_watch_id(1 + draw_.below("etcd.watch", last_id));
      check.requested(request.cancel_request());
    } else {
      request.mutable_progress_request();
    }
    return request;
  }

  /// The lease exists at least during this time.
  struct Promise {
    sim::SimTime since;
    sim::SimTime until;
  };

  sim::PawlSession& me_;
  History history_;
  Generator draw_;
  SimulatedLoop loop_;
  SimulatedPort first_;
  SimulatedPort second_;
  std::map<std::int64_t, Promise> promises_;
  std::set<std::int64_t> revoked_;
  std::set<std::string> refused_values_;
};

}  // namespace

void run_users(sim::PawlSession& me) { std::make_unique<Users>(me)->run(); }

}  // namespace pawl::etcd_sim
