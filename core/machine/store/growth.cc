#include "core/machine/store/growth.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/machine/store/cold_value.h"
#include "core/machine/store/decimal.h"
#include "core/machine/streams/streams.h"

namespace pawl::store {
namespace {

/// The longest number that an increment writes.
constexpr std::uint64_t kNumberBytesMax = 40;

template <class T, class... Kinds>
constexpr bool kIsAnyOf = (std::is_same_v<T, Kinds> || ...);

/// An import can be abandoned or finished with a full quota.
std::uint64_t brought_by(const KeyTable& keys, const ImportRequest& step) {
  const Space& space = keys.space(step.space);
  std::uint64_t bytes = keys.has_space(step.space) && !space.head().is_deleted ? 0 : step.space.size();
  for (const ImportedKey& key : step.keys) bytes += key.version == 0 ? 0 : key.key.size() + key.value.size();
  return bytes;
}

}  // namespace

std::optional<Growth::Size> Growth::either(const std::optional<Size>& a, const std::optional<Size>& b) {
  if (!a && !b) return std::nullopt;
  const Size first = a.value_or(Size{});
  const Size second = b.value_or(Size{});
  return Size{std::max(first.value_bytes, second.value_bytes), first.has_ttl || second.has_ttl,
              first.has_session || second.has_session,
              first.stored == second.stored ? first.stored : nullptr};
}

std::optional<Growth::Size> Growth::size_of(const KeyName& name) const {
  if (const auto found = written_.find(name); found != written_.end()) return found->second.size;
  const Version* version = keys_.find(name.space, name.key);
  if (version == nullptr) return std::nullopt;
  return Size{version->size(), version->expires().ns != 0, version->session() != nullptr, version};
}

void Growth::write(KeyName name, std::optional<Size> after, bool is_certain, std::uint64_t brought) {
  const auto memory_of = [&](const std::optional<Size>& it) {
    return it ? key_memory(name.key.size(), it->value_bytes, it->has_ttl || it->has_session) : 0;
  };
  const std::optional<Size> size = size_of(name);
  const auto earlier = written_.find(name);
  const std::uint64_t before = earlier != written_.end() ? earlier->second.memory : memory_of(size);
  // There the replaced version stays, and counts. A deletion is what makes a compaction possible.
  const bool keeps_history = keys_.space(name.space).head().manual;
  if (keeps_history && after) return grow(brought);
  if (keeps_history) return;
  const std::uint64_t memory = is_certain ? memory_of(after) : std::max(before, memory_of(after));
  change_ += static_cast<std::int64_t>(memory) - static_cast<std::int64_t>(before);
  if (is_certain || memory > before) brought_ += brought;
  written_.insert_or_assign(std::move(name), Written{is_certain ? after : either(size, after), memory});
}

/// For what no deletion in the same request is set against.
void Growth::grow(std::uint64_t brought) {
  constexpr std::int64_t kUnbounded = std::int64_t{1} << 40U;
  if (brought != 0) change_ = kUnbounded;
  brought_ += brought;
}

void Growth::add(const SetKeyRequest& set) {
  const std::uint64_t brought = set.key.size() + set.value.size();
  if (set.sequential || set.append_number) return grow(brought);
  KeyName name{set.space, set.key};
  const std::optional<Size> before = size_of(name);
  Size after{set.value.size(), set.ttl_ms != 0 || set.expire_at_ms != 0, set.session.has_value()};
  if (before && set.keep_value) after.value_bytes = before->value_bytes;
  if (before && set.keep_ttl) {
    after.has_ttl = before->has_ttl;
    after.has_session = before->has_session;
  }
  write(std::move(name), after, !set.if_absent && !set.if_revision && !set.if_value, brought);
}

void Growth::add(const DeleteKeyRequest& request) {
  write({request.space, request.key}, std::nullopt, !request.if_revision && !request.if_value, 0);
}

void Growth::add(const ExtendKeyRequest& extend) {
  KeyName name{extend.space, extend.key};
  if (std::optional<Size> after = size_of(name)) {
    after->has_ttl = !extend.persist;
    return write(std::move(name), after, false, extend.key.size());
  }
  const bool is_sequence =
      extend.space.empty() && sequences_.find(extend.key) != machine::SequenceTable::Place::None;
  if (is_sequence && !extend.persist && keys_.find(kSequenceExpiries, extend.key) == nullptr)
    grow(extend.key.size());
}

void Growth::add(const IncrementKeyRequest& increment) {
  KeyName name{increment.space, increment.key};
  Size after = size_of(name).value_or(Size{});
  const Version* stored = std::exchange(after.stored, nullptr);
  const auto sum = stored != nullptr && stored->size() <= kSmallValueBytesMax
                       ? add_decimals(stored->view(), increment.delta)
                       : std::nullopt;
  after.value_bytes = sum ? sum->size() : kNumberBytesMax;
  write(std::move(name), after, true, increment.key.size() + increment.delta.size());
}

void Growth::add(const AppendKeyRequest& append) {
  KeyName name{append.space, append.key};
  Size after = size_of(name).value_or(Size{});
  const std::uint64_t before = after.value_bytes;
  after.value_bytes = std::max(before, append.offset.value_or(before) + append.value.size());
  after.stored = nullptr;
  write(std::move(name), after, true, append.key.size() + after.value_bytes - before);
}

void Growth::add(const machine::SequenceReserve& reserve) {
  if (reserve.on_missing == machine::OnMissing::CreateOrAddToKey && size_of({"", reserve.name}))
    add(IncrementKeyRequest{.key = reserve.name, .delta = std::to_string(reserve.count)});
}

void Growth::add(const machine::StoreOperation& operation) {
  const auto add_request = [&]<class Request>(const Request& it) {
    if constexpr (kIsAnyOf<Request, SetKeyRequest, DeleteKeyRequest, ExtendKeyRequest, IncrementKeyRequest,
                           AppendKeyRequest>)
      this->add(it);
    else if constexpr (std::is_same_v<Request, CommitOffsetRequest>)
      grow(replaces_offset(keys_, it) ? 0 : encoded_size(it));
    else if constexpr (std::is_same_v<Request, CompactRequest>)
      grow(keys_.has_space(it.space) && !keys_.space(it.space).head().is_deleted ? 0 : it.space.size());
    else if constexpr (std::is_same_v<Request, ImportRequest>)
      grow(brought_by(keys_, it));
    else if constexpr (Request::kWrites &&
                       !kIsAnyOf<Request, DeleteRangeRequest, Receipt, DeleteStreamRequest, TrimStreamRequest,
                                 DeleteSpaceRequest, DeleteCounterRequest>)
      grow(encoded_size(it));
  };
  std::visit(add_request, operation.step->value);
}

}  // namespace pawl::store
