// The client of ephemeral keys. It uses the names of the persistent clients, which must not notice.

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
    switch (draw_.below("ephemeral.action", 8)) {
      case 0: return (void)read_revision(key());
      case 1: return scan();
      case 2: return compare_and_set();
      case 3: return transact();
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

}  // namespace

void ephemeral_script(PawlSession& me) {
  for (EphemeralClient client(me); me.goes_on(); client.act()) me.think();
}

}  // namespace pawl::sim
