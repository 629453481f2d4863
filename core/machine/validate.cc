#include "core/machine/validate.h"

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

#include "core/machine/commit/operations.h"
#include "core/machine/locks/validate.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/sequences/eight_bytes.h"
#include "core/machine/sequences/validate.h"
#include "core/machine/store/fields.h"
#include "core/machine/store/operations.h"
#include "core/machine/store/validate.h"

namespace pawl::machine {
namespace {

bool is_control(char c) { return static_cast<unsigned char>(c) < 0x20U || c == 0x7f; }

/// Whether one of eight bytes is a control character.
bool holds_control(std::uint64_t bytes) {
  // A byte below n borrows from its highest bit when n is taken away, unless that was set before.
  const auto is_below = [](std::uint64_t word, std::uint64_t n) { return (word - kEachByte * n) & ~word; };
  return ((is_below(bytes, 0x20) | is_below(bytes ^ (kEachByte * 0x7f), 1)) & kHighBits) != 0;
}

bool holds_control(std::string_view text) {
  std::uint64_t word = 0;
  for (; text.size() >= sizeof(word); text.remove_prefix(sizeof(word))) {
    std::memcpy(&word, text.data(), sizeof(word));
    if (holds_control(word)) return true;
  }
  return std::ranges::any_of(text, is_control);
}

}  // namespace

Valid invalid(std::string detail) {
  return std::unexpected(Error{ErrorCode::InvalidArgument, std::move(detail)});
}

Valid validate_length(std::string_view what, std::string_view text, std::uint64_t bytes_max) {
  if (text.size() <= bytes_max) return {};
  return invalid(std::string(what) + " has " + std::to_string(text.size()) + " bytes, at most " +
                 std::to_string(bytes_max) + " are allowed");
}

Valid validate_text(std::string_view what, std::string_view text, std::uint64_t bytes_max) {
  if (auto short_enough = validate_length(what, text, bytes_max); !short_enough) return short_enough;
  if (!holds_control(text)) return {};
  const auto bad = std::ranges::find_if(text, is_control);
  return invalid(std::string(what) + " contains a control character at byte " +
                 std::to_string(bad - text.begin()) + ": bytes 0x00 to 0x1f and 0x7f are not allowed");
}

Valid validate_name(std::string_view name, const RequestLimits& limits) {
  if (name.empty())
    return invalid("the name is empty: give 1 to " + std::to_string(limits.name_bytes_max) + " bytes");
  return validate_text("the name", name, limits.name_bytes_max);
}

Valid validate_page(std::uint64_t limit, std::string_view prefix, std::string_view after,
                    const RequestLimits& limits) {
  if (limit < 1 || limit > limits.list_page_max) {
    return invalid("the limit is " + std::to_string(limit) + ": request 1 to " +
                   std::to_string(limits.list_page_max) + " names per page");
  }
  if (auto valid = validate_length("the prefix", prefix, limits.name_bytes_max); !valid) return valid;
  return validate_length("the 'after' name", after, limits.name_bytes_max);
}

namespace {

/// A blank key is refused instead of being taken for "no key": its sender means to be safe against repeats.
Valid validate_key(std::string_view key, const RequestLimits& limits) {
  if (is_port_key(key)) return {};
  if (key.find_first_not_of(' ') == std::string_view::npos) {
    return invalid("the idempotency key is blank: omit it, or use a key that is unique to the request");
  }
  return validate_text("the idempotency key", key, limits.key_bytes_max);
}

// The numbers of each kind at their longest, with tags and lengths.
constexpr std::size_t kShortBytes = 32;
constexpr std::size_t kLongBytes = 64;

/// The quota is checked against applied writes, so pending ones must count the zeros that they may fill in.
std::size_t gap_of(const StoreOperation& operation) {
  const auto* append = store::request_as<store::AppendKeyRequest>(operation);
  return append == nullptr ? 0 : std::min<std::size_t>(append->offset.value_or(0), store::kValueBytesMax);
}

std::size_t size_of(const SequenceCreate& create) { return kLongBytes + create.name.size(); }
std::size_t size_of(const SequenceAlter& alter) { return kLongBytes + alter.name.size(); }
std::size_t size_of(const StoreOperation& operation) {
  // Two tags and lengths. With more, a Redis DEL would take fewer names than it always has.
  constexpr std::size_t kWrapperBytes = 12;
  return kWrapperBytes + encoded_size(*operation.step);
}
std::size_t size_of(const StoreCondition& condition) {
  return kShortBytes + encoded_size(*condition.compare);
}
template <class Short>
std::size_t size_of(const Short& it) {
  return kShortBytes + it.name.size();
}

std::size_t gaps_of(const Transaction& transaction) {
  std::size_t bytes = 0;
  for (const Branch branch : kBranches)
    for (const Step& step : steps_of(transaction, branch))
      if (const auto* operation = std::get_if<StoreOperation>(&step)) bytes += gap_of(*operation);
  return bytes;
}

std::size_t size_of(const Transaction& transaction) {
  const auto of_one = [](const auto& it) { return size_of(it); };
  std::size_t bytes = kShortBytes;
  for (const Condition& condition : transaction.conditions) bytes += std::visit(of_one, condition);
  for (const Branch branch : kBranches)
    for (const Step& step : steps_of(transaction, branch)) bytes += std::visit(of_one, step);
  return bytes;
}

// The same of what a step is answered: numbers, or a whole sequence beside its name.
constexpr std::size_t kNumbersAnswerBytes = 80;
constexpr std::size_t kSequenceAnswerBytes = 112;

std::size_t answer_size_of(const SequenceReserve&) { return kNumbersAnswerBytes; }
std::size_t answer_size_of(const SequenceDelete&) { return kNumbersAnswerBytes; }
/// Values are counted when they are read.
std::size_t answer_size_of(const StoreOperation&) { return 0; }
template <class Shown>
std::size_t answer_size_of(const Shown& it) {
  return kSequenceAnswerBytes + it.name.size();
}

Valid validate_size(std::string_view what, std::size_t bytes, std::uint64_t bytes_max) {
  if (bytes <= bytes_max) return {};
  return invalid(std::string(what) + " takes " + std::to_string(bytes) + " bytes, at most " +
                 std::to_string(bytes_max) + " are allowed: split the transaction");
}

Valid validate_branch(const Transaction& transaction, Branch branch, const RequestLimits& limits) {
  const std::span<const Step> steps = steps_of(transaction, branch);
  std::size_t answer_bytes = kShortBytes;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    auto valid = std::visit([&](const auto& it) { return validate_operation(it, limits); }, steps[i]);
    if (!valid)
      return invalid((branch == Branch::Else ? "else step " : "step ") + std::to_string(i + 1) + ": " +
                     valid.error().detail);
    answer_bytes += std::visit([](const auto& it) { return answer_size_of(it); }, steps[i]);
  }
  return validate_size("the transaction's response", answer_bytes, limits.transaction_answer_bytes_max);
}

Valid validate_operation(const Transaction& transaction, const RequestLimits& limits) {
  if (transaction.steps.empty() && steps_of(transaction, Branch::Else).empty())
    return invalid("the transaction is empty: add at least one step");
  if (auto valid = validate_size("the transaction", size_of(transaction), limits.transaction_bytes_max);
      !valid)
    return valid;
  for (const Condition& condition : transaction.conditions) {
    auto valid = validate_condition(condition, limits);
    if (!valid) return valid;
  }
  if (auto valid = validate_store_steps(transaction); !valid) return valid;
  auto valid = validate_branch(transaction, Branch::Then, limits);
  return valid ? validate_branch(transaction, Branch::Else, limits) : valid;
}

/// Logs hold transactions from before their answers had a limit, and those must still be applied.
constexpr RequestLimits kLogLimits{.transaction_answer_bytes_max = UINT64_MAX};

}  // namespace

