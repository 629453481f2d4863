// The clients of ephemeral keys and locks. They use the names of the persistent clients, which must not
// notice.

#include "core/base/marks.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/store/generator.h"
#include "sim/pawl/store/workloads.h"

namespace pawl::sim {
namespace {

class EphemeralClient {
 public:
  explicit EphemeralClient(PawlSession& me) : me_(me), draw_(me), last_value_(me.number() * 1'000'000ULL) {}

  void act() {
    space_ = draw_.chance("ephemeral.named", 25) ? draw_.space() : "";
    root_ = space_.empty() ? draw_.root() : space_;
    prefix_ = space_.empty() ? "{" + root_ + "}k" : "k";
    switch (draw_.below("ephemeral.action", 9)) {
      case 0: return (void)read_revision(key());
      case 1: return scan();
      case 2: return compare_and_set();
      case 3: return transact();
      case 4: return script();
      default: return send(write());
    }
  }

 private:
  static constexpr Duration kTimeout = seconds(1);

  machine::StoreOperation operation(auto request) const {
    request.space = space_;
    request.ephemeral = true;
    return store::operation({std::move(request)});
  }
  std::string key() { return prefix_ + std::string(draw_.below("ephemeral.key", 3), 'k'); }
  /// Unique, and a number so that every key can be incremented.
  std::string value() { return std::to_string(++last_value_); }
  std::uint64_t ttl_ms() { return 1 + draw_.below("ephemeral.ttl", 400); }

  machine::StoreOperation write() {
    const std::string name = key();
    switch (draw_.below("ephemeral.write", 12)) {
      case 1: return operation(store::DeleteKeyRequest{.key = name});
      case 2: return operation(store::DeleteRangeRequest{.prefix = name});
      case 3: return operation(store::ExtendKeyRequest{.key = name, .ttl_ms = ttl_ms()});
      case 4:
      case 5: return operation(store::IncrementKeyRequest{.key = name, .delta = value()});
      default: break;
    }
    store::SetKeyRequest set{.key = name, .value = Bytes(value())};
    set.if_absent = draw_.chance("ephemeral.if_absent", 20);
    if (draw_.chance("ephemeral.expires", 30)) set.ttl_ms = ttl_ms();
    return operation(set);
  }

  /// Direct requests also reach followers and deposed leaders.
  machine::Outcome ask(const node::Ask& content) {
    return draw_.chance("ephemeral.direct", 50) ? me_.ask_directly(content, milliseconds(200))
                                                : me_.ask(content, kTimeout);
  }

  std::uint64_t read_revision(const std::string& name) {
    const machine::Outcome outcome = ask(machine::Query(operation(store::GetKeyRequest{.key = name})));
    const auto* reply = outcome ? store::reply_as<store::GetKeyReply>(*outcome) : nullptr;
    return reply != nullptr && reply->entry ? reply->entry->revision : 0;
  }

  void scan() {
    const bool reads_all = draw_.chance("ephemeral.scans_all", 50);
    (void)ask(machine::Query(operation(store::ScanKeysRequest{.prefix = reads_all ? "" : prefix_})));
  }

  void compare_and_set() {
    store::SetKeyRequest set{.key = key(), .value = Bytes(value())};
    set.if_revision = read_revision(set.key);
    send(operation(set));
  }

  void transact() {
    store::KeyCompare same{
        .space = space_, .key = key(), .target = store::Target::Revision, .ephemeral = true};
    same.number = static_cast<std::int64_t>(read_revision(same.key));
    me_.think();
    machine::Transaction transaction{{store::condition(same)}, {}};
    transaction.steps.emplace_back(write());
    transaction.steps.emplace_back(write());
    transaction.steps.emplace_back(operation(store::GetKeyRequest{.key = same.key}));
    if (draw_.chance("ephemeral.else", 50)) transaction.else_steps.emplace().emplace_back(write());
    send(transaction);
  }

