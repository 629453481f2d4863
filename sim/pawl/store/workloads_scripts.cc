// A connection's pipeline of scripts, batched by the code that pawld runs. Each script counts in one key, as
// a rate limiter does, so a counter's value always equals its number of versions. Each statement draws at
// most once.

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/marks.h"
#include "core/transactions/batch.h"
#include "sim/pawl/store/generator.h"
#include "sim/pawl/store/workloads.h"
#include "sim/world/clock.h"

namespace pawl::sim {
namespace {

/// Of four groups, the first two share one.
constexpr std::array kScriptCounters{"{p}count", "{p}tally", "{q}count"};
constexpr const char* kScriptSpace = "counts";

constexpr const char* kScriptSequence = "{p}serial";
/// On its own, a script cannot catch the error of a set that reads nothing.
constexpr const char* kCaughtReply = "caught";

/// What a script does with the sequence before it counts. One that sets it ignores an error, as with
/// redis.pcall, and has its commit refused.
enum class SequenceUse : std::uint8_t { None, Advances, Sets };

struct CountingScript {
  std::string key;
  SequenceUse sequence_use = SequenceUse::None;
  std::uint64_t ttl_ms = 0;
  /// After its write.
  bool fails = false;
};

/// Keeps the steps of all commits.
class RecordingBackend final : public transactions::Backend {
 public:
  explicit RecordingBackend(PawlSession& me) : me_(me) {}

  machine::Outcome submit(transactions::Ask ask) override {
    machine::Outcome outcome = me_.ask_directly(ask, me_.run().options.forward_timeout * 2);
    const auto* request = std::get_if<machine::Request>(&ask);
    if (outcome && request != nullptr && store::receipt_of(request->operation) != nullptr) {
      std::ranges::copy(std::get<machine::Transaction>(request->operation).steps, std::back_inserter(steps));
      std::ranges::copy(std::get<machine::Transacted>(*outcome).answers, std::back_inserter(answers));
    }
    return outcome;
  }
  std::uint64_t group_count() const override { return me_.run().options.groups; }

  std::vector<machine::Step> steps;
  std::vector<machine::StepAnswer> answers;

 private:
  PawlSession& me_;
};

class ScriptPipeline {
 public:
  ScriptPipeline(PawlSession& me, transactions::Scope scope) : me_(me), scope_(std::move(scope)) {}

  void add(const CountingScript& script, bool declares_key) {
    scripts_.push_back(script);
    batched_.push_back({std::bind_front(&ScriptPipeline::count, this, script)});
    if (declares_key) batched_.back().keys.push_back(script.key);
  }

  void run() {
    me_.choices().vary_quiet("turn.owner");
    for (std::size_t done = 0; done < scripts_.size() && me_.goes_on();) {
      RecordingBackend backend(me_);
      const std::uint64_t id = me_.choices().choose("turn.owner", std::uint64_t{1} << 62U);
      const auto results =
          transactions::run_batch({.run = {}, .began = wall(), .id = id, .scope = scope_},
                                  std::span(batched_).subspan(done), me_.run().options.groups, backend);
      check(std::span(scripts_).subspan(done, results.size()), results, backend);
      done += results.size();
    }
  }

 private:
  WallTime wall() const { return {kWallBegin.ns + me_.now().ns}; }

