#include "core/identity/succession.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "core/base/address.h"
#include "core/base/limits.h"
#include "core/identity/membership.h"

namespace pawl::identity {
namespace {

constexpr std::size_t kMarkTimeDigits = 20;
/// In the order of Succession::Stage.
constexpr auto kSuccessionStages =
    std::to_array<std::string_view>({"restored", "declared", "ended", "drill"});
constexpr std::string_view kToldPrefix = "told=";
constexpr std::string_view kUntoldPrefix = "untold=";

std::string_view take_word(std::string_view& text) {
  const std::string_view word = text.substr(0, text.find(' '));
  text.remove_prefix(std::min(word.size() + 1, text.size()));
  return word;
}

/// The result is empty if the text is no mark.
std::string_view family_in_mark(std::string_view mark) {
  if (mark.find_first_not_of("0123456789") != kMarkTimeDigits || mark[kMarkTimeDigits] != '-') return {};
  const std::string_view family = mark.substr(kMarkTimeDigits + 1);
  return is_cluster_name(family) ? family : std::string_view();
}

}  // namespace

bool Succession::add_address(const std::string& address) {
  if (old_addresses.contains(address)) return true;
  const auto parsed = parse_address(address);
  const bool is_one_word = std::ranges::all_of(address, [](char it) { return it > ' ' && it <= '~'; });
  if (!parsed || parsed->port == 0 || is_wildcard(*parsed) || !is_one_word ||
      address.size() > kAddressBytesMax || old_addresses.size() >= kOldAddressesMax)
    return false;
  old_addresses.emplace(address, false);
  return true;
}

void Succession::merge(const Succession& other) {
  if (family.empty()) *this = other;
  if (family != other.family || restored_at_us != other.restored_at_us) return;
  stage = std::max(stage, other.stage);
  for (const auto& [address, is_told] : other.old_addresses)
    if (add_address(address) && is_told) old_addresses[address] = true;
}

std::vector<std::string> Succession::untold_addresses() const {
  std::vector<std::string> untold;
  for (const auto& [address, is_told] : old_addresses)
    if (!is_told && stage != Stage::Ended) untold.push_back(address);
  return untold;
}

bool Succession::awaits_takeover() const {
  return !family.empty() && stage <= Stage::Declared &&
         (old_addresses.empty() || !untold_addresses().empty());
}

std::string encode_succession(const Succession& succession) {
  if (succession.family.empty()) return {};
  std::string text = succession.family + ' ' + std::to_string(succession.restored_at_us) + ' ';
  text += kSuccessionStages.at(static_cast<std::size_t>(succession.stage));
  for (const auto& [address, is_told] : succession.old_addresses)
    text.append(" ").append(is_told ? kToldPrefix : kUntoldPrefix).append(address);
  return text;
}

Succession decode_succession(std::string_view text) {
  Succession succession{.family = std::string(take_word(text))};
  const std::string_view time = take_word(text);
  const auto [end, error] =
      std::from_chars(time.data(), time.data() + time.size(), succession.restored_at_us);
  const auto stage = std::ranges::find(kSuccessionStages, take_word(text));
  if (!is_cluster_name(succession.family) || error != std::errc{} || end != time.data() + time.size() ||
      stage == kSuccessionStages.end())
    return {};
  succession.stage = static_cast<Succession::Stage>(stage - kSuccessionStages.begin());
  while (!text.empty()) {
    const std::string_view word = take_word(text);
    const bool is_told = word.starts_with(kToldPrefix);
    if (!is_told && !word.starts_with(kUntoldPrefix)) return {};
    const std::string address(word.substr(is_told ? kToldPrefix.size() : kUntoldPrefix.size()));
    if (!succession.add_address(address)) return {};
    succession.old_addresses[address] = is_told;
  }
  return succession;
}

Succession succeed(const Ancestry& source, WallTime now, Succession::Stage stage) {
  if (!is_cluster_name(source.family)) return {};
  const auto now_us = static_cast<std::uint64_t>(std::max<std::int64_t>(now.ns, 0) / microseconds(1).ns);
  // The source's own restore may have run on a clock that was ahead.
  const std::uint64_t after_source = std::min(source.restored_at_us, UINT64_MAX - 1) + 1;
  Succession succession{
      .family = source.family, .restored_at_us = std::max(now_us, after_source), .stage = stage};
  for (const std::string& address : source.peer_addresses) succession.add_address(address);
  return succession;
}

std::string cluster_mark(const Succession& succession, const std::string& name) {
  if (name.empty() || succession.stage == Succession::Stage::Drill) return {};
  const std::string time = std::to_string(succession.restored_at_us);
  return std::string(kMarkTimeDigits - time.size(), '0') + time + '-' +
         (succession.family.empty() ? name : succession.family);
}

bool is_later_mark(std::string_view mark, std::string_view than) {
  if (mark <= than) return false;
  const std::string_view family = family_in_mark(mark);
  return !family.empty() && family == family_in_mark(than);
}

}  // namespace pawl::identity
