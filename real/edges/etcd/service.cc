#include "real/edges/etcd/service.h"

#include <set>

#include "real/base/clock.h"
#include "real/base/random_choices.h"
#include "real/edges/etcd/auto_compaction.h"
#include "real/edges/etcd/cluster.h"
#include "real/edges/etcd/leases.h"
#include "real/edges/etcd/logins.h"
#include "real/edges/etcd/task_group.h"

namespace pawl::real::etcd {
namespace {

/// An ordinary election must not end the streams that require a leader.
constexpr Duration kLeaderlessTimeout = seconds(3);
constexpr Duration kMaintenanceInterval = seconds(3600);
constexpr Duration kMaintenanceRetryInterval = seconds(5);

class StoreService final : public Service {
 public:
  StoreService(Loop& loop, api::Gateway& gateway, Budget& budget, const Settings& settings,
               const ReclaimSpace& reclaim_space)
      : backend_{loop,
                 gateway,
                 budget,
                 choices_,
                 settings.advertised.value_or(settings.http.address),
                 settings.http.tls != nullptr},
        calls_(loop),
        monitor_(loop),
        maintenance_(loop),
        compacting_(loop) {
    if (backend_.advertised.port == 0) backend_.advertised.port = settings.http.address.port;
    backend_.reclaim_space = reclaim_space;
    change(settings);
  }

  void change(const Settings& settings) override {
    calls_max_ = settings.calls_max;
    backend_.txn_operations_max = settings.txn_operations_max;
    compaction_.set_retention(settings.history);
    backend_.watch_budget.set_limit(settings.watch_bytes_max);
    backend_.feed.set_options(
        {.total_bytes = settings.watch_bytes_max, .unread_timeout = settings.http.unread_timeout});
  }

  void serve(const Method& method, std::unique_ptr<Call> call) override {
    if (backend_.is_retired) return call->finish(kStopped);
    if (backend_.is_leaderless && call->metadata().requires_leader) return call->finish(kNoLeader);
    if (calls_.running() >= calls_max_) return call->finish(kTooManyRequests);
    calls_.start(run(method, std::move(call)));
  }

  void check_health(std::function<void(const Status&)> done) override {
    if (backend_.is_retired) return done(kStopped);
    if (calls_.running() >= calls_max_) return done(kTooManyRequests);
    calls_.start(report_health(std::move(done)));
  }

  void tick() override {
    if (backend_.is_retired) return;
    if (monitor_.running() == 0) monitor_.start(check_leader());
    if (maintenance_.running() == 0 && read_monotonic() >= maintain_at_) maintenance_.start(maintain());
    if (compacting_.running() == 0 && compaction_.is_due(read_monotonic()))
      compacting_.start(compaction_.run(backend_));
  }

  void retire() override {
    backend_.is_retired = true;
    for (Call* call : long_calls_) call->finish(kStopped);
  }

  bool is_idle() const override {
    return calls_.running() + monitor_.running() + maintenance_.running() + compacting_.running() == 0;
  }

 private:
  Task<Status> run(const Method& method, std::unique_ptr<Call> call) {
    Context context(backend_, call.get());
    context.method = method.grpc_path.substr(method.grpc_path.rfind('.') + 1);
    if (method.is_stream() || method.kind == Method::Kind::Blocking) long_calls_.insert(call.get());
    if (method.is_public()) call->refuse_large_requests();
    Status status;
    if (!method.is_public() && method.kind != Method::Kind::Watch) {
      if (!is_initialized_) status = co_await initialize(context);
      if (status.ok()) status = co_await identify(context);
    }
    if (status.ok()) status = co_await method.handler(context);
    long_calls_.erase(call.get());
    call->finish(status);
    co_return status;
  }

  Task<Status> initialize(Context& context) {
    const Status status = co_await initialize_space(context);
    co_await read_node_status(backend_);
    if (status.ok()) is_initialized_ = true;
    // Reads and deletions must work when the quota is full.
    if (status == kNoSpace) co_return kOk;
    co_return status;
  }

  Task<Status> probe() {
    Context context(backend_);
    context.timeout = seconds(1);
    store::SpaceReply space;
    co_return co_await context.read_space(space);
  }

  Task<Status> report_health(std::function<void(const Status&)> done) {
    const Status status = co_await probe();
    done(status);
    co_return status;
  }

  Task<Status> check_leader() {
    const NodeStatus node = co_await read_node_status(backend_);
    Status status;
    if (space_group(node).leader == kNobody) status = co_await probe();
    if (status.ok() || status == kImporting) leader_seen_at_ = read_monotonic();
    backend_.is_leaderless = read_monotonic() - leader_seen_at_ >= kLeaderlessTimeout;
    if (!backend_.is_leaderless) co_return kOk;
    for (Call* call : long_calls_)
      if (call->metadata().requires_leader) call->finish(kNoLeader);
    co_return status;
  }

  Task<Status> maintain() {
    Context context(backend_);
    TaskGroup jobs(backend_.loop);
    if (!is_initialized_) jobs.start(initialize(context));
    jobs.start(publish_client_url(context));
    jobs.start(renew_long_leases(context));
    const Status status = co_await jobs.join();
    maintain_at_ = read_monotonic() + (status.ok() ? kMaintenanceInterval : kMaintenanceRetryInterval);
    co_return status;
  }

  RandomChoices choices_;
  Backend backend_;
  TaskGroup calls_;
  TaskGroup monitor_;
  TaskGroup maintenance_;
  TaskGroup compacting_;
  AutoCompaction compaction_;
  std::set<Call*> long_calls_;
  std::size_t calls_max_ = 0;
  Instant leader_seen_at_ = read_monotonic();
  Instant maintain_at_;
  bool is_initialized_ = false;
};

}  // namespace

std::unique_ptr<Service> Service::create(Loop& loop, api::Gateway& gateway, Budget& budget,
                                         const Settings& settings, const ReclaimSpace& reclaim_space) {
  return std::make_unique<StoreService>(loop, gateway, budget, settings, reclaim_space);
}

}  // namespace pawl::real::etcd
