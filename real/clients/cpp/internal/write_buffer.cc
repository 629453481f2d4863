#include "real/clients/cpp/internal/write_buffer.h"

namespace pawl::client {
namespace {

constexpr std::size_t kHeldBytesMax = 1U << 20U;

bool is_plain_set(const store::SetKeyRequest* set) {
  return set != nullptr &&
         *set == store::SetKeyRequest{
                     .space = set->space, .key = set->key, .value = set->value, .ttl_ms = set->ttl_ms};
}

}  // namespace

std::optional<machine::Answer> WriteBuffer::hold(const machine::Step& step) {
  const auto* set = store::request_as<store::SetKeyRequest>(step);
  if (!is_plain_set(set) || !check_limits(*set).empty() || bytes_ + encoded_size(*set) > kHeldBytesMax)
    return std::nullopt;
  std::optional<bool>& exists = exists_.try_emplace({set->space, set->key}, false).first->second;
  if (!exists) return std::nullopt;
  steps_.push_back(step);
  bytes_ += encoded_size(*set);
  return store::result({store::WriteReply{.applied = true, .existed = std::exchange(*exists, true)}});
}

void WriteBuffer::sent(std::span<const machine::Step> steps, std::span<const machine::StepAnswer> answers) {
  steps_.clear();
  bytes_ = 0;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (const auto* operation = std::get_if<machine::StoreOperation>(&steps[i]))
      note(*operation, answers[i]);
    else
      exists_[{"", std::visit([](const auto& it) { return it.name; }, steps[i])}].reset();
  }
}

void WriteBuffer::note(const machine::StoreOperation& operation, const machine::StepAnswer& answer) {
  if (store::request_as<store::DeleteRangeRequest>(operation) != nullptr)
    for (auto& [name, exists] : exists_) exists.reset();
  const store::Selection selection = store::selection_of(*operation.step);
  if (selection.key.empty()) return;
  const auto* written = store::reply_as<store::WriteReply>(answer);
  const bool is_numbered = written != nullptr && !written->key.empty();
  std::optional<bool>& exists =
      exists_[{std::string(selection.space), is_numbered ? written->key : std::string(selection.key)}];
  const auto* get = store::request_as<store::GetKeyRequest>(operation);
  const auto* read = store::reply_as<store::GetKeyReply>(answer);
  exists.reset();
  if (is_plain_set(store::request_as<store::SetKeyRequest>(operation))) exists = true;
  if (get != nullptr && read != nullptr && *get == store::GetKeyRequest{.space = get->space, .key = get->key})
    exists = read->entry.has_value();
}

}  // namespace pawl::client
