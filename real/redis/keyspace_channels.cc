#include "real/redis/keyspace_channels.h"

#include <algorithm>
#include <array>

#include "real/redis/commands.h"

namespace pawl::real::resp {
namespace {

constexpr auto kKeyEvents = std::to_array<std::string_view>({"set", "del", "expired"});

/// Whether a pattern can match a text that begins with `start`. What follows a * can match later on.
bool may_begin_with(std::string_view pattern, std::string_view start) {
  for (std::size_t length = 0; length <= pattern.size(); ++length)
    if (is_like(start, pattern.substr(0, length))) return true;
  return false;
}

/// The bytes with which every match begins.
std::string literal_start(std::string_view pattern) {
  std::string text;
  for (std::size_t at = 0; at < pattern.size() && !std::string_view("*?[").contains(pattern[at]); ++at) {
    if (pattern[at] == '\\' && at + 1 < pattern.size()) ++at;
    text += pattern[at];
  }
  return text;
}

/// "__key*@1__:*" could match a key of database 0 only if its name contained "@1__:", which nobody means.
bool names_another_database(std::string_view pattern, Database database) {
  const std::size_t at = pattern.find('@');
  const std::size_t end = pattern.find("__:");
  if (at == std::string_view::npos || end == std::string_view::npos || end < at) return false;
  return !is_like(std::to_string(database.index), pattern.substr(at + 1, end - at - 1));
}

}  // namespace

std::string check_event_classes(std::string_view classes) {
  if (classes.find_first_not_of("AKEg$lshzxetd") == std::string_view::npos) return {};
  return "ERR CONFIG SET failed (possibly related to argument 'notify-keyspace-events') - Invalid event "
         "class "
         "character. Use 'Ag$lshzxeKEtd'; pawl sends no keymiss and no new events.";
}

std::string keyspace_channel(Database database, std::string_view key) {
  return "__keyspace@" + std::to_string(database.index) + "__:" + std::string(key);
}

std::string keyevent_channel(Database database, std::string_view event) {
  return "__keyevent@" + std::to_string(database.index) + "__:" + std::string(event);
}

std::string_view event_name(bool is_deletion, bool is_expiry) {
  if (!is_deletion) return "set";
  return is_expiry ? "expired" : "del";
}

std::optional<std::string> subscribed_prefix(std::string_view name, bool is_pattern, Database database) {
  if (!name.starts_with("__key")) return std::nullopt;
  const auto hears = [&](std::string_view event) {
    const std::string channel = keyevent_channel(database, event);
    return is_pattern ? is_like(channel, name) : channel == name;
  };
  if (std::ranges::any_of(kKeyEvents, hears)) return "";
  const std::string head = keyspace_channel(database, "");
  const std::string fixed = is_pattern ? literal_start(name) : std::string(name);
  if (fixed.starts_with(head)) return fixed.substr(head.size());
  if (!is_pattern || !may_begin_with(name, head) || names_another_database(name, database))
    return std::nullopt;
  return "";
}

}  // namespace pawl::real::resp
