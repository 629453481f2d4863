#include "real/edges/resp/double_read.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/machine/store/operations.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/key_command.h"

namespace pawl::real::resp {
namespace {

constexpr std::size_t kDoubleReadNamesMax = 16384;

const store::GetKeyReply& read_of(const machine::StepAnswer& answer) {
  return *store::reply_as<store::GetKeyReply>(answer);
}

machine::StoreOperation without_value(const machine::StoreOperation& read) {
  store::GetKeyRequest get = *store::request_as<store::GetKeyRequest>(read);
  get.omit_value = true;
  return store::operation({std::move(get)});
}

bool is_same_version(const store::GetKeyReply& first, const store::GetKeyReply& second) {
  // A missing key can have existed in between, unless its group wrote nothing.
  if (!first.entry || !second.entry)
    return !first.entry && !second.entry && first.revision == second.revision;
  return first.entry->revision == second.entry->revision &&
         first.entry->create_revision == second.entry->create_revision;
}

class DoubleRead : public std::enable_shared_from_this<DoubleRead> {
 public:
  DoubleRead(Asks& asks, Single single, machine::Transaction reads)
      : asks_(asks), single_(std::move(single)), reads_(std::move(reads)) {}

  void begin_round() {
    missing_ = reads_.steps.size();
    current_.assign(missing_, machine::Missing{});
    for (std::size_t i = 0; i < reads_.steps.size(); ++i) {
      const auto& read = std::get<machine::StoreOperation>(reads_.steps[i]);
      Single part = single_;
      part.then = std::make_shared<Part>(shared_from_this(), i);
      asks_.ask(std::move(part), machine::Query(first_.empty() ? without_value(read) : read),
                node::WhenNotLeader::Forward);
    }
  }

 private:
  class Part final : public Continuation {
   public:
    Part(std::shared_ptr<DoubleRead> whole, std::size_t index) : whole_(std::move(whole)), index_(index) {}
    bool answer(const machine::Outcome& outcome, const Single& /*single*/, Asks& /*asks*/,
                std::string& out) override {
      return whole_->on_outcome(index_, outcome, out);
    }
    bool finds_the_leader() const override { return true; }

   private:
    std::shared_ptr<DoubleRead> whole_;
    std::size_t index_;
  };

  bool on_outcome(std::size_t index, const machine::Outcome& outcome, std::string& out) {
    if (outcome) current_[index] = std::get<machine::StoreResult>(*outcome);
    if (!outcome) error_ = outcome.error();
    if (--missing_ > 0) return false;
    if (error_) return single_.then->answer(std::unexpected(*error_), single_, asks_, out);
    if (std::ranges::equal(first_, current_, is_same_version, read_of, read_of))
      return single_.then->answer(machine::Transacted{std::move(current_)}, single_, asks_, out);
    if (first_.empty() && value_bytes() <= store::kPageBytesMax) {
      first_.swap(current_);
      begin_round();
    } else {
      // The state machine also enforces the limit on the response size.
      asks_.ask(single_, machine::Request{{}, std::move(reads_)}, node::WhenNotLeader::Forward);
    }
    return false;
  }

  std::size_t value_bytes() const {
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < current_.size(); ++i) {
      const auto& entry = read_of(current_[i]).entry;
      if (entry && !store::request_as<store::GetKeyRequest>(reads_.steps[i])->omit_value)
        bytes += entry->size;
    }
    return bytes;
  }

  Asks& asks_;
  Single single_;
  machine::Transaction reads_;
  /// Empty during the first round.
  std::vector<machine::StepAnswer> first_;
  std::vector<machine::StepAnswer> current_;
  std::size_t missing_ = 0;
  std::optional<Error> error_;
};

}  // namespace

bool can_read_twice(const machine::Request& request) {
  const auto* reads = std::get_if<machine::Transaction>(&request.operation);
  if (reads == nullptr || request.key || request.guard || !reads->conditions.empty()) return false;
  return reads->steps.size() <= kDoubleReadNamesMax &&
         std::ranges::all_of(reads->steps, [](const machine::Step& step) {
           return store::request_as<store::GetKeyRequest>(step) != nullptr;
         });
}

void read_twice(Asks& asks, Single single, machine::Request request) {
  std::make_shared<DoubleRead>(asks, std::move(single),
                               std::get<machine::Transaction>(std::move(request.operation)))
      ->begin_round();
}

}  // namespace pawl::real::resp
