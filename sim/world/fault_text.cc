#include "sim/world/fault_text.h"

#include <fmt/format.h>

#include <array>
#include <set>

#include "sim/base/strings.h"
#include "sim/trace/trace.h"

namespace pawl::sim {
namespace {

std::string host_list(const std::set<HostNumber>& hosts, std::span<const std::string_view> names) {
  std::string text;
  for (const HostNumber host : hosts) text += (text.empty() ? "" : " ") + host_name(names, HostId{host});
  return text;
}

/// Every fault cuts all links from one group to another, in one direction or both.
std::string cut_text(std::span<const Story::Link> cuts, std::span<const std::string_view> names) {
  std::set<HostNumber> senders;
  std::set<HostNumber> receivers;
  bool is_mutual = false;
  for (const Story::Link& link : cuts) {
    if (link.to == cuts.front().to) senders.insert(link.from);
    if (link.from == cuts.front().from) receivers.insert(link.to);
    is_mutual = is_mutual || link.to == cuts.front().from;
  }
  if (is_mutual && receivers.size() < senders.size()) senders.swap(receivers);
  if (is_mutual) return fmt::format("{} | {}", host_list(senders, names), host_list(receivers, names));
  return fmt::format("{} cannot reach {}", host_list(senders, names), host_list(receivers, names));
}

std::string printable_type(std::string_view type) { return single_line(type.substr(0, 60)); }

}  // namespace

std::string_view name_of(FaultKind kind) {
  static constexpr std::array<std::string_view, kFaultKindCount> kNames{
      "partition",   "one-way",       "isolate-leader",  "crash",        "kill-leader",   "crash-loop",
      "crash-all",   "pause",         "slow-disk",       "hung-disk",    "clock-jump",    "loss-burst",
      "clients-cut", "retire",        "reset",           "full-disk",    "failed-disk",   "lost-folder",
      "old-folder",  "cloned-folder", "swapped-folders", "kill-process", "hold-messages", "stop-process",
      "stop-thread", "cut-link",      "slow-link"};
  return kNames[static_cast<std::size_t>(kind)];
}

std::string fault_text(std::span<const Story::Link> cuts, const Traps::Catch& caught,
                       std::span<const std::string_view> names) {
  std::string text = cuts.empty() ? "" : cut_text(cuts, names);
  if (!caught.signal.empty())
    return fmt::format("{}{}after {}", text, text.empty() ? "" : ", ", caught.signal);
  if (caught.message_type.empty()) return text;
  return fmt::format("{}{}{} {} sends {}", text, text.empty() ? "" : ", ",
                     caught.is_after_sending ? "just after" : "as", host_name(names, caught.host),
                     printable_type(caught.message_type));
}

std::string hold_text(const Links::Hold& hold, std::span<const std::string_view> names) {
  std::string text = printable_type(hold.type) + " from " +
                     (hold.from == kNoHost ? "all nodes" : host_name(names, hold.from));
  return hold.to == kNoHost ? text : text + " to " + host_name(names, hold.to);
}

}  // namespace pawl::sim
