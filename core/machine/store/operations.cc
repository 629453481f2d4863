#include "core/machine/store/operations.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/marks.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/roots.h"
#include "core/machine/store/catalog.h"
#include "core/machine/store/values_query.h"

namespace pawl::store {
namespace {

void merge_entries(std::vector<KeyValue>& total, const std::vector<KeyValue>& part) {
  std::vector<KeyValue> both;
  both.reserve(total.size() + part.size());
  std::merge(std::move_iterator(total.begin()), std::move_iterator(total.end()), part.begin(), part.end(),
             std::back_inserter(both), [](const KeyValue& a, const KeyValue& b) { return a.key < b.key; });
  total = std::move(both);
}

void merge_pages(const ScanKeysRequest& scan, ScanKeysReply& total, const ScanKeysReply& part) {
  merge_entries(total.entries, part.entries);
  total.count += part.count;
  total.has_ttls = total.has_ttls && part.has_ttls;
  total.revision = std::max(total.revision, part.revision);
  if (!part.next.empty() && (total.next.empty() || part.next < total.next)) total.next = part.next;
  std::size_t kept = 0;
  for (std::size_t bytes = 0; kept < total.entries.size(); ++kept) {
    const KeyValue& entry = total.entries[kept];
    // Some group has keys before this one that it did not return.
    if (!total.next.empty() && entry.key >= total.next) break;
    bytes += encoded_size(entry);
    if (is_page_full(scan, kept, bytes)) {
      total.next = entry.key;
      break;
    }
  }
  total.entries.resize(kept);
}

/// The groups of a node share its history, and each group's limit is what the others leave. So the parts are
/// sure to fit only if their sum is within every limit.
void merge_deletions(DeleteRangeReply& total, const DeleteRangeReply& part) {
  merge_entries(total.previous, part.previous);
  total.deleted += part.deleted;
  total.revision = std::max(total.revision, part.revision);
  total.timestamp = std::max(total.timestamp, part.timestamp);
  if (part.history_bytes == 0) return;
  total.history_limit =
      total.history_bytes == 0 ? part.history_limit : std::min(total.history_limit, part.history_limit);
  total.history_bytes += part.history_bytes;
  total.exceeds_history = total.history_bytes > total.history_limit;
}

void merge_spaces(SpaceReply& total, const SpaceReply& part) {
  for (const auto field : {&SpaceReply::revision, &SpaceReply::timestamp, &SpaceReply::first_revision})
    total.*field = std::max(total.*field, part.*field);
  for (const auto field : {&SpaceReply::keys, &SpaceReply::bytes, &SpaceReply::history_bytes})
    total.*field += part.*field;
}

}  // namespace

const tunable::Limit kPageBytes({"limit.page-bytes", kPageBytesMax, 100, 1500});
const tunable::Limit kResponseBytes({"limit.response-bytes", kResponseBytesMax, 400, 3000});
const tunable::Limit kPageKeys({"limit.default-page-keys", kDefaultPageKeys, 1, 6});

bool is_page_full(const ScanKeysRequest& scan, std::size_t entries, std::size_t bytes) {
  if (scan.limit == 0 ? kPageKeys.is_reached_by(entries) : entries == scan.limit) return true;
  return entries > 0 && kPageBytes.is_exceeded_by(bytes);
}

KeyRange range_of(std::string_view prefix, std::string_view start, std::string_view end) {
  KeyRange range{std::string(std::max(prefix, start)), std::string(prefix)};
  while (!range.end.empty() && range.end.back() == '\xff') range.end.pop_back();
  if (!range.end.empty()) range.end.back() = static_cast<char>(range.end.back() + 1);
  if (!end.empty() && (range.end.empty() || end < range.end)) range.end = end;
  return range;
}

Selection selection_of(const Step& step) {
  return std::visit([](const auto& request) { return selection_of(request); }, step.value);
}

bool is_ranged(const machine::StoreOperation& operation) {
  return operation.name.starts_with('{') && is_ranged(selection_of(*operation.step).space);
}

void assign_routing_name(const Selection& selection, std::string& name) {
  name.clear();
  if (selection.space == kCatalogSpace) return;
  if (!selection.space.empty())
    name.append("{").append(selection.space).append("}");
  else if (!selection.key.empty())
    name = selection.key;
  else if (machine::common_root(
               machine::Query(machine::SequenceList{.prefix = std::string(selection.prefix)})))
    name = selection.prefix;
}

std::string routing_name(const Selection& selection) {
  std::string name;
  assign_routing_name(selection, name);
  return name;
}

machine::StoreOperation operation(Step step) {
  if (is_stream_step(step)) return stream_operation(std::move(step));
  std::string name = routing_name(selection_of(step));
  const auto* set = std::get_if<SetKeyRequest>(&step.value);
  // Without a slash or a tag, the number is part of the partition key.
  if (set != nullptr && (set->append_number || (set->sequential && !set->number_only)) &&
      machine::is_root(name))
    name.clear();
  return {std::move(name), std::make_shared<const Step>(std::move(step))};
}

machine::StoreCondition condition(KeyCompare compare) {
  std::string name = routing_name(selection_of(compare));
  return {std::move(name), std::make_shared<const KeyCompare>(std::move(compare))};
}

machine::StoreResult result(StepResult value) {
  return {std::make_shared<const StepResult>(std::move(value))};
}

bool writes(const machine::StoreOperation& operation) {
  return std::visit([]<class T>(const T&) { return T::kWrites; }, operation.step->value);
}

bool is_reply_to(const machine::StoreOperation& operation, const machine::StoreResult& result) {
  const auto* query = request_as<ValuesQuery>(operation);
  if (const auto* reply = reply_as<ValuesQueryReply>(result); query != nullptr && reply != nullptr) {
    std::size_t count = 0;
    for_each_key(*query, [&](std::string_view) { ++count; });
    return reply->values.size() == count && reply->found.size() == count;
  }
  return std::visit([&]<class T>(const T&) { return reply_as<typename T::Reply>(result) != nullptr; },
                    operation.step->value);
}

const Receipt* receipt_of(const machine::Operation& operation) {
  const auto* transaction = std::get_if<machine::Transaction>(&operation);
  if (transaction == nullptr || transaction->steps.empty()) return nullptr;
  return request_as<Receipt>(transaction->steps.front());
}

bool starts_revision(const machine::Step& step) {
  const auto* receipt = request_as<Receipt>(step);
  return receipt != nullptr && receipt->next_revision;
}

bool has_several_revisions(const machine::Transaction& transaction) {
  return std::ranges::any_of(transaction.steps, starts_revision);
}

std::uint64_t read_timestamp(const machine::StoreOperation& operation) {
  const auto timestamp = [](const auto& request) -> std::uint64_t {
    if constexpr (requires { request.as_of + request.revision; })
      if (request.as_of == 0 && spans_groups(request.space)) return request.revision;
    if constexpr (requires { request.as_of; }) return request.as_of;
    return 0;
  };
  return std::visit(timestamp, operation.step->value);
}

std::string numbered_key(const SetKeyRequest& set, std::int64_t number) {
  std::string digits = std::to_string(number);
  if (digits.size() < set.digits) digits.insert(number < 0 ? 1 : 0, set.digits - digits.size(), '0');
  return set.key + digits;
}

void merge(const machine::StoreOperation& operation, StepResult& total, const StepResult& part) {
  if (is_stream_step(*operation.step)) return merge_stream_results(total, part);
  if (const auto* scan = request_as<ScanKeysRequest>(operation))
    merge_pages(*scan, std::get<ScanKeysReply>(total.value), std::get<ScanKeysReply>(part.value));
  else if (auto* deletions = std::get_if<DeleteRangeReply>(&total.value))
    merge_deletions(*deletions, std::get<DeleteRangeReply>(part.value));
  else
    merge_spaces(std::get<SpaceReply>(total.value), std::get<SpaceReply>(part.value));
}

}  // namespace pawl::store

namespace pawl::machine {

bool is_page(const StoreOperation& operation) {
  return store::request_as<store::ScanKeysRequest>(operation) != nullptr;
}

bool is_long_poll(const StoreOperation& operation) {
  if (const auto* read = store::request_as<store::ReadStreamRequest>(operation)) return read->wait_ms != 0;
  const auto* poll = store::request_as<store::ReadEventsRequest>(operation);
  return poll != nullptr && poll->wait && poll->revision != 0;
}

}  // namespace pawl::machine
