#pragma once
// Limits that are constants in pawld, and that a short simulated run would never reach. The simulator shrinks
// them for a whole run, so that all its nodes agree. Each limit is also a coverage point (core/base/marks.h),
// so ci/marks fails if no run reaches it.

#include <cstdint>
#include <string_view>
#include <vector>

namespace pawl::tunable {

struct Definition {
  /// Begins with "limit.".
  const char* name;
  std::uint64_t usual;
  /// The simulator draws from this range.
  std::uint64_t shrunk_min;
  std::uint64_t shrunk_max;
};

/// The limits that are linked into this program, in no particular order.
const std::vector<Definition>& definitions();

/// One value for each definition; null outside a simulated run.
extern constinit thread_local const std::uint64_t* t_values;

/// Define it at namespace scope.
class Limit {
 public:
  explicit Limit(const Definition& definition) noexcept;

  std::uint64_t value() const { return t_values == nullptr ? usual_ : t_values[index_]; }
  bool is_reached_by(std::uint64_t amount) const { return count_if(amount >= value()); }
  bool is_exceeded_by(std::uint64_t amount) const { return count_if(amount > value()); }
  /// For coverage, where value() has bounded the amount.
  void note_use(std::uint64_t amount) const { count_if(amount >= value()); }
  std::uint64_t cap(std::uint64_t amount) const { return is_exceeded_by(amount) ? value() : amount; }

 private:
  bool count_if(bool is_hit) const {
    if (is_hit) [[unlikely]]
      count_hit();
    return is_hit;
  }
  void count_hit() const;

  std::uint64_t usual_;
  std::size_t index_;
  std::uint32_t mark_;
};

/// While it lives, this thread uses `values`, unless that is empty.
class Override {
 public:
  explicit Override(const std::vector<std::uint64_t>& values);
  ~Override() { t_values = outer_; }
  Override(const Override&) = delete;
  Override& operator=(const Override&) = delete;

 private:
  const std::uint64_t* outer_;
};

// For oracles and tests. The name must be that of a limit.
std::size_t index_of(std::string_view name);
std::uint64_t value_of(std::string_view name);
bool is_shrunk(std::string_view name);

}  // namespace pawl::tunable