  /// Counts its runs in one key, and writes another one after reading it.
  void script() {
    const std::string name = prefix_ + "s";
    const auto body = [&](const SimulatedScript::RunStep& run) -> std::expected<void, Error> {
      const auto read = run(store::operation({store::GetKeyRequest{.key = name, .include_sequence = true}}));
      if (!read) return std::unexpected(read.error());
      const auto& entry = store::reply_as<store::GetKeyReply>(*read)->entry;
      const Bytes seen("@" + std::to_string(entry ? entry->revision : 0));
      return each_of([&]() -> std::vector<machine::Step> {
        return {machine::SequenceReserve{prefix_ + "n", 1},
                store::operation({store::SetKeyRequest{.key = name, .value = seen}})};
      })(run);
    };
    const Duration computing = me_.choices().millis("store.computes", {1, 40}, Quiet::Least);
    const SimulatedScript script{body, computing, me_.fresh_key(), ++last_value_, name, {space_, true}};
    run_script(me_, script);
    if (draw_.chance("ephemeral.repeats", 25)) run_script(me_, script);
  }

  void send(machine::Operation change) {
    machine::Request request{std::nullopt, std::move(change)};
    if (draw_.chance("ephemeral.guarded", 30)) request.guard = draw_.guard();
    if (request.guard && machine::root_of(request.guard->lock) != root_) request.guard.reset();
    if (draw_.chance("ephemeral.idempotent", 50)) request.key = me_.fresh_key();
    (void)ask(request);
    if (request.key && draw_.chance("ephemeral.repeats", 25)) (void)ask(request);
  }

  PawlSession& me_;
  StoreGenerator draw_;
  std::uint64_t last_value_;
  // Of the current action.
  std::string space_;
  std::string root_;
  std::string prefix_;
};

class EphemeralLockClient {
 public:
  explicit EphemeralLockClient(PawlSession& me) : me_(me), draw_(me) {}

  void act() {
    name_ = draw_.root() + "/lock";
    if (draw_.chance("ephemeral.observes", 10)) return observe();
    machine::LockAcquire acquire{
        .name = name_, .owner = std::to_string(me_.number()), .lease = lease(), .in_memory = true};
    if (draw_.chance("ephemeral.queues", 50)) acquire.wait = seconds(1);
    if (draw_.chance("ephemeral.shares", 25)) acquire.holders_max = 2;
    const machine::Outcome outcome = ask(machine::Request{me_.fresh_key(), acquire});
    if (!outcome) return;
    const auto* queued = std::get_if<machine::InLine>(&*outcome);
    const std::uint64_t token =
        queued != nullptr ? queued->token : std::get<machine::Locked>(*outcome).lock.token;
    if (queued != nullptr && !(await(token) && renew(token))) return;
    PAWL_SOMETIMES("client.holds-an-ephemeral-lock");
    for (me_.think(); me_.goes_on() && draw_.chance("ephemeral.renews", 60); me_.think())
      if (!renew(token)) return;
    if (draw_.chance("ephemeral.releases", 70))
      (void)ask(machine::Request{std::nullopt,
                                 machine::LockRelease{.name = name_, .token = token, .in_memory = true}});
  }

 private:
  machine::Outcome ask(const node::Ask& content) {
    return draw_.chance("ephemeral.direct", 50) ? me_.ask_directly(content, seconds(1))
                                                : me_.ask(content, seconds(1));
  }
  Duration lease() {
    return draw_.chance("ephemeral.short_lease", 25) ? kLeaseMin
                                                     : me_.run().options.request_limits.ephemeral_lease_max;
  }
  bool renew(std::uint64_t token) {
    const machine::LockRenew renew{.name = name_, .token = token, .lease = lease(), .in_memory = true};
    return ask(machine::Request{std::nullopt, renew}).has_value();
  }
  bool await(std::uint64_t token) {
    while (me_.goes_on()) {
      const machine::Outcome outcome = ask(machine::Query(machine::LockAwait{name_, token, true}));
      if (!outcome || std::holds_alternative<machine::Locked>(*outcome)) return outcome.has_value();
    }
    return false;
  }
  void observe() { (void)ask(machine::Query(machine::LockGet{name_, machine::HolderSeen{}, true})); }

  PawlSession& me_;
  StoreGenerator draw_;
  std::string name_;
};

}  // namespace

void ephemeral_locks_script(PawlSession& me) {
  for (EphemeralLockClient client(me); me.goes_on(); client.act()) me.think();
}

void ephemeral_script(PawlSession& me) {
  for (EphemeralClient client(me); me.goes_on(); client.act()) me.think();
}

}  // namespace pawl::sim
