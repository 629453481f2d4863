// Clients that compete for a few keys with the code that pawld runs, and a bystander that must not notice.
// Each statement draws at most once.

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>
#include <set>

#include "core/base/marks.h"
#include "core/transactions/batch.h"
#include "core/transactions/interactive.h"
#include "core/transactions/kept.h"
#include "core/transactions/rerun.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/generator.h"
#include "sim/pawl/store/oracle.h"
#include "sim/pawl/store/workloads.h"
#include "sim/world/clock.h"

namespace pawl::sim {
namespace {

using transactions::InteractiveCall;
using Steps = std::vector<machine::Step>;

/// Their values always sum up to 0. Of four groups, the first two share one.
constexpr std::array kAccounts{"{p}hot", "{p}warm", "{q}hot"};
constexpr const char* kJobs = "jobs/";

Duration turn_length(const PawlSession& me) {
  return std::min(seconds(1), Duration{me.run().options.forward_timeout.ns / 2});
}

WallTime wall_of(const PawlSession& me) { return {kWallBegin.ns + me.now().ns}; }

/// Some node of the cluster, as the gateway of a transaction or a script sees it.
class SimulatedPort final : public transactions::Port, public transactions::Backend {
 public:
  explicit SimulatedPort(PawlSession& me) : me_(me) { me.choices().vary_quiet("turn.owner"); }

  machine::Outcome submit(transactions::Ask ask) override {
    const auto* request = std::get_if<machine::Request>(&ask);
    const bool is_pin = request != nullptr && commit::request_as<commit::Pin>(*request) != nullptr;
    machine::Outcome outcome = me_.ask_directly(std::move(ask), me_.run().options.forward_timeout * 2);
    // An attempt without a turn counts, unless the limit on waiting transactions has refused it one.
    const bool is_expected =
        outcome || (is_pin ? outcome.error().code == ErrorCode::Overloaded && !has_small_turn_limit()
                           : outcome.error().code == ErrorCode::Conflict);
    has_met_a_fault_ = has_met_a_fault_ || !is_expected;
    if (is_pin) turn_began_ = std::min(turn_began_, outcome ? me_.now() : kSimNever);
    return outcome;
  }
  std::uint64_t group_count() const override { return me_.run().options.groups; }

  void submit(transactions::Ask ask, std::function<void(const Response&)> done) override {
    done({submit(std::move(ask)), group_count()});
  }
  void post(machine::Request request) override { std::ignore = submit(std::move(request)); }
  void yield(std::function<void()> next) override { next(); }
  bool is_past_deadline() override { return false; }
  WallTime wall() override { return wall_of(me_); }
  std::uint64_t fresh_id() override { return me_.choices().choose("turn.owner", std::uint64_t{1} << 62U); }
  std::string fresh_key() override { return me_.fresh_key(); }

  /// Call when an attempt is about to commit.
  void attempt_ends() {
    const bool has_outlasted_turn =
        turn_began_ != kSimNever && (me_.now() - turn_began_).ns > turn_length(me_).ns * 9 / 10;
    turn_began_ = kSimNever;
    std::uint64_t terms = 0;
    for (const char* name : kAccounts) terms += me_.newest_term(name).value;
    terms += me_.newest_term(kJobs).value;
    const bool is_disturbed = std::exchange(terms_, terms) != terms || has_outlasted_turn;
    attempts_ = std::exchange(has_met_a_fault_, false) || is_disturbed ? 0 : attempts_ + 1;
    // Each older transaction needs two turns at most: one on its contended keys, and one on all.
    std::uint64_t rivals = 0;
    for (const ClientPlan& it : me_.run().clients) rivals += it.script == Script::Bystander ? 0 : it.count;
    if (attempts_ > 2 * rivals + 2)
      me_.store_oracle().report(oracle::kFairness, "a transaction keeps conflicting although it takes turns");
  }

 private:
  static bool has_small_turn_limit() {
    return std::ranges::any_of(std::array{"limit.turns", "limit.spans-of-turns"}, tunable::is_shrunk);
  }

  PawlSession& me_;
  /// In a row that no fault has disturbed.
  std::uint64_t attempts_ = 0;
  std::uint64_t terms_ = 0;
  bool has_met_a_fault_ = false;
  SimTime turn_began_ = kSimNever;
};

/// The client of an interactive transaction, which carries it from call to call.
class InteractiveClient {
 public:
  explicit InteractiveClient(PawlSession& me) : me_(me), port_(std::make_shared<SimulatedPort>(me)) {}

