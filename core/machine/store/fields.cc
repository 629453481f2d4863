#include "core/machine/store/fields.h"

#include "core/machine/commit/messages.h"
#include "core/machine/requests/request_table.h"
#include "core/machine/roots.h"
#include "core/machine/row.h"
#include "core/machine/store/messages.h"

namespace pawl::machine {
namespace {

/// Calls `visit` with the pointer to each generated message.
void for_each_message(auto& outcome, const auto& visit) {
  if (!outcome) return;
  if (auto* it = std::get_if<StoreResult>(&*outcome)) visit(it->result);
  if (auto* it = std::get_if<CommitResult>(&*outcome)) visit(it->reply);
  if (auto* done = std::get_if<Transacted>(&*outcome))
    for (auto& answer : done->answers)
      if (auto* it = std::get_if<StoreResult>(&answer)) visit(it->result);
}

}  // namespace

bool StoreOperation::operator==(const StoreOperation& other) const { return *step == *other.step; }
bool StoreCondition::operator==(const StoreCondition& other) const { return *compare == *other.compare; }
bool StoreResult::operator==(const StoreResult& other) const { return *result == *other.result; }
bool CommitOperation::operator==(const CommitOperation& other) const { return *request == *other.request; }
bool CommitResult::operator==(const CommitResult& other) const { return *reply == *other.reply; }

void add_to_hash(Hasher& hasher, const Guard& guard) { hasher.add(guard.lock).add(guard.token); }

void add_to_hash(Hasher& hasher, const Request& request) {
  hasher.add(fingerprint(request)).add(first_name(request));
  fields::hash(hasher, 1, request.key);
  fields::hash(hasher, 2, request.guard);
}

void add_to_hash(Hasher& hasher, const Query& query) {
  hasher.add(std::uint64_t{query.index()}).add(first_name(query));
}

void add_to_hash(Hasher& hasher, const Outcome& outcome) {
  hasher.add(digest_of(RememberedRequest{.key = {}, .answer = outcome}).low);
}

std::size_t encoded_size(const Guard& guard) { return 16 + guard.lock.size(); }
std::size_t encoded_size(const Request& request) { return size_bytes(request); }

std::size_t encoded_size(const Query& query) {
  const auto* operation = std::get_if<StoreOperation>(&query);
  return 64 + (operation != nullptr ? encoded_size(*operation->step) : 2 * kNameBytesMax);
}

/// bytes_of() counts 16 bytes for the numbers of a result, which can take eight times as many.
std::size_t encoded_size(const Outcome& outcome) { return 16 + 8 * RequestTable::bytes_of(outcome); }

void visit_payloads(const Outcome& outcome, const PayloadVisitor& visit) {
  for_each_message(outcome, [&](const auto& message) { visit_payloads(*message, visit); });
}

void replace_payloads(Outcome& outcome, const PayloadReplacer& visit) {
  for_each_message(outcome, [&]<class Message>(std::shared_ptr<const Message>& message) {
    auto copy = std::make_shared<Message>(*message);
    replace_payloads(*copy, visit);
    message = std::move(copy);
  });
}

}  // namespace pawl::machine

std::string pawl::fields::too_large(std::string_view field, std::uint64_t actual, std::uint64_t max,
                                    std::string_view unit) {
  return std::string(field) + " is too large: " + std::to_string(actual).append(unit) + ", the maximum is " +
         std::to_string(max);
}