Valid validate(const Request& request, const RequestLimits& limits) {
  if (const auto* operation = std::get_if<StoreOperation>(&request.operation))
    if (auto valid = validate_alone(*operation, true); !valid) return valid;
  if (request.key) {
    if (auto valid = validate_key(*request.key, limits); !valid) return valid;
  }
  if (request.guard) {
    if (auto valid = validate_name(request.guard->lock, limits); !valid)
      return invalid("invalid guard lock: " + valid.error().detail);
    if (std::holds_alternative<LockRenew>(request.operation) ||
        std::holds_alternative<LockRelease>(request.operation))
      return invalid("acquire is the only lock operation that takes a guard: omit the guard");
  }
  const auto* acquire = std::get_if<LockAcquire>(&request.operation);
  if (request.guard && acquire != nullptr && acquire->in_memory)
    return invalid("an in-memory lock cannot have a session: omit the guard");
  const bool lasts_with_session = request.guard && acquire != nullptr && acquire->lease == Duration{};
  if (acquire != nullptr && !lasts_with_session) {
    if (auto valid = validate_lease(acquire->lease, limits); !valid) return valid;
  }
  return std::visit([&](const auto& it) { return validate_operation(it, limits); }, request.operation);
}

Valid validate(const Query& query, const RequestLimits& limits) {
  if (const auto* operation = std::get_if<StoreOperation>(&query))
    if (auto valid = validate_alone(*operation, false); !valid) return valid;
  return std::visit([&](const auto& it) { return validate_operation(it, limits); }, query);
}

Valid validate(const Request& request) { return validate(request, kLogLimits); }
Valid validate(const Query& query) { return validate(query, kLogLimits); }

std::size_t size_without_gaps(const Transaction& transaction) { return size_of(transaction); }

/// Gaps never make it too large for an entry.
std::size_t encoded_size(const Transaction& transaction) {
  const std::size_t bytes = size_of(transaction);
  return std::max(bytes, std::min<std::size_t>(bytes + gaps_of(transaction), kTransactionBytesMax));
}

std::uint32_t size_bytes(const Request& request) {
  std::size_t more_bytes = request.key ? request.key->size() : 0;
  if (request.guard) more_bytes += kShortBytes + request.guard->lock.size();
  if (const auto* acquire = std::get_if<LockAcquire>(&request.operation)) more_bytes += acquire->owner.size();
  const auto* renew = std::get_if<LockRenew>(&request.operation);
  if (renew != nullptr && renew->owner) more_bytes += renew->owner->size();
  if (const auto* store = std::get_if<StoreOperation>(&request.operation))
    more_bytes += encoded_size(*store->step) + gap_of(*store);
  if (const auto* commit = std::get_if<CommitOperation>(&request.operation))
    more_bytes += encoded_size(*commit->request);
  const auto* transaction = std::get_if<Transaction>(&request.operation);
  const std::size_t bytes = transaction != nullptr ? encoded_size(*transaction)
                                                   : kLongBytes + sequence_name(request.operation).size();
  return static_cast<std::uint32_t>(bytes + more_bytes);
}

}  // namespace pawl::machine
