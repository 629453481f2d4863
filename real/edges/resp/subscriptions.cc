#include "real/edges/resp/subscriptions.h"

#include <algorithm>
#include <vector>

#include "core/machine/store/operations.h"
#include "real/auth/decision.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/key_answer.h"
#include "real/edges/resp/keyspace_watch.h"
#include "real/redis/commands.h"
#include "real/redis/keyspace_channels.h"

namespace pawl::real::resp {
namespace {

constexpr std::string_view kSwitchMaster = "+switch-master";
constexpr std::size_t kSubscribedMax = 64;
/// The events that one connection handles before the others have their turn.
constexpr std::size_t kEventsPerTurn = 256;
/// Further events wait in the watch, which then catches up from the history.
constexpr std::size_t kUnreadNotificationBytesMax = 256U << 10U;

bool takes_patterns(const Command& command) { return command[0].front() == 'p' || command[0].front() == 'P'; }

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

Subscriptions::Watches Subscriptions::watches_for(const Name& name) {
  Watches needed;
  for (Database database; database.index < (asks_.redirects() ? 1 : kDatabaseCount); ++database.index) {
    const std::optional<std::string> prefix = subscribed_prefix(name.second, name.first, database);
    if (!prefix) continue;
    const auto known =
        std::ranges::find_if(watches_, [&](const WatchPtr& it) { return it->covers(database, *prefix); });
    needed.push_back(known != watches_.end() ? *known
                                             : watches_.emplace_back(std::make_shared<KeyspaceWatch>(
                                                   asks_.node(), responder_, database, *prefix)));
  }
  return needed;
}

std::optional<std::string> Subscriptions::refusal() const {
  for (const auto& [name, watches] : prepared_)
    for (const WatchPtr& watch : watches) {
      if (!watch->end()) continue;
      std::string reply;
      add_key_error(reply, *watch->end());
      return reply;
    }
  return std::nullopt;
}

bool Subscriptions::subscribe(const Command& command) {
  const auto channels = command.arguments().subspan(1);
  const auto is_too_long = [&](std::string_view channel) {
    return channel.size() >
           (takes_patterns(command) && channel.starts_with("__key") ? kPatternBytesMax : kNameBytesMax);
  };
  if (const std::string refused = responder_.set_subscribed(true); !refused.empty())
    return responder_.say_error("OVERLOADED " + refused);
  for (const std::string_view channel : channels) {
    Name name{takes_patterns(command), channel};
    if (subscribed_.size() + prepared_.size() >= kSubscribedMax || is_too_long(channel)) break;
    if (!subscribed_.contains(name) && !prepared_.contains(name)) prepared_.emplace(name, watches_for(name));
  }
  const std::optional<std::string> refused = refusal();
  if (!refused && !std::ranges::all_of(watches_, &KeyspaceWatch::is_confirmed)) return false;
  if (refused) responder_.say([&](std::string& out) { out += *refused; });
  for (const std::string_view channel : refused ? channels.first(0) : channels) {
    const Name name{takes_patterns(command), channel};
    if (auto added = prepared_.extract(name); !added.empty()) {
      name_bytes_ += channel.size();
      subscribed_.insert(std::move(added));
    } else if (!subscribed_.contains(name)) {
      responder_.say_error("ERR too many subscriptions, or the channel name is too long");
      break;
    }
    confirm(command[0], channel);
  }
  prepared_.clear();
  drop_unused_watches();
  return true;
}

bool Subscriptions::unsubscribe(const Command& command) {
  const bool are_patterns = takes_patterns(command);
  std::vector<std::string> channels;
  for (const std::string_view channel : command.arguments().subspan(1)) channels.emplace_back(channel);
  if (channels.empty())
    for (const auto& [subscription, watches] : subscribed_)
      if (subscription.first == are_patterns) channels.push_back(subscription.second);
  for (const std::string& channel : channels) {
    if (subscribed_.erase({are_patterns, channel}) > 0) name_bytes_ -= channel.size();
    confirm(command[0], channel);
  }
  if (channels.empty()) confirm(command[0], std::nullopt);
  drop_unused_watches();
  return true;
}

void Subscriptions::clear() {
  subscribed_.clear();
  prepared_.clear();
  name_bytes_ = 0;
  drop_unused_watches();
}

void Subscriptions::drop_unused_watches() {
  std::erase_if(watches_, [](const WatchPtr& watch) { return watch.use_count() == 1; });
  if (subscribed_.empty()) responder_.set_subscribed(false);
}

bool Subscriptions::has_room() const { return asks_.budget().has_room(responder_.buffered_bytes()); }

void Subscriptions::publish(const Name& name, std::string_view channel, std::string_view message) {
  const auto& [is_pattern, text] = name;
  if (is_pattern ? !is_like(channel, text) : channel != text) return;
  responder_.say([&](std::string& out) {
    const std::size_t count = is_pattern ? 4 : 3;
    responder_.protocol() == Protocol::Resp3 ? add_push(out, count) : add_array(out, count);
    add_bulk(out, is_pattern ? "pmessage" : "message");
    if (is_pattern) add_bulk(out, text);
    add_bulk(out, channel);
    add_bulk(out, message);
  });
}

void Subscriptions::switch_master(std::span<const std::string> texts) {
  for (const auto& [name, watches] : subscribed_) {
    if (responder_.is_closing() || !has_room()) return;
    for (const std::string& text : texts) publish(name, kSwitchMaster, text);
  }
}

void Subscriptions::notify(const WatchPtr& watch, std::string_view key, std::string_view event) {
  const Database database = watch->database();
  ClientAccess& access = responder_.access();
  if (!access.is_open()) {
    const auth::UserPtr user = access.user();
    const std::string space = database.space();
    if (!user || auth::decide(user.get(), auth::Right::Read, {.space = space, .key = key})) return;
  }
  for (const auto& [channel, message] :
       {std::pair(keyspace_channel(database, key), event), std::pair(keyevent_channel(database, event), key)})
    for (const auto& [name, watches] : subscribed_)
      if (std::ranges::find(watches, watch) != watches.end()) publish(name, channel, message);
}

void Subscriptions::deliver() {
  if (watches_.empty()) return;
  if (responder_.is_closing() || responder_.is_closed()) return clear();
  // A subscription that is not confirmed yet needs no earlier event.
  for (const WatchPtr& watch : watches_) {
    for (std::size_t count = 0; const v1::Event* event = watch->front(); watch->pop()) {
      if (responder_.buffered_bytes() > kUnreadNotificationBytesMax || !has_room()) break;
      if (++count > kEventsPerTurn) {
        responder_.touch();
        break;
      }
      notify(watch, event->entry().key(), event_name(event->deleted(), event->expired()));
    }
  }
  for (const auto& [name, watches] : subscribed_)
    if (std::ranges::any_of(watches, [](const WatchPtr& watch) { return watch->end().has_value(); }))
      return responder_.end();
}

}  // namespace pawl::real::resp
