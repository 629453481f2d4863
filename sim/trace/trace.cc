#include "sim/trace/trace.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/base/strings.h"

namespace pawl::sim {

std::string host_name(std::span<const std::string_view> names, HostId host) {
  if (host == kNoHost || host.value > names.size()) return fmt::format("n{}", host.value);
  return std::string(names[host.value - 1]);
}

void Trace::started(SimTime at, HostId host, std::uint64_t life) {
  if (story_ != nullptr) story_->started(at, number_of(host));
  tell(at, host, [&] { return fmt::format("starts (boot {})", life); });
}

void Trace::died(SimTime at, HostId host, Story::WritesAtDeath writes) {
  hash_.add(writes.lost);
  if (story_ != nullptr) story_->died(at, number_of(host), writes);
  tell(at, host, [&] { return fmt::format("DIES; {} writes are lost", writes.lost); });
}

void Trace::lost_power(SimTime at, HostId host, Story::WritesAtDeath writes,
                       std::span<const std::string_view> losses) {
  constexpr std::size_t kListedMax = 1'000;
  hash_.add(writes.lost);
  if (story_ != nullptr) story_->died(at, number_of(host), writes);
  tell(at, host, [&] {
    return losses.empty() ? std::string("DIES; its files survive as they are")
                          : fmt::format("DIES; the power cut destroys {} unsynced {}", losses.size(),
                                        losses.size() == 1 ? "change" : "changes");
  });
  for (const std::string_view loss : losses.first(std::min(losses.size(), kListedMax)))
    tell(at, host, [&] { return single_line(loss); });
}

void Trace::became_durable(SimTime at, HostId host, std::uint64_t number) {
  if (story_ != nullptr) story_->became_durable(at, number_of(host), number);
  if (sink_) line(at, host, fmt::format("write {} is durable", number));
}

void Trace::arrived(SimTime at, HostId to, HostId from, std::uint64_t flight) {
  if (flight == kUntold) return;
  if (story_ != nullptr) story_->arrived(at, flight);
  if (sink_) line(at, to, "<- " + host_name(host_names_, from));
}

void Trace::lost(SimTime at, HostId from, HostId to, std::uint64_t flight) {
  if (flight == kUntold) return;
  if (story_ != nullptr) story_->lost(at, flight);
  if (sink_)
    line(at, from,
         to == kNoHost ? "LOST on its way to a client" : "LOST on its way to " + host_name(host_names_, to));
}

std::uint64_t Trace::say_asked(SimTime at, const Between& between, std::string text) {
  line(at, kNoHost,
       fmt::format("{}{} -> {}: {}", client_prefix_, between.client, host_name(host_names_, between.host),
                   text));
  if (story_ == nullptr) return 0;
  return story_->asked(at, between.call, number_of(between.host), std::move(text));
}

std::uint64_t Trace::say_answered(SimTime at, const Between& between, std::string text) {
  line(at, between.host, fmt::format("-> {}{}: {}", client_prefix_, between.client, text));
  if (story_ == nullptr) return 0;
  return story_->answered(at, number_of(between.host), between.call, std::move(text));
}

void Trace::fault_began(SimTime at, std::uint64_t fault, HostId host, std::string_view name, Duration lasts) {
  if (story_ != nullptr) story_->fault_began(at, fault, number_of(host), name);
  if (sink_) line(at, host, fmt::format("FAULT {} for {} ms", name, lasts.ns / 1'000'000));
}

void Trace::fault_explained(SimTime at, std::uint64_t fault, std::string detail,
                            std::vector<Story::Link> cuts) {
  line(at, kNoHost, "that fault: " + detail);
  if (story_ != nullptr) story_->fault_explained(fault, std::move(detail), std::move(cuts));
}

void Trace::fault_ended(SimTime at, std::uint64_t fault, HostId host, std::string_view name) {
  if (story_ != nullptr) story_->fault_ended(at, fault);
  if (sink_) line(at, host, fmt::format("fault {} ends", name));
}

void Trace::say(SimTime at, HostId host, std::string text) {
  line(at, host, text);
  if (story_ != nullptr) story_->happened(at, number_of(host), std::move(text));
}

void Trace::line(SimTime at, HostId host, const std::string& text) {
  if (!sink_) return;
  const std::string who = host == kNoHost ? std::string("--") : host_name(host_names_, host);
  sink_(fmt::format("{:>5}.{:06} {} {}", at.ns / 1'000'000'000, at.ns / 1000 % 1'000'000, who, text));
}

}  // namespace pawl::sim
