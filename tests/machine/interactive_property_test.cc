// Runs random steps as an interactive transaction and as one request, on two equal state machines. Results
// and contents must agree, apart from the differences that docs/transactions.md lists.

#include <gtest/gtest.h>

#include <memory>
#include <random>
#include <string>
#include <vector>

#include "core/transactions/interactive.h"
#include "tests/machine/store_story.h"

namespace pawl::transactions {
namespace {

using machine::Outcome;
using machine::Step;
using machine::StepAnswer;
using store::operation;
using store::StoreStory;

class RandomSteps {
 public:
  explicit RandomSteps(std::uint32_t seed) : random_(seed) {}

  std::uint32_t below(std::size_t end) { return static_cast<std::uint32_t>(random_() % end); }

  Step next() {
    const std::string space = below(4) == 0 ? "named" : "";
    const std::string name = one_of({"a", "b", "{t}a", "{t}b", "{t}c"});
    const bool previous = below(2) == 0;
    switch (below(14)) {
      case 0: return operation({store::GetKeyRequest{.space = space, .key = name, .omit_value = previous}});
      case 1: return operation({store::KeyExistsRequest{.space = space, .key = name}});
      case 2: return operation({store::DeleteKeyRequest{space, name, {}, maybe_value(), previous}});
      case 3: return operation({store::IncrementKeyRequest{.space = space, .key = name, .delta = "2"}});
      case 4: return operation({store::AppendKeyRequest{.space = space, .key = name, .value = value()}});
      case 5: return operation({store::ExtendKeyRequest{.space = space, .key = name, .ttl_ms = 9000}});
      case 6: return operation({store::ScanKeysRequest{.space = space, .start = name, .limit = below(4)}});
      case 7:
        return operation(
            {store::DeleteRangeRequest{.space = space, .prefix = "{t}", .return_previous = previous}});
      case 8: return machine::SequenceReserve{sequence(name), 2, machine::OnMissing::Create};
      case 9: return machine::SequenceGet{sequence(name)};
      case 10: return machine::SequenceDelete{sequence(name)};
      default: return set({.space = space, .key = name, .value = value(), .return_previous = previous});
    }
  }

 private:
  std::string one_of(const std::vector<std::string>& all) { return all[below(all.size())]; }
  Bytes value() { return Bytes(one_of({"", "1", "7", "x"})); }
  std::optional<Bytes> maybe_value() { return below(4) == 0 ? std::optional(value()) : std::nullopt; }
  /// Only two names are used as both kinds, so that many transactions succeed.
  static bool may_be_sequence(const std::string& name) { return name.ends_with('a'); }
  std::string sequence(const std::string& name) {
    return may_be_sequence(name) && below(2) == 0 ? name : name + "#";
  }

  Step set(store::SetKeyRequest request) {
    switch (below(8)) {
      // On a sequence this fails an interactive transaction, and is not applied in one request.
      case 0: request.if_absent = !may_be_sequence(request.key); break;
      case 1: request.if_present = true; break;
      case 2: request.if_value = value(); break;
      case 3: request.if_revision = 0; break;
      case 4: request.ttl_ms = 5000; break;
      case 5: request.keep_ttl = true; break;
      default: break;
    }
    return operation({std::move(request)});
  }

  std::mt19937 random_;
};

/// Without the revisions, timestamps, versions and times to live.
std::string text_of(const std::optional<store::KeyValue>& entry) {
  if (!entry) return "(none)";
  return "(" + entry->key + "=" + std::string(entry->value.view()) + ", " + std::to_string(entry->size) + ")";
}

std::string text_of(const std::vector<store::KeyValue>& entries) {
  std::string text;
  for (const store::KeyValue& entry : entries) text += text_of(entry);
  return text;
}

bool is_unconditional_set(const Step& step) {
  const auto* set = store::request_as<store::SetKeyRequest>(step);
  return set != nullptr && !set->if_absent && !set->if_present && !set->if_value && !set->if_revision &&
         !set->keep_ttl && !set->return_previous;
}

std::string text_of(const Step& step, const StepAnswer& answer) {
  if (const auto* it = store::reply_as<store::GetKeyReply>(answer)) return text_of(it->entry);
  if (const auto* it = store::reply_as<store::KeyExistsReply>(answer))
    return it->exists ? "exists" : "missing";
  if (const auto* it = store::reply_as<store::ScanKeysReply>(answer)) return text_of(it->entries) + it->next;
  if (const auto* it = store::reply_as<store::DeleteRangeReply>(answer))
    return std::to_string(it->deleted) + text_of(it->previous);
  if (const auto* it = store::reply_as<store::WriteReply>(answer))
    return std::string(it->applied ? "applied " : "") +
           (it->existed && !is_unconditional_set(step) ? "existed " : "") + text_of(it->previous) +
           it->number + " " + std::to_string(it->size);
  if (const auto* it = std::get_if<machine::Reserved>(&answer))
    return std::to_string(it->first) + ".." + std::to_string(it->last);
  if (const auto* it = std::get_if<machine::Found>(&answer)) return std::to_string(it->sequence.current);
  return std::holds_alternative<machine::Missing>(answer) ? "missing" : "done";
}

/// The text of each result, or only that of the error.
using Results = std::vector<std::string>;

Outcome apply_request(StoreStory& story, const machine::Request& request) {
  if (auto valid = validate(request); !valid) return std::unexpected(valid.error());
  std::vector<Outcome> outcomes;
  story.index = story.index.next();
  story.machine.apply({.index = story.index, .now = story.now, .wall = story.wall}, {request}, outcomes);
  return outcomes.at(0);
}

Results run_in_one_request(StoreStory& story, const std::vector<Step>& steps) {
  const Outcome outcome = apply_request(story, {{}, machine::Transaction{{}, steps}});
  if (!outcome) return {"failed"};
  Results results;
  for (const StepAnswer& answer : std::get<machine::Transacted>(*outcome).answers)
    results.push_back(text_of(steps[results.size()], answer));
  return results;
}

class StoryPort final : public Port {
 public:
  explicit StoryPort(StoreStory& story) : story_(story) {}

