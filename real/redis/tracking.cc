#include "real/redis/tracking.h"

#include <utility>
#include <vector>

#include "real/redis/commands.h"

namespace pawl::real::resp {

void Tracking::turn(std::string& out, const Command& command, Protocol protocol) {
  const bool is_wanted = is_word(command[2], "ON");
  if (!is_wanted && !is_word(command[2], "OFF")) return add_error(out, "ERR syntax error");
  Tracking wanted;
  wanted.mode_ = Mode::All;
  for (const std::string_view word : command.arguments().subspan(3)) {
    if (is_word(word, "REDIRECT"))
      return add_error(out,
                       "ERR REDIRECT is not supported: an invalidation on another connection could overtake "
                       "the response. Use HELLO 3 without REDIRECT");
    if (is_word(word, "BCAST") || is_word(word, "PREFIX"))
      return add_error(
          out,
          "ERR BCAST is not supported: only names that a connection has read are invalidated. Omit BCAST");
    if (is_word(word, "NOLOOP")) {
      wanted.has_no_loop_ = true;
    } else if (!is_word(word, "OPTIN") && !is_word(word, "OPTOUT")) {
      return add_error(out, "ERR syntax error");
    } else if (std::exchange(wanted.mode_, is_word(word, "OPTIN") ? Mode::OptIn : Mode::OptOut) !=
               Mode::All) {
      return add_error(out, "ERR You can't specify both OPTIN mode and OPTOUT mode");
    }
  }
  if (is_wanted && protocol != Protocol::Resp3)
    return add_error(out, "ERR tracking requires RESP3: send HELLO 3 first");
  *this = is_wanted ? wanted : Tracking{};
  add_simple(out, "OK");
}

/// The errors are Redis's.
void Tracking::choose_caching(std::string& out, const Command& command) {
  if (!is_on())
    return add_error(out,
                     "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN "
                     "or OPTOUT mode enabled");
  const bool is_yes = is_word(command[2], "YES");
  if (!is_yes && !is_word(command[2], "NO")) return add_error(out, "ERR syntax error");
  if (is_yes && mode_ != Mode::OptIn)
    return add_error(out, "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
  if (!is_yes && mode_ != Mode::OptOut)
    return add_error(out, "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
  has_exception_ = true;
  add_simple(out, "OK");
}

void Tracking::add_facts(std::string& out, Protocol protocol) const {
  std::vector<std::string_view> flags{is_on() ? "on" : "off"};
  if (mode_ == Mode::OptIn) flags.emplace_back("optin");
  if (mode_ == Mode::OptOut) flags.emplace_back("optout");
  if (has_exception_) flags.emplace_back(mode_ == Mode::OptIn ? "caching-yes" : "caching-no");
  if (has_no_loop_) flags.emplace_back("noloop");
  add_map(out, 3, protocol);
  add_bulk(out, "flags");
  add_array(out, flags.size());
  for (const std::string_view flag : flags) add_bulk(out, flag);
  add_bulk(out, "redirect");
  add_integer(out, is_on() ? 0 : -1);
  add_bulk(out, "prefixes");
  add_array(out, 0);
}

std::string Tracking::push_behind(const Command& command) {
  const CommandFacts* facts = find_command(command[0]);
  if (!is_on() || facts == nullptr || !facts->takes(command.size()) || facts->name == "client") return {};
  if (std::exchange(has_exception_, false) != (mode_ == Mode::OptIn)) return {};
  const bool is_exec = facts->name == "exec";
  if (!is_exec && (!facts->has_flag("readonly") || facts->first_key == 0)) return {};
  std::string push;
  add_push(push, 2);
  add_bulk(push, "invalidate");
  if (is_exec) {
    // All names: nothing is cached anyway, so those of a transaction need not be kept.
    add_nil(push, Protocol::Resp3);
    return push;
  }
  const std::vector<std::string_view> names = names_among(command.arguments(), *facts);
  add_array(push, names.size());
  for (const std::string_view name : names) add_bulk(push, name);
  return push;
}

}  // namespace pawl::real::resp
