#include "sim/programs/requests/request_kinds.h"

#include <fmt/format.h>
#include <boost/algorithm/string/case_conv.hpp>

#include <algorithm>
#include <cctype>
#include <ranges>

#include "sim/linux/base/text.h"
#include "sim/programs/requests/payload.h"

namespace pawl::sim::external {
namespace {

using Role = RequestKind::Role;

constexpr std::string_view kDecimalDigits = "0123456789";
/// Longer statements are the same if they begin alike.
constexpr std::size_t kKindSizeMax = 2'000;

bool has_digit(std::string_view text) { return text.find_first_of(kDecimalDigits) != std::string_view::npos; }

std::string in_capitals(std::string_view text) { return boost::to_upper_copy(std::string(text)); }

/// `list` has a space before and after each word.
bool is_among(const std::string& word, std::string_view list) { return list.contains(' ' + word + ' '); }

/// Of the letters, digits and underscores at its start.
std::size_t word_size(std::string_view text) {
  const auto is_in_word = [](unsigned char letter) {
    return std::isalnum(letter) != 0 || letter == '_' || letter >= 0x80;
  };
  return static_cast<std::size_t>(std::ranges::find_if_not(text, is_in_word) - text.begin());
}

/// Up to the end of the first `end` after `from`, or of the text.
std::size_t size_through(std::string_view text, std::string_view end, std::size_t from) {
  const std::size_t at = text.find(end, from);
  return at == std::string_view::npos ? text.size() : at + end.size();
}

/// Of the literal or the parameter at the start of `sql`; 0 if there is none.
std::size_t literal_size(std::string_view sql) {
  const std::size_t word = word_size(sql);
  // A string may have a prefix, such as E or _binary.
  if ((word <= 1 || sql.front() == '_') && sql.substr(word).starts_with('\'')) {
    std::size_t at = word + 1;
    for (; at < sql.size() && (sql[at] != '\'' || sql.substr(at).starts_with("''")); ++at)
      if (sql[at] == '\\' || sql[at] == '\'') ++at;
    return std::min(at + 1, sql.size());
  }
  if (sql.starts_with("$$")) return size_through(sql, "$$", 2);
  const std::size_t sign = sql.front() == '$' || sql.front() == '-' ? 1 : 0;
  if (sql.size() > sign && kDecimalDigits.contains(sql[sign])) {
    const std::size_t whole = sign + word_size(sql.substr(sign));
    return sql.substr(whole).starts_with('.') ? whole + 1 + word_size(sql.substr(whole + 1)) : whole;
  }
  if (word == 4 || word == 5)
    return is_among(in_capitals(sql.substr(0, word)), " TRUE FALSE NULL ") ? word : 0;
  return sql.front() == '?' ? 1 : 0;
}

/// Of the white space or the comment at the start of `sql`.
std::size_t blank_size(std::string_view sql) {
  if (sql.starts_with("--")) return size_through(sql, "\n", 2);
  if (sql.starts_with("/*")) return size_through(sql, "*/", 2);
  return static_cast<unsigned char>(sql.front()) <= ' ' ? 1 : 0;
}

/// Removes the last item of a list if it is the same as the one before.
void drop_repetition(std::string& pattern, const std::string& item) {
  for (const char* const comma : {", ", ","})
    if (const std::string twice = std::string(item).append(comma).append(item); pattern.ends_with(twice))
      pattern.resize(pattern.size() - twice.size() + item.size());
}

std::string pattern_of_statement(std::string_view sql) {
  std::string pattern;
  for (std::size_t size = 0; !sql.empty() && pattern.size() < kKindSizeMax; sql.remove_prefix(size)) {
    if (size = blank_size(sql); size > 0) {
      if (!pattern.empty() && pattern.back() != ' ') pattern += ' ';
    } else if (size = literal_size(sql); size > 0) {
      // The type of a literal may depend on its value.
      if (sql.substr(size).starts_with("::")) size += 2 + word_size(sql.substr(size + 2));
      drop_repetition(pattern += '?', "?");
    } else {
      size = std::max<std::size_t>(1, word_size(sql));
      pattern += without_numbers(sql.substr(0, size));
      if (const std::size_t open = pattern.rfind('('); sql.front() == ')' && open != std::string::npos)
        drop_repetition(pattern, pattern.substr(open));
    }
  }
  pattern.erase(pattern.find_last_not_of("; ") + 1);
  return pattern;
}

Role role_of_statement(const std::string& pattern) {
  const std::string capitals = in_capitals(pattern);
  const std::string verb = capitals.substr(0, word_size(capitals));
  if (capitals.contains(';')) return Role::Write;
  if (is_among(verb, " COMMIT END ")) return Role::Commit;
  if (capitals.empty() || capitals == "SELECT ?" || capitals.starts_with("ROLLBACK TO") ||
      is_among(verb, " SET SHOW USE SAVEPOINT RELEASE DEALLOCATE DISCARD RESET "))
    return Role::Upkeep;
  if (is_among(verb, " BEGIN START ROLLBACK ABORT ")) return Role::Boundary;
  return is_among(verb, " SELECT FETCH ") ? Role::Read : Role::Write;
}

}  // namespace

RequestKind kind_of_statement(std::string_view sql) {
  const std::string pattern = readable(pattern_of_statement(sql));
  return {role_of_statement(pattern), pattern, pattern};
}

RequestKind kind_of_http(std::string_view method, std::string_view target) {
  RequestKind kind{method == "GET" || method == "HEAD" ? Role::Read : Role::Write, std::string(method) + ' '};
  target = target.substr(0, std::min(target.find('?'), kKindSizeMax));
  for (std::size_t size = 0; !target.empty(); target.remove_prefix(size)) {
    size = std::min(target.find('/', 1), target.size());
    const std::string_view part = target.substr(0, size);
    const bool is_version = size == 3 && part.starts_with("/v") && has_digit(part);
    kind.name += has_digit(part) && !is_version ? "/#" : readable(part);
    if (kind.family.empty() && !is_version && part != "/api") kind.family = kind.name;
  }
  // The first part may be a user's name or a short link.
  if (!kind.family.empty())
    kind.pattern =
        kind.family.substr(0, kind.family.rfind('/')) + "/*" + kind.name.substr(kind.family.size());
  return kind;
}

RequestKind kind_of_grpc(std::string_view path) {
  const std::string name = "POST " + readable(path.substr(0, kKindSizeMax));
  return {Role::Write, name, name};
}

RequestKind kind_of_command(std::span<const std::string> words) {
  constexpr std::string_view kUpkeep =
      " AUTH CLIENT CLUSTER COMMAND CONFIG ECHO HELLO INFO PING PSYNC QUIT READONLY REPLCONF ROLE SCRIPT "
      "SELECT "
      "SENTINEL TIME UNWATCH WATCH ";
  constexpr std::string_view kReads =
      " EXISTS GET HEXISTS HGET HGETALL HKEYS HLEN HMGET HSCAN HVALS KEYS LINDEX LLEN LRANGE MGET PTTL SCAN "
      "SCARD "
      "SISMEMBER SMEMBERS SSCAN STRLEN TTL TYPE XLEN XRANGE XREAD ZCARD ZCOUNT ZRANGE ZRANGEBYSCORE ZRANK "
      "ZREVRANGE ZREVRANGEBYSCORE ZSCORE ";
  constexpr std::size_t kWordSizeMax = 40;
  std::string name = in_capitals(excerpt(words.front(), kWordSizeMax));
  if (name == "EXEC") return {Role::Commit, name};
  if (name == "MULTI" || name == "DISCARD") return {Role::Boundary, name};
  if (is_among(name, kUpkeep) || name.ends_with("SUBSCRIBE")) return {Role::Upkeep, name};
  const Role role = is_among(name, kReads) ? Role::Read : Role::Write;
  // A script is known by its text or its hash, which the number of keys follows.
  const bool is_script = words.size() > 1 && (name.starts_with("EVAL") || name.starts_with("FCALL"));
  if (is_script) name += ' ' + excerpt(words[1], kWordSizeMax);
  const std::size_t key_at = is_script ? 3 : 1;
  const bool may_block =
      is_among(name, " BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH BZMPOP BZPOPMAX BZPOPMIN XREAD XREADGROUP ");
  if (words.size() <= key_at) return {role, name, name};
  const std::string_view prefix = std::string_view(words[key_at]).substr(0, words[key_at].find(':'));
  return {role,
          fmt::format("{} {}{}", name, has_digit(prefix) ? "#" : excerpt(prefix, kWordSizeMax),
                      prefix.size() < words[key_at].size() ? ":*" : ""),
          name,
          {},
          may_block};
}

RequestKind kind_of_turn(std::string_view bytes, std::size_t number) {
  constexpr std::size_t kStartSize = 32;
  constexpr std::size_t kNumberedTurns = 6;
  const std::string_view start = bytes.substr(0, kStartSize);
  const std::string_view word = start.substr(0, start.find_first_of(" \t\r\n"));
  const auto is_letter = [](unsigned char letter) {
    return std::isalpha(letter) != 0 || letter == '-' || letter == '_';
  };
  if (is_text(start) && !word.empty() && std::ranges::all_of(word, is_letter))
    return {Role::Write, std::string(word), "words"};
  return {Role::Write, number <= kNumberedTurns ? fmt::format("turn {}", number) : "a later turn", "turns"};
}

CallResult result_of_sql_state(std::string_view state) {
  // The classes are bad data, a broken constraint, a conflict, and an error that a procedure raises. The
  // single states are a lock that is taken, and things that exist already.
  const bool is_refusal =
      is_among(std::string(state.substr(0, 2)), " 21 22 23 40 44 45 P0 ") ||
      is_among(std::string(state), " 55P03 42P04 42P06 42P07 42701 42710 42723 42S01 42S21 ");
  return is_refusal ? CallResult::Refused : CallResult::Failed;
}

std::string KindNames::find(const std::string& route, const RequestKind& kind) const {
  constexpr std::size_t kVariantsMax = 12;
  const auto has_room = [](const auto& groups, const Key& key, const std::string& member) {
    const auto group = groups.find(key);
    return group == groups.end() || group->second.size() < kVariantsMax || group->second.contains(member);
  };
  if (!kind.pattern.empty() && !has_room(families_, {route, kind.pattern}, kind.family)) return kind.pattern;
  return has_room(names_, {route, kind.family}, kind.name) ? kind.name : kind.family + " (others)";
}

std::string KindNames::add(const std::string& route, const RequestKind& kind) {
  std::string name = find(route, kind);
  if (name != kind.name) return name;
  if (!kind.pattern.empty()) families_[{route, kind.pattern}].insert(kind.family);
  names_[{route, kind.family}].insert(name);
  return name;
}

}  // namespace pawl::sim::external
