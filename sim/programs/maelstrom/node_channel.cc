#include "sim/programs/maelstrom/node_channel.h"

#include <fmt/format.h>

#include "sim/linux/base/text.h"
#include "sim/programs/maelstrom/services.h"
#include "sim/programs/maelstrom/setup_messages.h"

namespace pawl::sim::external {
namespace {

/// For the answers to init and topology, as in Maelstrom.
constexpr Duration kSetupTimeout = seconds(10);

}  // namespace

void NodeChannel::start(Instant now, bool is_first_of_run) {
  // Nobody was there to read what came since the last process was killed.
  if (phase_ != Phase::New) inbox_.clear();
  // After a restart a node may need its peers to initialise, and they may be unreachable.
  has_deadlines_ = is_first_of_run;
  has_contacted_peer_ = false;
  partial_line_.clear();
  begin_phase(Phase::Init, now);
}

void NodeChannel::begin_phase(Phase phase, Instant now) {
  phase_ = phase == Phase::Topology && topology_.empty() ? Phase::Ready : phase;
  deadline_ = phase_ != Phase::Ready && has_deadlines_ ? now + kSetupTimeout + extra_time_ : kNever;
  if (phase_ == Phase::Init) inbox_.push_front(init_message(node_, node_count_));
  if (phase_ == Phase::Topology) inbox_.push_front(topology_message(topology_, node_, node_count_));
}

NodeChannel::Breach NodeChannel::missed_deadline() {
  drop_deadline();
  return {fmt::format("did not answer {} within {} s", phase_ == Phase::Init ? "init" : "topology",
                      kSetupTimeout.ns / seconds(1).ns),
          "it must reply with in_reply_to, end the line, and flush standard output"};
}

/// Until a node is set up it gets only the messages that it may need for that.
std::string NodeChannel::take_input() {
  std::string lines;
  for (Message& message : std::exchange(inbox_, {})) {
    const bool is_request = message.source.starts_with('c');
    const bool is_needed =
        message.source == kSetupClient || is_service(message.source) || (has_contacted_peer_ && !is_request);
    if (phase_ != Phase::Ready && !is_needed) {
      inbox_.push_back(std::move(message));
      continue;
    }
    if (is_request) storm_watch_.note_request();
    lines += line_of(message);
  }
  return lines;
}

std::expected<std::vector<Message>, NodeChannel::Breach> NodeChannel::read(std::string_view output,
                                                                           Instant now) {
  const auto breach = [](std::string what, std::string evidence) {
    return std::unexpected(Breach{std::move(what), std::move(evidence)});
  };
  std::vector<Message> sent;
  partial_line_ += output;
  for (const std::string& line : take_lines(partial_line_)) {
    auto message = parse_message(line);
    if (!message)
      return breach("wrote a line to standard output that " + message.error(), excerpt(line, 200));
    if (storm_watch_.is_storm(line, now))
      return breach(
          "floods the network",
          fmt::format("it sent this more than {} times within {} ms; look for a retry without a pause: {}",
                      StormWatch::kRepeatsMax, StormWatch::kWindow.ns / milliseconds(1).ns,
                      excerpt(line, 200)));
    if (message->destination != kSetupClient) {
      has_contacted_peer_ = has_contacted_peer_ || !is_service(message->destination);
      sent.push_back(std::move(*message));
    } else if (phase_ != Phase::Ready && message->in_reply_to == (phase_ == Phase::Init ? 1 : 2)) {
      const std::string expected = phase_ == Phase::Init ? "init_ok" : "topology_ok";
      if (message->type != expected)
        return breach("did not answer with " + expected, excerpt(message->body, 200));
      begin_phase(phase_ == Phase::Init ? Phase::Topology : Phase::Ready, now);
    }
  }
  if (partial_line_.size() > kLineSizeMax)
    return breach("writes endless output", "a line is longer than 16 MiB");
  return sent;
}

}  // namespace pawl::sim::external
