#pragma once
// What names stood for at each index of the log, as far back as anybody asks: the ground under every object
// of the model.

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "sim/pawl/model/roots.h"

namespace pawl::sim::model {

template <class Thing>
class Versions {
 public:
  explicit Versions(LogIndex oldest) : oldest_(oldest) {}

  /// Null: the name stands for nothing.
  const Thing* newest(const std::string& name) const {
    const auto found = names_.find(name);
    return found == names_.end() ? nullptr : seen(found->second.back());
  }
  /// `at` is not before the one of the newest keep_from().
  const Thing* as_of(const std::string& name, LogIndex at) const {
    const auto found = names_.find(name);
    return found == names_.end() ? nullptr : as_of(found->second, at);
  }
  /// Shows what there was at `at`, by name, until `see(name, thing)` is false.
  template <class See>
  void each(LogIndex at, See&& see) const {
    for (const auto& [name, versions] : names_)
      if (const Thing* thing = as_of(versions, at); thing != nullptr && !see(name, *thing)) return;
  }

  /// From `index` on, which never decreases from call to call. None: nothing.
  void write(LogIndex index, const std::string& name, std::optional<Thing> thing) {
    if (!thing) gone_.push_back(name);
    std::vector<Version>& versions = names_[name];
    if (!versions.empty() && versions.back().since == index) {
      versions.back().thing = std::move(thing);
      return;
    }
    versions.push_back({index, std::move(thing)});
    // Of what nobody asks for any more the newest must stay: it is what the name was at the oldest index.
    constexpr std::size_t kFewVersions = 32;
    if (versions.size() < kFewVersions) return;
    auto stays = versions.begin();
    while (stays + 1 != versions.end() && (stays + 1)->since <= oldest_) ++stays;
    versions.erase(versions.begin(), stays);
  }

  /// The names that came to stand for nothing since the last call.
  std::vector<std::string> take_gone() { return std::exchange(gone_, {}); }
  /// Whether something stands under the root now.
  bool has_root(std::string_view root) const {
    return std::ranges::any_of(
        names_, [&](const auto& it) { return it.second.back().thing && root_of(it.first) == root; });
  }

  /// Nobody asks for anything before `oldest` any more.
  void keep_from(LogIndex oldest) { oldest_ = oldest; }

 private:
  struct Version {
    LogIndex since;
    std::optional<Thing> thing;
  };
  static const Thing* seen(const Version& version) { return version.thing ? &*version.thing : nullptr; }
  static const Thing* as_of(const std::vector<Version>& versions, LogIndex at) {
    for (auto version = versions.rbegin(); version != versions.rend(); ++version)
      if (version->since <= at) return seen(*version);
    return nullptr;
  }

  std::map<std::string, std::vector<Version>> names_;
  std::vector<std::string> gone_;
  LogIndex oldest_;
};

}  // namespace pawl::sim::model
