#include "core/machine/store/fields.h"

#include "core/machine/commit/messages.h"
#include "core/machine/requests/request_table.h"
#include "core/machine/roots.h"
#include "core/machine/row.h"
#include "core/machine/store/messages.h"

namespace pawl::machine {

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

}  // namespace pawl::machine

std::string pawl::fields::too_large(std::string_view field, std::uint64_t actual, std::uint64_t max,
                                    std::string_view unit) {
  return std::string(field) + " is too large: " + std::to_string(actual).append(unit) + ", the maximum is " +
         std::to_string(max);
}
