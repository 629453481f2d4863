// Keeps credentials out of all text that leaves the simulator. Programs and properties see the real bytes.
//
// A field whose name marks it as a credential is masked where it stands. A known value is masked wherever it
// recurs, unless it is short or is also a name. Different values get different masks, so a history keeps its
// meaning.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace pawl::sim {

inline constexpr std::string_view kSecretMask = "***";

/// Whether a header, a parameter or a variable with this name has a credential.
bool is_secret_name(std::string_view name);

class Secrets {
 public:
  Secrets() = default;
  /// Takes the values() of another instance, only to mask text.
  explicit Secrets(const std::vector<std::string>& values);

  void add_value(std::string_view value);
  /// The name of a host or a user.
  void add_name(std::string_view name) { names_.emplace(name); }
  /// Takes NAME=VALUE.
  void add_variable(std::string_view setting);
  /// Learns the values of the fields that mask() would hide in this text.
  void add_fields(std::string_view text);

  std::string mask(std::string_view text) const;
  /// Masks only the known values.
  std::string mask_values(std::string_view text) const;
  /// Those that are masked wherever they recur, in the order in which they became known. One that is also a
  /// name is empty.
  std::vector<std::string> values() const;

 private:
  /// Returns the mask and the length of a known value at the start of the text; the length is 0 if there is
  /// none.
  std::pair<std::string, std::size_t> value_at(std::string_view text) const;

  /// Each has its number, from 1.
  std::map<std::string, std::size_t, std::less<>> values_;
  std::set<std::string, std::less<>> names_{"postgres"};
};

}  // namespace pawl::sim
