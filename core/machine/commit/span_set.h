#pragma once
// Keys and key intervals, and a multiset of them that finds an overlap in logarithmic time.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace pawl::commit {

/// Two spans overlap if they share a key of one scope, or if one is the whole group. spans.h lists the
/// scopes.
struct Span {
  enum class Kind : std::uint8_t { Key, Interval, Group };

  Kind kind = Kind::Interval;
  std::string scope{};
  /// The key, or the first key of the interval.
  std::string start{};
  /// After the last key of the interval; empty for no bound.
  std::string end{};
  bool writes = false;

  bool is_whole_scope() const { return kind == Kind::Interval && start.empty() && end.empty(); }
};
using Spans = std::vector<Span>;

class SpanSet {
 public:
  void add(const Span& span) { change(span, 1); }
  /// The span was added before.
  void remove(const Span& span) { change(span, -1); }
  void add(const Spans& spans);
  void remove(const Spans& spans);

  bool overlaps(const Span& span) const;
  bool overlaps(const Spans& spans) const;
  /// Whether one of the spans is all of the scope, or the whole group.
  bool has_whole_scope(std::string_view scope) const;
  bool empty() const { return whole_groups_ == 0 && scopes_.empty(); }

 private:
  using Counts = std::map<std::string, std::int64_t, std::less<>>;
  struct Scope {
    Counts keys;
    /// How many intervals cover the keys from each boundary up to the next. Adjacent counts differ.
    Counts boundaries;
    std::int64_t wholes = 0;
  };

  void change(const Span& span, std::int64_t by);

  std::map<std::string, Scope, std::less<>> scopes_;
  std::int64_t whole_groups_ = 0;
};

}  // namespace pawl::commit
