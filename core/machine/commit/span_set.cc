#include "core/machine/commit/span_set.h"

#include <algorithm>
#include <iterator>

#include "core/base/check.h"

namespace pawl::commit {
namespace {

std::int64_t count_before(const auto& boundaries, auto place) {
  return place == boundaries.begin() ? 0 : std::prev(place)->second;
}

void cover(auto& boundaries, const Span& span, std::int64_t by) {
  const auto split_at = [&](const std::string& key) {
    const auto place = boundaries.lower_bound(key);
    return boundaries.try_emplace(place, key, count_before(boundaries, place));
  };
  const auto last = span.end.empty() ? boundaries.end() : split_at(span.end);
  const auto first = split_at(span.start);
  for (auto it = first; it != last; ++it) it->second += by;
  PAWL_CHECK(first->second >= 0);
  if (last != boundaries.end() && last->second == count_before(boundaries, last)) boundaries.erase(last);
  if (first->second == count_before(boundaries, first)) boundaries.erase(first);
}

}  // namespace

void SpanSet::add(const Spans& spans) {
  for (const Span& span : spans) add(span);
}

void SpanSet::remove(const Spans& spans) {
  for (const Span& span : spans) remove(span);
}

void SpanSet::change(const Span& span, std::int64_t by) {
  if (span.kind == Span::Kind::Group) {
    whole_groups_ += by;
    return;
  }
  const auto place = scopes_.try_emplace(span.scope).first;
  Scope& scope = place->second;
  if (span.is_whole_scope()) {
    scope.wholes += by;
  } else if (span.kind == Span::Kind::Interval) {
    PAWL_CHECK(span.end.empty() || span.start < span.end);
    cover(scope.boundaries, span, by);
  } else if (const auto key = scope.keys.try_emplace(span.start).first; (key->second += by) == 0) {
    scope.keys.erase(key);
  }
  if (scope.wholes == 0 && scope.keys.empty() && scope.boundaries.empty()) scopes_.erase(place);
}

bool SpanSet::overlaps(const Span& span) const {
  if (whole_groups_ > 0 || span.kind == Span::Kind::Group) return !empty();
  const auto found = scopes_.find(span.scope);
  if (found == scopes_.end()) return false;
  const Scope& scope = found->second;
  const auto boundary = scope.boundaries.upper_bound(span.start);
  if (scope.wholes > 0 || count_before(scope.boundaries, boundary) > 0) return true;
  if (span.kind == Span::Kind::Key) return scope.keys.contains(span.start);
  const auto is_inside = [&](const Counts& counts, Counts::const_iterator it) {
    return it != counts.end() && (span.end.empty() || it->first < span.end);
  };
  return is_inside(scope.boundaries, boundary) || is_inside(scope.keys, scope.keys.lower_bound(span.start));
}

bool SpanSet::overlaps(const Spans& spans) const {
  return !empty() && std::ranges::any_of(spans, [&](const Span& it) { return overlaps(it); });
}

bool SpanSet::has_whole_scope(std::string_view scope) const {
  const auto found = scopes_.find(scope);
  return whole_groups_ > 0 || (found != scopes_.end() && found->second.wholes > 0);
}

}  // namespace pawl::commit
