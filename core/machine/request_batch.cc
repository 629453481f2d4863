#include "core/machine/request_batch.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/operations.h"

namespace pawl::machine {
namespace {

std::optional<PlainSet> as_plain_set(const Request& request) {
  const auto* set = store::request_as<store::SetKeyRequest>(request.operation);
  if (set == nullptr || request.guard) return std::nullopt;
  // Names every field, so that a new one cannot be dropped unnoticed.
  const auto& [space, key, value, if_absent, if_present, if_revision, if_value, ttl_ms, expire_at_ms,
               keep_ttl, session, return_previous, keep_value, append_number, digits, ephemeral, sequential,
               min_number, number_only] = *set;
  if (if_absent || if_present || if_revision || if_value || expire_at_ms != 0 || keep_ttl || session ||
      return_previous || keep_value || append_number || digits != 0 || ephemeral || sequential ||
      min_number != 0 || number_only)
    return std::nullopt;
  return PlainSet{space, key, value.view(), ttl_ms, request.key};
}

/// Reuses the memory of `request` and `step`, unless a copy of the request still shares the step.
void unpack_into(const PlainSet& from, Request& request, std::shared_ptr<store::Step>& step) {
  if (step.use_count() != 2) {
    PAWL_SOMETIMES("machine.unpacked-write-outlives-its-turn", step != nullptr);
    step = std::make_shared<store::Step>();
    step->value.emplace<store::SetKeyRequest>();
    request.operation.emplace<StoreOperation>().step = step;
  }
  auto& set = std::get<store::SetKeyRequest>(step->value);
  if (set.space != from.space) set.space = from.space;
  set.key = from.key;
  set.value = Bytes(from.value);
  set.ttl_ms = from.ttl_ms;
  request.key = from.idempotency_key;
  store::assign_routing_name({from.space, from.key}, std::get<StoreOperation>(request.operation).name);
}

/// Whether a write in the buffer differs from a valid one only where that cannot matter.
bool is_as_valid(const PlainSet& set, const PlainSet& valid) {
  return !set.idempotency_key && set.space == valid.space && set.ttl_ms == valid.ttl_ms && !set.key.empty() &&
         set.key.size() <= store::kKeySizeMax;
}

}  // namespace

Request request_of(const PlainSet& set) {
  auto step = std::make_shared<store::Step>();
  step->value.emplace<store::SetKeyRequest>(std::string(set.space), std::string(set.key), Bytes(set.value))
      .ttl_ms = set.ttl_ms;
  return {std::optional<std::string>(set.idempotency_key),
          StoreOperation{set.space.empty() ? std::string(set.key) : store::routing_name({set.space, set.key}),
                         std::move(step)}};
}

const Request& RequestBatch::Iterator::operator*() const {
  if (!batch_->is_set(at_, sets_before_)) return batch_->others_[at_ - sets_before_];
  unpack_into(batch_->view_of(batch_->sets_[sets_before_]), unpacked_, step_);
  return unpacked_;
}

RequestBatch::Iterator& RequestBatch::Iterator::operator++() {
  if (batch_->is_set(at_++, sets_before_)) ++sets_before_;
  return *this;
}

RequestBatch::RequestBatch(std::vector<Request> requests) : expected_(requests.size()) {
  for (Request& request : requests) push_back(std::move(request));
}

void RequestBatch::push_back(Request&& request) {
  if (const auto set = as_plain_set(request); set && try_push_back(*set)) return;
  if (others_.empty()) others_.reserve(expected_);
  others_.push_back(std::move(request));
}

Request& RequestBatch::emplace_back() {
  if (others_.empty()) others_.reserve(expected_);
  return others_.emplace_back();
}

bool RequestBatch::try_push_back(const PlainSet& set) {
  // A large value is shared with its version instead of being copied.
  if (set.value.size() > store::kSmallValueBytesMax) return false;
  const std::string_view idempotency_key = set.idempotency_key.value_or("");
  if (set.idempotency_key && idempotency_key.empty()) return false;
  const std::size_t bytes = set.space.size() + set.key.size() + set.value.size() + idempotency_key.size();
  if (bytes > UINT16_MAX || bytes_.size() > UINT32_MAX) return false;
  if (sets_.empty()) sets_.reserve(expected_);
  sets_.push_back({.ttl_ms = set.ttl_ms,
                   .position = static_cast<std::uint32_t>(size()),
                   .offset = static_cast<std::uint32_t>(bytes_.size()),
                   .space_size = static_cast<std::uint16_t>(set.space.size()),
                   .key_size = static_cast<std::uint16_t>(set.key.size()),
                   .value_size = static_cast<std::uint16_t>(set.value.size()),
                   .idempotency_key_size = static_cast<std::uint16_t>(idempotency_key.size())});
  bytes_.append(set.space).append(set.key).append(set.value).append(idempotency_key);
  return true;
}

void RequestBatch::shrink_to_fit() {
  sets_.shrink_to_fit();
  bytes_.shrink_to_fit();
  others_.shrink_to_fit();
}

std::size_t RequestBatch::sets_before(std::size_t position) const {
  return static_cast<std::size_t>(std::ranges::lower_bound(sets_, position, {}, &Packed::position) -
                                  sets_.begin());
}

PlainSet RequestBatch::view_of(const Packed& set) const {
  const char* next = bytes_.data() + set.offset;
  const auto take = [&](std::size_t size) {
    return std::string_view(std::exchange(next, next + size), size);
  };
  PlainSet view{take(set.space_size), take(set.key_size), take(set.value_size), set.ttl_ms};
  if (set.idempotency_key_size != 0) view.idempotency_key = take(set.idempotency_key_size);
  return view;
}

std::vector<Request> RequestBatch::unpack() const& { return RequestBatch(*this).unpack(); }

std::vector<Request> RequestBatch::unpack() && {
  if (sets_.empty()) return std::move(others_);
  std::vector<Request> requests(size());
  for (std::size_t at = 0, sets = 0; at < requests.size(); ++at)
    requests[at] = is_set(at, sets) ? request_of(view_of(sets_[sets++])) : std::move(others_[at - sets]);
  return requests;
}

std::expected<void, Error> RequestBatch::validate() const {
  for (const Request& request : others_)
    if (auto valid = machine::validate(request); !valid) return valid;
  Request request;
  std::shared_ptr<store::Step> step;
  std::optional<PlainSet> valid_set;
  for (const Packed& packed : sets_) {
    PlainSet set = view_of(packed);
    if (valid_set && is_as_valid(set, *valid_set)) continue;
    // Any small value is valid, so it need not be copied.
    set.value = {};
    unpack_into(set, request, step);
    if (auto valid = machine::validate(request); !valid) return valid;
    valid_set = set;
  }
  return {};
}

bool RequestBatch::operator==(const RequestBatch& other) const {
  return sets_.empty() && other.sets_.empty() ? others_ == other.others_ : std::ranges::equal(*this, other);
}

}  // namespace pawl::machine
