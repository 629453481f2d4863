// What clients of Redis say before they come to the point: who they are, and which protocol they speak.

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "real/edges/resp/asks.h"
#include "real/edges/resp/server_facts.h"
#include "real/edges/resp/session.h"

namespace pawl::real::resp {
namespace {

/// The one channel on which something is published, so nobody needs many.
constexpr std::string_view kSwitchMaster = "+switch-master";
constexpr std::size_t kSubscribedMax = 64;

/// As Redis says it, for clients show it.
constexpr std::string_view kNoPassword =
    "ERR AUTH <password> called without any password configured for the default user. Are you sure your "
    "configuration "
    "is correct?";
constexpr std::string_view kNoSuchUser = "WRONGPASS invalid username-password pair or user is disabled.";

}  // namespace

bool Session::ping(const Command& command) {
  const bool is_echo = is_word(command[0], "ECHO");
  if (command.size() > 2) return say_error("ERR wrong number of arguments for 'ping' command");
  // Clients and their load balancers ask this way whether a server can be used.
  if (!is_echo && !transaction_ && !asks_.can_serve())
    return say_error("LOADING no leader is known to this node: try another node");
  say([&](std::string& out) {
    const bool has_text = command.size() == 2;
    if (!is_echo && !subscribed_.empty() && protocol_ == Protocol::Resp2) {
      // Where only messages are expected it is one.
      add_array(out, 2);
      add_bulk(out, "pong");
      return add_bulk(out, has_text ? command[1] : "");
    }
    has_text ? add_bulk(out, command[1]) : add_simple(out, "PONG");
  });
  return true;
}

bool Session::hello(const Command& command) {
  // The answers before it are written in the protocol that was in force.
  if (asked_count_ > 0) return false;
  Protocol wanted = protocol_;
  std::size_t at = 1;
  if (at < command.size()) {
    const auto version = read_integer(command[at++]);
    if (!version) return say_error("ERR Protocol version is not an integer or out of range");
    if (version != 2 && version != 3) return say_error("NOPROTO unsupported protocol version");
    wanted = *version == 3 ? Protocol::Resp3 : Protocol::Resp2;
  }
  std::string_view wanted_name = name_;
  while (at < command.size()) {
    if (is_word(command[at], "AUTH") && at + 2 < command.size()) {
      if (command[at + 1] != "default") return say_error(kNoSuchUser);
      at += 3;
    } else if (is_word(command[at], "SETNAME") && at + 1 < command.size() &&
               is_client_name(command[at + 1])) {
      wanted_name = command[at + 1];
      at += 2;
    } else {
      return say_error(fmt::format("ERR Syntax error in HELLO option '{}'", command[at].substr(0, 64)));
    }
  }
  name_ = std::string(wanted_name);
  protocol_ = wanted;
  if (protocol_ == Protocol::Resp2) tracking_ = {};
  say([&](std::string& out) {
    add_map(out, 7, protocol_);
    add_bulk(out, "server");
    add_bulk(out, "redis");
    add_bulk(out, "version");
    add_bulk(out, kRedisVersion);
    add_bulk(out, "proto");
    add_integer(out, static_cast<std::int64_t>(protocol_));
    add_bulk(out, "id");
    add_integer(out, static_cast<std::int64_t>(id_));
    add_bulk(out, "mode");
    add_bulk(out, mode_of(asks_.redirects()));
    add_bulk(out, "role");
    add_bulk(out, role_of(asks_.status(), asks_.redirects()));
    add_bulk(out, "modules");
    add_array(out, 0);
  });
  return true;
}

/// As Redis without a password: the user default gets in with any.
bool Session::auth(const Command& command) {
  if (command.size() > 3) return say_error("ERR syntax error");
  if (command.size() == 2) return say_error(kNoPassword);
  return command[1] == "default" ? say_ok() : say_error(kNoSuchUser);
}

bool Session::select(const Command& command) {
  return command[1] == "0" ? say_ok() : say_error("ERR DB index is out of range: there is only database 0");
}

bool Session::redirect(const Command& command) {
  const bool is_on = is_word(command[1], "ON");
  if (!is_on && !is_word(command[1], "OFF"))
    return say_error("ERR usage: SEQ.REDIRECT ON or SEQ.REDIRECT OFF");
  wants_redirect_ = is_on;
  return say_ok();
}

/// As Redis says it, for each name, with how many there are now.
void Session::confirm(std::string_view verb, std::optional<std::string_view> channel) {
  say([&](std::string& out) {
    protocol_ == Protocol::Resp3 ? add_push(out, 3) : add_array(out, 3);
    std::string word(verb);
    std::ranges::transform(word, word.begin(), [](char c) { return static_cast<char>(std::tolower(c)); });
    add_bulk(out, word);
    channel ? add_bulk(out, *channel) : add_nil(out, protocol_);
    add_integer(out, static_cast<std::int64_t>(subscribed_.size()));
  });
}

bool Session::subscribe(const Command& command) {
  for (const std::string_view channel : command.arguments().subspan(1)) {
    if (subscribed_.size() >= kSubscribedMax || channel.size() > kNameBytesMax)
      return say_error("ERR too many subscriptions, or the channel name is too long");
    const bool is_pattern = command[0].front() == 'p' || command[0].front() == 'P';
    const bool is_heard = is_pattern ? is_like(kSwitchMaster, channel) : channel == kSwitchMaster;
    if (subscribed_.try_emplace({is_pattern, std::string(channel)}, is_heard).second)
      name_bytes_ += channel.size();
    confirm(command[0], channel);
  }
  return true;
}

bool Session::unsubscribe(const Command& command) {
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
  return true;
}

void Session::switch_master(std::span<const std::string> texts) {
  for (const auto& [subscription, is_heard] : subscribed_) {
    if (!is_heard || is_closing_ || !asks_.budget().has_room(out_->size() + answers_.waiting_bytes()))
      continue;
    const std::string* pattern = subscription.first ? &subscription.second : nullptr;
    say([&](std::string& out) {
      const std::size_t count = pattern != nullptr ? 4 : 3;
      for (const std::string& text : texts) {
        protocol_ == Protocol::Resp3 ? add_push(out, count) : add_array(out, count);
        add_bulk(out, pattern != nullptr ? "pmessage" : "message");
        if (pattern != nullptr) add_bulk(out, *pattern);
        add_bulk(out, kSwitchMaster);
        add_bulk(out, text);
      }
    });
  }
}

bool Session::quit(const Command& /*command*/) {
  say_ok();
  is_closing_ = true;
  return true;
}

bool Session::reset(const Command& /*command*/) {
  if (asked_count_ > 0) return false;
  transaction_.reset();
  forget_watched();
  subscribed_.clear();
  tracking_ = {};
  name_bytes_ = 0;
  protocol_ = Protocol::Resp2;
  name_.clear();
  wants_redirect_ = asks_.redirects();
  say([](std::string& out) { add_simple(out, "RESET"); });
  return true;
}

}  // namespace pawl::real::resp
