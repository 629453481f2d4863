#pragma once
// The channels of Redis's keyspace notifications, and the keys that a subscription to them needs. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "real/redis/database.h"

namespace pawl::real::resp {

/// What CONFIG GET reports for notify-keyspace-events.
inline constexpr std::string_view kKeyspaceEventClasses = "AKE";
/// The error reply for a value of that setting; empty if it is accepted.
std::string check_event_classes(std::string_view classes);

/// Its message is the event.
std::string keyspace_channel(Database database, std::string_view key);
/// Its message is the key.
std::string keyevent_channel(Database database, std::string_view event);
std::string_view event_name(bool is_deletion, bool is_expiry);

/// A prefix of all keys of the database that a subscription can hear of; none if it hears of none. A pattern
/// hears only if it begins with "__key", so that a subscription to "*" does not follow all keys.
std::optional<std::string> subscribed_prefix(std::string_view name, bool is_pattern, Database database);

}  // namespace pawl::real::resp
