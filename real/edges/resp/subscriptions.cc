#include "real/edges/resp/subscriptions.h"

#include <algorithm>
#include <vector>

#include "real/redis/commands.h"

namespace pawl::real::resp {
namespace {

/// The one channel on which something is published, so nobody needs many.
constexpr std::string_view kSwitchMaster = "+switch-master";
constexpr std::size_t kSubscribedMax = 64;

}  // namespace

/// As Redis says it, for each name, with how many there are now.
void Subscriptions::confirm(std::string_view verb, std::optional<std::string_view> channel) {
  responder_.say([&](std::string& out) {
    responder_.protocol() == Protocol::Resp3 ? add_push(out, 3) : add_array(out, 3);
    std::string word(verb);
    std::ranges::transform(word, word.begin(), [](char c) { return static_cast<char>(std::tolower(c)); });
    add_bulk(out, word);
    channel ? add_bulk(out, *channel) : add_nil(out, responder_.protocol());
    add_integer(out, static_cast<std::int64_t>(subscribed_.size()));
  });
}

bool Subscriptions::subscribe(const Command& command) {
  for (const std::string_view channel : command.arguments().subspan(1)) {
    if (subscribed_.size() >= kSubscribedMax || channel.size() > kNameBytesMax)
      return responder_.say_error("ERR too many subscriptions, or the channel name is too long");
    if (const std::string refusal = responder_.set_subscribed(true); !refusal.empty())
      return responder_.say_error("OVERLOADED " + refusal);
    const bool is_pattern = command[0].front() == 'p' || command[0].front() == 'P';
    const bool is_heard = is_pattern ? is_like(kSwitchMaster, channel) : channel == kSwitchMaster;
    if (subscribed_.try_emplace({is_pattern, std::string(channel)}, is_heard).second)
      name_bytes_ += channel.size();
    confirm(command[0], channel);
  }
  return true;
}

bool Subscriptions::unsubscribe(const Command& command) {
  const bool are_patterns = command[0].front() == 'p' || command[0].front() == 'P';
  std::vector<std::string> channels;
  for (const std::string_view channel : command.arguments().subspan(1)) channels.emplace_back(channel);
  if (channels.empty())
    for (const auto& [subscription, is_heard] : subscribed_)
      if (subscription.first == are_patterns) channels.push_back(subscription.second);
  for (const std::string& channel : channels) {
    if (subscribed_.erase({are_patterns, channel}) > 0) name_bytes_ -= channel.size();
    confirm(command[0], channel);
  }
  if (channels.empty()) confirm(command[0], std::nullopt);
  if (subscribed_.empty()) responder_.set_subscribed(false);
  return true;
}

void Subscriptions::switch_master(std::span<const std::string> texts) {
  for (const auto& [subscription, is_heard] : subscribed_) {
    if (!is_heard || responder_.is_closing() || !budget_.has_room(responder_.buffered_bytes())) continue;
    const std::string* pattern = subscription.first ? &subscription.second : nullptr;
    responder_.say([&](std::string& out) {
      const std::size_t count = pattern != nullptr ? 4 : 3;
      for (const std::string& text : texts) {
        responder_.protocol() == Protocol::Resp3 ? add_push(out, count) : add_array(out, count);
        add_bulk(out, pattern != nullptr ? "pmessage" : "message");
        if (pattern != nullptr) add_bulk(out, *pattern);
        add_bulk(out, kSwitchMaster);
        add_bulk(out, text);
      }
    });
  }
}

}  // namespace pawl::real::resp
