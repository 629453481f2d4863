#include "real/edges/resp/transfer_window.h"

#include <utility>

#include "core/machine/store/operations.h"
#include "real/edges/resp/responder.h"

namespace pawl::real::resp {
namespace {

/// A connection that moves little never waits for the others.
constexpr std::size_t kAlwaysAdmittedBytes = 4096;

template <class Request>
bool returns_value(const Request& request) {
  if constexpr (requires { request.return_previous; }) return request.return_previous;
  if constexpr (requires { request.omit_value; }) return !request.omit_value;
  return false;
}

}  // namespace

bool TransferWindow::admits(Responder& responder, std::size_t bytes) {
  const std::size_t own = responder.reserved_bytes();
  if (own + bytes <= kAlwaysAdmittedBytes) return true;
  // Pipelines leave a part of the window to connections with nothing pending, which are served in order.
  if (own > 0) return own < kEachMax && reserved_ < kAllMax - kEachMax;
  if (reserved_ < kAllMax) return true;
  waiting_.push_back(responder.shared_from_this());
  return false;
}

void TransferWindow::release(std::size_t bytes) {
  reserved_ -= bytes;
  if (reserved_ >= kAllMax || waiting_.empty()) return;
  for (const auto& responder : std::exchange(waiting_, {})) responder->touch();
}

std::size_t SizeEstimator::of_response(const node::Ask& ask, std::size_t growth) const {
  const auto of_step = [&](const auto& step) -> std::size_t {
    const auto* operation = std::get_if<machine::StoreOperation>(&step);
    const bool has_value =
        operation != nullptr &&
        std::visit([](const auto& it) { return returns_value(it); }, operation->step->value);
    if (!has_value) return 0;
    const store::Selection selection = store::selection_of(*operation->step);
    return of_value(selection.space, selection.key, growth);
  };
  if (const auto* query = std::get_if<machine::Query>(&ask)) return of_step(*query);
  const machine::Operation& operation = std::get<machine::Request>(ask).operation;
  const auto* transaction = std::get_if<machine::Transaction>(&operation);
  if (transaction == nullptr) return of_step(operation);
  std::size_t bytes = 0;
  for (const machine::Step& step : transaction->steps) bytes += of_step(step);
  return std::min(bytes, store::kResponseBytesMax);
}

void SizeEstimator::observe(const machine::Answer& answer) {
  const auto observe_step = [&](const auto& step) {
    const auto* result = std::get_if<machine::StoreResult>(&step);
    const auto* read = result != nullptr ? store::reply_as<store::GetKeyReply>(*result) : nullptr;
    if (read != nullptr)
      recent_ = std::max<std::size_t>(read->entry ? read->entry->size : 0, recent_ * 31 / 32);
  };
  observe_step(answer);
  if (const auto* done = std::get_if<machine::Transacted>(&answer))
    std::ranges::for_each(done->answers, observe_step);
}

}  // namespace pawl::real::resp