  /// Makes one call. Only one that succeeds replaces the transaction.
  template <class... Parameters, class... Arguments>
  std::expected<void, Error> call(void (InteractiveCall::*method)(Parameters...), Arguments&&... arguments) {
    std::expected<void, Error> result;
    const auto done = [&](const std::expected<void, Error>& status, const InteractiveCall& it) {
      result = status;
      if (!status) return;
      transaction_ = it.transaction();
      results_ = it.results().answers;
    };
    const auto it = std::make_shared<InteractiveCall>(port_, transaction_, done);
    ((*it).*method)(std::forward<Arguments>(arguments)...);
    return result;
  }

  /// Like a client library: one call for each step, with a token in parts. The calls go to either of two
  /// nodes, and some are repeated because their response was lost.
  std::expected<void, Error> execute_in_parts(const Steps& steps) {
    parts_ = {{.digest = ++last_digest_, .addition = transaction_.work.state()}};
    std::vector<machine::StepAnswer> results;
    while (results.size() < steps.size()) {
      transactions::KeptTransactions& node = nodes_[me_.choices().choose("contention.node", nodes_.size())];
      const bool is_lost = me_.choices().chance("contention.loses_response", 150'000);
      const transactions::Optimistic::Extent earlier = transaction_.work.extent();
      const auto kept = node.take("", position(), std::span(parts_).last(1));
      if (kept && kept->work.state().work != transaction_.work.state().work)
        me_.blame("a node has kept another transaction than the token describes");
      const transactions::OpenTransaction whole = transaction_;
      if (kept) transaction_ = *kept;
      const auto status = call(&InteractiveCall::execute, Steps{steps[results.size()]});
      if (!status) return status;
      const transactions::TokenPart part{++last_digest_, position().last, transaction_.work.since(earlier)};
      node.keep("", {position().first, part.digest}, std::exchange(transaction_, whole));
      if (is_lost) continue;
      parts_.push_back(part);
      transaction_.work = transactions::join_parts(parts_).value();
      results.push_back(results_.front());
    }
    results_ = std::move(results);
    return {};
  }

  /// Changes one of the fields that a client can change in its token.
  void damage_token(Choices& choices) {
    transactions::Ticket& ticket = transaction_.ticket;
    switch (choices.choose("contention.damaged_field", 4)) {
      case 0: ticket.groups.insert(GroupId{port_->group_count()}); break;
      case 1: ticket.conflicts = UINT32_MAX; break;
      case 2: ticket.age = UINT64_MAX; break;
      default: ticket.owner = port_->fresh_id(); ticket.groups.insert(kFirstGroup);
    }
  }

  SimulatedPort& port() { return *port_; }
  const std::vector<machine::StepAnswer>& results() const { return results_; }

 private:
  transactions::TokenPosition position() const { return {parts_.front().digest, parts_.back().digest}; }

  PawlSession& me_;
  std::shared_ptr<SimulatedPort> port_;
  std::array<transactions::KeptTransactions, 2> nodes_;
  std::vector<transactions::TokenPart> parts_;
  std::uint64_t last_digest_ = 0;
  transactions::OpenTransaction transaction_;
  std::vector<machine::StepAnswer> results_;
};

bool is_conflict(const std::expected<void, Error>& status) {
  return !status && status.error().code == ErrorCode::Conflict;
}

machine::Step add_to(const char* account, int amount) {
  return store::operation({store::IncrementKeyRequest{.key = account, .delta = std::to_string(amount)}});
}

Steps transfer(StoreGenerator& draw) {
  const std::uint64_t from = draw.below("contention.from", kAccounts.size());
  const std::uint64_t to = (from + 1 + draw.below("contention.to", kAccounts.size() - 1)) % kAccounts.size();
  return {add_to(kAccounts[from], -1), add_to(kAccounts[to], 1)};
}

Steps audit() {
  Steps steps;
  for (const char* account : kAccounts)
    steps.emplace_back(store::operation({store::GetKeyRequest{.key = account}}));
  return steps;
}

Steps take_a_job(StoreGenerator& draw) {
  const std::string job = kJobs + std::to_string(draw.below("contention.job", 12));
  return {store::operation({store::ScanKeysRequest{.prefix = kJobs}}),
          store::operation({store::SetKeyRequest{.key = job, .value = draw.value()}})};
}

void check_sum(PawlSession& me, const std::vector<machine::StepAnswer>& balances) {
  std::int64_t sum = 0;
  for (const machine::StepAnswer& answer : balances)
    if (const auto& entry = store::reply_as<store::GetKeyReply>(answer)->entry)
      sum += std::stoll(std::string(entry->value.view()));
  if (sum != 0) me.blame(fmt::format("a snapshot of the accounts sums up to {}", sum));
}

/// Scripts that wait for one name: each takes a number, some also transfer, and some fail half-way through.
void run_waiting_scripts(PawlSession& me, StoreGenerator& draw) {
  SimulatedPort port(me);
  const auto script_of = [&me](const Steps& steps, bool fails) {
    return [&me, steps, fails](transactions::Optimistic& work, transactions::Backend& backend,
                               bool /*is_first*/) -> transactions::Draft {
      if (!me.goes_on()) return {std::unexpected(Error{ErrorCode::ShuttingDown, "the run is over"})};
      const auto read = [&](machine::Query query) { return backend.submit(std::move(query)); };
      std::string number;
      for (const machine::Step& step : std::span(steps).first(steps.size() - (fails ? 1 : 0))) {
        const auto answer = work.run(step, wall_of(me), read);
        if (!answer) return {std::unexpected(answer.error())};
        if (const auto* reserved = std::get_if<machine::Reserved>(&*answer))
          number = std::to_string(reserved->first);
      }
      if (fails) return {std::unexpected(Error{ErrorCode::ScriptFailed, "it fails"})};
      return {.reply = number, .has_several_reads = true};
    };
  };
  std::vector<transactions::BatchedScript> scripts;
  for (std::uint64_t count = 2 + draw.below("contention.batch", 3); count > 0; --count) {
    Steps steps = draw.chance("contention.batch_transfers", 50) ? transfer(draw) : Steps{};
    steps.insert(steps.begin(), machine::SequenceReserve{"{p}tickets", 1, machine::OnMissing::Create});
    scripts.push_back(
        {script_of(steps, draw.chance("contention.batch_fails", 20)), {"{p}tickets", "{p}hot"}});
  }
  std::set<std::string> numbers;
  for (const auto& result : transactions::run_batch({.run = {}, .began = wall_of(me), .id = port.fresh_id()},
                                                    scripts, port.group_count(), port))
    if (result && !numbers.insert(result->reply).second) me.blame("two scripts of a batch got one number");
}

/// Returns the outcome of the last commit, or the error that came before it.
std::expected<void, Error> run_interactively(PawlSession& me, const std::function<Steps()>& steps,
                                             Duration thinking, const std::optional<std::string>& key) {
  InteractiveClient client(me);
  const bool is_in_parts = me.choices().chance("contention.token_in_parts", 500'000);
  for (auto status = client.call(&InteractiveCall::begin);; status = client.call(&InteractiveCall::retry)) {
    const Steps attempt = steps();
    if (status)
      status =
          is_in_parts ? client.execute_in_parts(attempt) : client.call(&InteractiveCall::execute, attempt);
    if (status && attempt == audit()) check_sum(me, client.results());
    if (status) {
      me.sleep(thinking);
      client.port().attempt_ends();
      status = client.call(&InteractiveCall::commit, key, std::nullopt);
    }
    if (!is_conflict(status) || !me.goes_on()) return status;
  }
}

/// The second run writes another name under the same idempotency key.
void book_twice(PawlSession& me, Duration thinking) {
  const std::string key = me.fresh_key();
  int bookings = 0;
  for (const char* seat : {"{a}seat", "{b}seat"}) {
    const auto steps = [&] {
      return Steps{store::operation({store::GetKeyRequest{.key = "{c}show"}}),
                   store::operation({store::SetKeyRequest{.key = seat, .value = Bytes(key)}})};
    };
    bookings += run_interactively(me, steps, thinking, key) ? 1 : 0;
  }
  if (bookings > 1) me.blame("an idempotency key let a transaction commit again");
}

/// More ranges than a small budget allows.
machine::Transaction many_ranges(StoreGenerator& draw) {
  const store::KeyCompare all_exist{
      .prefix = "{p}", .target = store::Target::Version, .relation = store::Relation::GreaterOrEqual};
  machine::Transaction transaction{{}, {add_to(kAccounts[0], 0)}};
  transaction.conditions.assign(1 + draw.below("contention.conditions", 150), store::condition(all_exist));
  if (draw.chance("contention.across_groups", 30)) transaction.steps.push_back(add_to(kAccounts[2], 0));
  return transaction;
}

/// Each of these requests is small, but returns or rewrites a large value.
void use_large_value(PawlSession& me, StoreGenerator& draw) {
  constexpr const char* kKey = "{h}large";
  const machine::StoreOperation get = store::operation({store::GetKeyRequest{.key = kKey}});
  const machine::StoreOperation append =
      store::operation({store::AppendKeyRequest{.key = kKey, .value = Bytes("a")}});
  me.ask_and_go_on(machine::Request{
      me.fresh_key(), store::operation({store::SetKeyRequest{"", kKey, Bytes(std::string(2000, 'v'))}})});
  for (std::uint64_t left = 1 + draw.below("contention.large_burst", 10); left > 0; --left) {
    switch (draw.below("contention.large_use", 3)) {
      case 1: me.ask_and_go_on(machine::Request{me.fresh_key(), append}); break;
      case 2: me.ask_and_go_on(machine::Query(get)); break;
      default: me.ask_and_go_on(machine::Request{me.fresh_key(), machine::Transaction{{}, {get, get}}});
    }
  }
}

/// Reads the accounts, and makes a transfer if they have not changed. It takes no turn.
void compare_and_write(PawlSession& me, StoreGenerator& draw) {
  const machine::Outcome read = me.ask(machine::Request{{}, machine::Transaction{{}, audit()}}, seconds(1));
  if (!read) return;
  const std::vector<machine::StepAnswer>& balances = std::get<machine::Transacted>(*read).answers;
  check_sum(me, balances);
  machine::Transaction write{{}, transfer(draw)};
  for (const machine::StepAnswer& balance : balances)
    if (const auto& entry = store::reply_as<store::GetKeyReply>(balance)->entry)
      write.conditions.emplace_back(store::condition({.key = entry->key,
                                                      .target = store::Target::Revision,
                                                      .number = static_cast<std::int64_t>(entry->revision)}));
  if (draw.chance("contention.has_else", 70))
    write.else_steps = draw.chance("contention.else_reads", 50) ? audit() : Steps{};
  me.think();
  submit_store_write(me, draw, std::move(write));
}

void abandon_a_retry(PawlSession& me, const Steps& steps) {
  InteractiveClient client(me);
  if (!client.call(&InteractiveCall::begin) || !client.call(&InteractiveCall::execute, steps)) return;
  me.think();
  if (me.choices().chance("contention.damages_token", 200'000)) client.damage_token(me.choices());
  if (client.call(&InteractiveCall::retry)) PAWL_SOMETIMES("client.abandons-a-retry");
}

class Bystander {
 public:
  explicit Bystander(PawlSession& me)
      : me_(me),
        root_(fmt::format("{}{}", kBystanderKeys, me.number())),
        lock_(fmt::format("{}{}/lock", kBystanderLock, me.number())),
        space_(fmt::format("{}{}", kBystanderSpace, me.number())) {}

  void act(StoreGenerator& draw) {
    keep_lock();
    const std::string key = root_ + "/key";
    switch (draw.below("bystander.action", 5)) {
      case 1: return write(machine::SequenceReserve{root_, 1, machine::OnMissing::Create});
      case 2: return write(store::operation({store::SetKeyRequest{space_, "k", draw.value()}}));
      case 3: std::ignore = ask(machine::Query(store::operation({store::GetKeyRequest{.key = key}}))); return;
      // Beside the contended accounts, under their partition key.
      case 4: return write(store::operation({store::SetKeyRequest{"", "{p}~" + root_, draw.value()}}));
      default: return write(store::operation({store::SetKeyRequest{"", key, draw.value()}}));
    }
  }

 private:
  static constexpr Duration kLease = milliseconds(400);

  void write(machine::Operation operation) {
    std::ignore = ask(machine::Request{me_.fresh_key(), std::move(operation)});
  }

  void keep_lock() {
    if (token_ == 0) {
      const machine::Outcome outcome =
          me_.ask(machine::Request{me_.fresh_key(), machine::LockAcquire{lock_, "", kLease}}, seconds(1));
      if (outcome) token_ = std::get<machine::Locked>(*outcome).lock.token;
      return;
    }
    const machine::Outcome outcome = ask(machine::Request{{}, machine::LockRenew{lock_, token_, kLease}});
    if (!outcome && outcome.error().code == ErrorCode::Fenced) token_ = 0;
  }

  machine::Outcome ask(const node::Ask& content) {
    const SimTime began = me_.now();
    machine::Outcome outcome = me_.ask(content, seconds(1));
    const Duration limit = me_.run().service.bystander_response;
    const bool is_judged = limit != Duration{} && began > SimTime{} + me_.run().span.warmup && me_.goes_on();
    if (is_judged && (!outcome || me_.now() - began > limit))
      me_.store_oracle().report(oracle::kBystander,
                                fmt::format("{} took {} ms and ended with {}", to_text(content),
                                            (me_.now() - began).ns / 1'000'000, to_text(outcome)));
    return outcome;
  }

  PawlSession& me_;
  std::string root_;
  std::string lock_;
  std::string space_;
  std::uint64_t token_ = 0;
};

}  // namespace

SimulatedScript::Body each_of(std::function<Steps()> steps) {
  return [steps = std::move(steps)](const SimulatedScript::RunStep& run) -> std::expected<void, Error> {
    for (const machine::Step& step : steps())
      if (const auto answer = run(step); !answer) return std::unexpected(answer.error());
    return {};
  };
}

void run_script(PawlSession& me, const SimulatedScript& script) {
  SimulatedPort port(me);
  const auto run = [&]() -> transactions::Draft {
    if (!me.goes_on()) return {std::unexpected(Error{ErrorCode::ShuttingDown, "the run is over"})};
    transactions::Optimistic work;
    const auto read = [&](machine::Query query) { return port.submit(std::move(query)); };
    const auto status = script.body(
        [&](const machine::Step& step) { return script.scope.run(work, step, wall_of(me), read); });
    if (!status) return {std::unexpected(status.error()), work.state().work};
    me.sleep(script.computing);
    port.attempt_ends();
    return {
        .reply = fmt::format("{}", me.now().ns), .transaction = work.state().work, .has_several_reads = true};
  };
  std::ignore = transactions::run_until_committed({.run = run,
                                                   .idempotency_key = script.idempotency_key,
                                                   .first_key = script.first_key,
                                                   .fingerprint = script.id,
                                                   .began = wall_of(me),
                                                   .id = port.fresh_id(),
                                                   .scope = script.scope},
                                                  port);
}

void contender_script(PawlSession& me) {
  StoreGenerator draw(me);
  // Without turns, the quick ones would always win.
  const bool is_slow = me.number() % 3 == 0;
  const Duration thinking{turn_length(me).ns / (is_slow ? 2 : 50)};
  for (std::uint64_t id = std::uint64_t{me.number()} << 32U; me.goes_on();) {
    me.think();
    switch (draw.below("contention.action", 12)) {
      case 1: std::ignore = run_interactively(me, audit, thinking, std::nullopt); break;
      case 2:
      case 3:
        std::ignore = run_interactively(me, [&] { return take_a_job(draw); }, thinking, std::nullopt);
        break;
      case 4: book_twice(me, thinking); break;
      case 5: run_waiting_scripts(me, draw); break;
      case 10:
      case 11: run_pipelined_scripts(me, draw); break;
      default: {
        const Steps steps = transfer(draw);
        if (draw.chance("contention.script", 40))
          run_script(me, {each_of([&] { return steps; }), thinking, me.fresh_key(), ++id});
        else
          std::ignore = run_interactively(me, [&] { return steps; }, thinking, std::nullopt);
      }
    }
  }
}

void hog_script(PawlSession& me) {
  StoreGenerator draw(me);
  while (me.goes_on()) {
    me.think();
    if (draw.chance("contention.lists", 25)) me.ask_and_go_on(machine::Query(machine::SequenceList{}));
    switch (draw.below("contention.hog", 11)) {
      case 1: abandon_a_retry(me, transfer(draw)); break;
      case 2: abandon_a_retry(me, take_a_job(draw)); break;
      case 3:
        for (std::uint64_t left = 1 + draw.below("contention.burst", 5); left > 0; --left)
          me.ask_and_go_on(machine::Request{me.fresh_key(), many_ranges(draw)});
        break;
      case 4:
        submit_store_write(me, draw, store::operation({store::DeleteRangeRequest{.prefix = kJobs}}));
        break;
      case 5: use_large_value(me, draw); break;
      case 6:
      case 7: compare_and_write(me, draw); break;
      default:
        submit_store_write(me, draw,
                           std::get<machine::StoreOperation>(
                               add_to(kAccounts[draw.below("contention.account", kAccounts.size())], 0)));
    }
  }
}

void bystander_script(PawlSession& me) {
  StoreGenerator draw(me);
  for (Bystander bystander(me); me.goes_on(); me.think()) bystander.act(draw);
}

}  // namespace pawl::sim
