#include "core/machine/streams/requests.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "core/base/groups.h"
#include "core/base/overloaded.h"
#include "core/machine/slot.h"
#include "core/machine/store/operations.h"
#include "core/machine/streams/batch.h"

namespace pawl::store {
namespace {

constexpr std::uint32_t kPartitionBits = 8;
constexpr std::uint32_t kPartitionsMax = 1U << kPartitionBits;

/// For each partition, six digits whose slot begins with the partition's bits in reverse. A slot is a CRC,
/// which is linear, so after any stream name the first 2^k suffixes fall into different 2^k-ths of the slots.
/// They are stored.
std::array<std::string, kPartitionsMax> find_partition_suffixes() {
  std::array<std::string, kPartitionsMax> suffixes;
  for (std::uint32_t number = 100'000, found = 0; found < kPartitionsMax; ++number) {
    std::string digits = std::to_string(number);
    const std::uint32_t high_bits = machine::slot_of_root(digits) / (kSlots / kPartitionsMax);
    std::uint32_t partition = 0;
    for (std::uint32_t bit = 0; bit < kPartitionBits; ++bit)
      partition = partition << 1U | (high_bits >> bit & 1U);
    if (!suffixes[partition].empty()) continue;
    suffixes[partition] = std::move(digits);
    ++found;
  }
  return suffixes;
}

machine::Valid validate_stream_name(std::string_view what, std::string_view name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./-";
  if (!name.empty() && name.size() <= 128 && name.find_first_not_of(kAllowed) == std::string_view::npos)
    return {};
  return machine::invalid(std::string(what) + " must have 1 to 128 letters, digits and _ . / -");
}

machine::Valid validate_batch(const AppendStreamRequest& append) {
  if (!append.key.empty() || !append.values.empty())
    return machine::invalid("give values or a batch, not both");
  if (record_count(append.batch.view()) == 0) return machine::invalid("an append needs at least one value");
  if (append.if_offset && !append.partition && record_key(append.batch.view()).empty())
    return machine::invalid("if_offset requires a partition or a key");
  return machine::validate_length("the key", record_key(append.batch.view()), kKeySizeMax);
}

/// Only one group has each partition; the others report it as empty.
void merge_partitions(DescribeStreamReply& total, const DescribeStreamReply& part) {
  for (std::size_t at = 0; at < std::min(total.partitions.size(), part.partitions.size()); ++at)
    if (part.partitions[at].end_offset != 0) total.partitions[at] = part.partitions[at];
}

}  // namespace

bool is_stream_step(const Step& step) {
  return std::visit([]<class T>(const T&) { return StreamRequest<T>; }, step.value);
}

std::string partition_prefix(std::string_view stream) { return std::string("{").append(stream).append("#"); }

std::string partition_name(std::string_view stream, std::uint32_t partition) {
  static const auto kSuffixes = find_partition_suffixes();
  // A request is routed before it is validated.
  return partition_prefix(stream).append(kSuffixes[partition % kPartitionsMax]).append("}");
}

machine::StoreOperation stream_operation(Step step) {
  if (auto* append = std::get_if<AppendStreamRequest>(&step.value)) pack(*append);
  const auto route =
      Overloaded{[](const ListStreamsRequest&) { return std::string(kStreamSpace); },
                 [](const DescribeStreamRequest& it) {
                   return it.partition ? partition_name(it.stream, *it.partition) : "";
                 },
                 [](const auto& it) {
                   if constexpr (requires { it.partition; })
                     return partition_name(it.stream, std::optional<std::uint32_t>(it.partition).value_or(0));
                   return std::string();
                 }};
  std::string name = std::visit(route, step.value);
  return {std::move(name), std::make_shared<const Step>(std::move(step))};
}

machine::Valid validate_stream_step(const Step& step) {
  const auto check = [](const auto& request) {
    machine::Valid valid;
    if constexpr (requires { request.stream; }) valid = validate_stream_name("a stream name", request.stream);
    if constexpr (requires { request.consumer; })
      if (valid && !request.consumer.empty())
        valid = validate_stream_name("a consumer name", request.consumer);
    if constexpr (requires { request.batch; })
      if (valid) valid = validate_batch(request);
    return valid;
  };
  return std::visit(check, step.value);
}

void merge_stream_results(StepResult& total, const StepResult& part) {
  if (auto* creation = std::get_if<CreateStreamReply>(&total.value))
    creation->created |= std::get<CreateStreamReply>(part.value).created;
  else if (auto* deletion = std::get_if<DeleteStreamReply>(&total.value))
    deletion->deleted |= std::get<DeleteStreamReply>(part.value).deleted;
  else
    merge_partitions(std::get<DescribeStreamReply>(total.value), std::get<DescribeStreamReply>(part.value));
}

bool is_end_of_stream(const machine::Outcome& outcome) {
  const auto* page = outcome ? reply_as<ReadStreamReply>(*outcome) : nullptr;
  return page != nullptr && page->batches.empty() && page->records.empty();
}

}  // namespace pawl::store
