#include "sim/programs/requests/stream_delay.h"

#include <algorithm>

namespace pawl::sim::external {

void StreamDelay::add_frame(std::uint64_t offset, std::string_view bytes, Transcript::StreamFrame frame) {
  if (frame.replacement.empty()) frame.replacement = bytes;
  frames_.push_back({offset, offset + bytes.size(), std::move(frame)});
}

void StreamDelay::forget_before(std::uint64_t offset) {
  while (!replaces_from_ && !frames_.empty() && frames_.front().begin < offset) frames_.pop_front();
}

std::optional<std::uint64_t> StreamDelay::hold(const Exchange& exchange) {
  const auto first =
      std::ranges::find_if(frames_, [&](const Frame& it) { return it.told.exchange.get() == &exchange; });
  if (first == frames_.end()) return std::nullopt;
  replaces_from_ = replaces_from_.value_or(frames_.front().begin);
  held_.try_emplace(first->told.stream);
  return first->told.stream;
}

void StreamDelay::release(std::uint64_t stream) {
  if (const auto held = held_.extract(stream)) output_ += held.mapped();
}

void StreamDelay::add(std::uint64_t offset, std::string_view bytes) {
  if (offset < replaces_from_) output_ += bytes.substr(0, *replaces_from_ - offset);
  for (; !frames_.empty() && frames_.front().end <= offset + bytes.size(); frames_.pop_front()) {
    const Transcript::StreamFrame& frame = frames_.front().told;
    const auto held = held_.find(frame.stream);
    (held == held_.end() ? output_ : held->second) += frame.replacement;
  }
}

}  // namespace pawl::sim::external