  /// The reply is the new count.
  transactions::Draft count(const CountingScript& script, transactions::Optimistic& work,
                            transactions::Backend& backend, bool /*is_first*/) const {
    if (!me_.goes_on()) return {std::unexpected(Error{ErrorCode::ShuttingDown, "the run is over"})};
    const auto submit = [&](machine::Query query) { return backend.submit(std::move(query)); };
    const auto run_step = [&](store::Step step) {
      return scope_.run(work, store::operation(std::move(step)), wall(), submit);
    };
    if (script.sequence_use == SequenceUse::Advances) {
      const machine::SequenceReserve next{kScriptSequence, 1, machine::OnMissing::Create};
      if (const auto taken = work.run(next, wall(), submit); !taken) return {std::unexpected(taken.error())};
    }
    bool has_caught_error = false;
    if (script.sequence_use == SequenceUse::Sets) {
      const auto set = run_step({store::SetKeyRequest{.key = kScriptSequence}});
      has_caught_error = !set && set.error().code == ErrorCode::WrongType;
    }
    const auto read = run_step({store::GetKeyRequest{.key = script.key}});
    if (!read) return {std::unexpected(read.error())};
    const std::optional<store::KeyValue>& entry = store::reply_as<store::GetKeyReply>(*read)->entry;
    if (entry && entry->value.view() != std::to_string(entry->version))
      me_.blame(fmt::format("a script's counter is {} after {} writes", entry->value.view(), entry->version));
    const std::string next = script.fails ? "failed" : std::to_string(entry ? entry->version + 1 : 1);
    const auto written =
        run_step({store::SetKeyRequest{.key = script.key, .value = Bytes(next), .ttl_ms = script.ttl_ms}});
    if (!written) return {std::unexpected(written.error())};
    if (script.fails) return {std::unexpected(Error{ErrorCode::ScriptFailed, "it fails"})};
    return {.reply = has_caught_error ? kCaughtReply : next};
  }

  /// The commit has the writes of the scripts that succeeded, in order, and no two share a key's revision.
  void check(std::span<const CountingScript> scripts,
             std::span<const std::expected<transactions::Committed, Error>> results,
             const RecordingBackend& commit) const {
    std::vector<std::pair<std::string, std::string>> replied;
    for (std::size_t at = 0; at < scripts.size(); ++at) {
      if (results[at]) replied.emplace_back(scripts[at].key, results[at]->reply);
      if (results[at] && results[at]->reply == kCaughtReply)
        me_.blame("a script's result depends on its batch");
      if (results[at] && scripts[at].fails) me_.blame("a script that failed got a reply");
    }
    std::vector<std::pair<std::string, std::string>> committed;
    std::map<std::string, std::uint64_t> revisions;
    for (std::size_t at = 0; at < commit.answers.size(); ++at) {
      const auto* set = store::request_as<store::SetKeyRequest>(commit.steps[at]);
      if (set == nullptr || set->key == kScriptSequence) continue;
      committed.emplace_back(set->key, set->value.view());
      const std::uint64_t revision = store::reply_as<store::WriteReply>(commit.answers[at])->revision;
      if (std::exchange(revisions[set->key], revision) >= revision)
        me_.blame("two scripts wrote a key under one revision");
    }
    if (committed != replied) me_.blame("a batch committed other writes than its scripts reported");
    PAWL_SOMETIMES("client.pipelined-scripts-share-a-commit", committed.size() > 1);
  }

  PawlSession& me_;
  transactions::Scope scope_;
  std::vector<CountingScript> scripts_;
  std::vector<transactions::BatchedScript> batched_;
};

}  // namespace

void run_pipelined_scripts(PawlSession& me, StoreGenerator& draw) {
  const transactions::Scope scope{.space = draw.chance("scripts.named_space", 30) ? kScriptSpace : ""};
  ScriptPipeline pipeline(me, scope);
  const machine::SequenceReserve creation{kScriptSequence, 1, machine::OnMissing::Create};
  const bool uses_sequence = scope.is_default() && draw.chance("scripts.sequence", 50) &&
                             me.ask(machine::Request{me.fresh_key(), creation}, seconds(1));
  const std::uint64_t key_count = 1 + draw.below("scripts.keys", kScriptCounters.size());
  for (std::uint64_t left = 2 + draw.below("scripts.count", 5); left > 0; --left) {
    CountingScript script{kScriptCounters[draw.below("scripts.key", key_count)]};
    if (draw.chance("scripts.expires", 15)) script.ttl_ms = 200;
    if (uses_sequence) script.sequence_use = static_cast<SequenceUse>(draw.below("scripts.sequence_use", 3));
    script.fails = draw.chance("scripts.fails", 15);
    pipeline.add(script, draw.chance("scripts.declares", 80));
  }
  pipeline.run();
}

}  // namespace pawl::sim
