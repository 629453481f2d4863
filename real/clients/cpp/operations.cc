#include "real/clients/cpp/operations.h"

#include <cstdlib>

namespace pawl {
namespace {

template <class Reply, class Field>
ClientResult<Field> field_of(ClientResult<Reply> result, Field Reply::* field) {
  if (!result) return std::unexpected(std::move(result).error());
  return std::move((*result).*field);
}

}  // namespace

ClientResult<std::optional<store::KeyValue>> ClientOperations::get(std::string key,
                                                                   const CallOptions& options) const {
  return field_of(call(store::GetKeyRequest{.key = std::move(key)}, options), &store::GetKeyReply::entry);
}

ClientResult<store::WriteReply> ClientOperations::set(std::string key, std::string_view value,
                                                      const CallOptions& options) const {
  return call(store::SetKeyRequest{.key = std::move(key), .value = Bytes(value)}, options);
}

ClientResult<store::WriteReply> ClientOperations::erase(std::string key, const CallOptions& options) const {
  return call(store::DeleteKeyRequest{.key = std::move(key)}, options);
}

ClientResult<std::int64_t> ClientOperations::increment(std::string key, std::int64_t delta,
                                                       const CallOptions& options) const {
  const auto reply =
      call(store::IncrementKeyRequest{.key = std::move(key), .delta = std::to_string(delta)}, options);
  if (!reply) return std::unexpected(reply.error());
  return std::strtoll(reply->number.c_str(), nullptr, 10);
}

ClientResult<machine::Created> ClientOperations::create_sequence(std::string name,
                                                                 machine::SequenceParameters parameters,
                                                                 const CallOptions& options) const {
  return run<machine::Created>(machine::SequenceCreate{std::move(name), parameters}, options);
}

ClientResult<std::int64_t> ClientOperations::next(std::string name, const CallOptions& options) const {
  return field_of(reserve(std::move(name), 1, options), &machine::Reserved::first);
}

ClientResult<machine::Reserved> ClientOperations::reserve(std::string name, std::int64_t count,
                                                          const CallOptions& options) const {
  return run<machine::Reserved>(machine::SequenceReserve{std::move(name), count}, options);
}

ClientResult<machine::Sequence> ClientOperations::get_sequence(std::string name,
                                                               const CallOptions& options) const {
  return field_of(run<machine::Found>(machine::SequenceGet{std::move(name)}, options),
                  &machine::Found::sequence);
}

ClientResult<machine::Sequence> ClientOperations::alter_sequence(machine::SequenceAlter change,
                                                                 const CallOptions& options) const {
  return field_of(run<machine::Found>(std::move(change), options), &machine::Found::sequence);
}

ClientResult<machine::Deleted> ClientOperations::delete_sequence(std::string name,
                                                                 const CallOptions& options) const {
  return run<machine::Deleted>(machine::SequenceDelete{std::move(name)}, options);
}

ClientResult<std::vector<machine::StepAnswer>> ClientOperations::batch(std::vector<machine::Step> steps,
                                                                       const CallOptions& options) const {
  if (steps.empty()) return {};
  return field_of(run<machine::Transacted>(machine::Transaction{{}, std::move(steps)}, options),
                  &machine::Transacted::answers);
}

}  // namespace pawl