  void submit(Ask ask, std::function<void(const Response&)> done) override {
    const auto* request = std::get_if<machine::Request>(&ask);
    done({request != nullptr ? apply_request(story_, *request)
                             : story_.machine.query(std::get<machine::Query>(ask), story_.now),
          1});
  }
  void post(machine::Request /*request*/) override { ADD_FAILURE() << "there is no turn to end"; }
  void yield(std::function<void()> next) override { next(); }
  bool is_past_deadline() override { return false; }
  WallTime wall() override { return story_.wall; }
  std::uint64_t fresh_id() override { return 1; }
  std::string fresh_key() override { return std::to_string(story_.index.value); }

 private:
  StoreStory& story_;
};

/// Like the service, it keeps only the token's state from one call to the next.
Results run_interactively(StoreStory& story, const std::vector<Step>& steps, std::string& error) {
  OpenTransaction transaction;
  Results results;
  bool has_failed = false;
  const auto done = [&](const std::expected<void, Error>& status, const InteractiveCall& call) {
    has_failed = !status;
    if (has_failed) {
      error = status.error().detail;
      return;
    }
    transaction = call.transaction();
    transaction.work = Optimistic::resume(transaction.work.state()).value();
    for (const StepAnswer& answer : call.results().answers)
      results.push_back(text_of(steps[results.size()], answer));
  };
  const auto call = [&] {
    return std::make_shared<InteractiveCall>(std::make_shared<StoryPort>(story), transaction, done);
  };
  call()->begin();
  for (const Step& step : steps)
    if (!has_failed) call()->execute({step});
  if (!has_failed) call()->commit(std::nullopt, std::nullopt);
  return has_failed ? Results{"failed"} : results;
}

Results contents_of(StoreStory& story) {
  Results contents;
  for (const char* space : {"", "named"})
    for (const store::KeyValue& it : story.reply(store::ScanKeysRequest{.space = space}).entries) {
      const auto entry = story.reply(store::GetKeyRequest{.space = space, .key = it.key}).entry;
      contents.push_back(text_of(entry) + " version " + std::to_string(it.version) + " ttl " +
                         std::to_string(entry.value_or(it).ttl_ms));
    }
  const Outcome listed = story.machine.query(machine::SequenceList{});
  for (const machine::Sequence& it : std::get<machine::Listed>(listed.value()).sequences)
    contents.push_back(it.name + " at " + std::to_string(it.current));
  return contents;
}

TEST(InteractiveTransactions, AgreeWithTheSameStepsInOneRequest) {
  int committed = 0;
  for (std::uint32_t seed = 1; seed <= 300; ++seed) {
    RandomSteps random(seed);
    StoreStory interactive;
    StoreStory whole;
    for (int round = 0; round < 20; ++round) {
      SCOPED_TRACE("seed " + std::to_string(seed) + ", round " + std::to_string(round));
      std::vector<Step> steps;
      for (std::uint32_t left = 1 + random.below(6); left > 0; --left) steps.push_back(random.next());
      const Results results = run_in_one_request(whole, steps);
      std::string error;
      ASSERT_EQ(run_interactively(interactive, steps, error), results) << error;
      ASSERT_EQ(contents_of(interactive), contents_of(whole));
      committed += results == Results{"failed"} ? 0 : 1;
      interactive.pass(seconds(1));
      whole.pass(seconds(1));
      // Expiry needs an entry.
      for (StoreStory* story : {&interactive, &whole})
        ASSERT_TRUE(
            apply_request(*story, {{}, operation({store::SetKeyRequest{.space = "clock", .key = "tick"}})}));
    }
  }
  EXPECT_GT(committed, 3000);
}

}  // namespace
}  // namespace pawl::transactions
