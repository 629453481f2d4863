#include "sim/programs/host/templates.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "sim/base/strings.h"

namespace pawl::sim::external {
namespace {

constexpr std::string_view kHostVariable = "$HOST";
constexpr std::string_view kIndexVariable = "$INDEX";
constexpr std::string_view kPeersVariable = "$PEERS";
constexpr std::array kHostVariables{kHostVariable, kIndexVariable, kPeersVariable};

/// npos if it does not occur.
std::size_t find_variable(std::string_view text, std::string_view name) {
  std::size_t at = 0;
  for (; (at = text.find(name, at)) != std::string_view::npos; ++at) {
    const auto next =
        static_cast<unsigned char>(at + name.size() < text.size() ? text[at + name.size()] : ' ');
    if (std::isalnum(next) == 0 && next != '_') break;
  }
  return at;
}

std::string with_variable(std::string_view text, std::string_view name, std::string_view value) {
  std::string out;
  for (std::size_t at = 0; (at = find_variable(text, name)) != std::string_view::npos;) {
    out.append(text.substr(0, at)).append(value);
    text.remove_prefix(at + name.size());
  }
  return out.append(text);
}

}  // namespace

bool has_host_variables(std::string_view text) {
  return !text.contains('\0') && std::ranges::any_of(kHostVariables, [&](std::string_view name) {
    return find_variable(text, name) != std::string_view::npos;
  });
}

std::string shell_word_with_variables(const std::string& word) {
  if (!has_host_variables(word)) return shell_word(word);
  std::string quoted = "\"";
  for (std::string_view rest = word; !rest.empty(); rest.remove_prefix(1)) {
    const bool is_variable = std::ranges::any_of(
        kHostVariables, [&](std::string_view name) { return find_variable(rest, name) == 0; });
    if (!is_variable && std::string_view("\"\\`$").contains(rest.front())) quoted += '\\';
    quoted += rest.front();
  }
  return quoted + '"';
}

std::string with_host_variables(std::string_view text, const HostSetup& host) {
  if (!has_host_variables(text)) return std::string(text);
  const std::string own = with_variable(with_variable(text, kHostVariable, host.name), kIndexVariable,
                                        std::to_string(host.index));
  return host.peers ? with_variable(own, kPeersVariable, *host.peers) : own;
}

}  // namespace pawl::sim::external
