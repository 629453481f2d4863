#include "core/machine/commit/spans.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/overloaded.h"
#include "core/machine/commit/operations.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/values_query.h"

namespace pawl::commit {
namespace {

/// No partition key contains a tag.
constexpr std::string_view kStreamScope = "{streams}";

/// Collects the spans of one request.
class SpanBuilder {
 public:
  enum class Extent : std::uint8_t { Everything, KeysOnly };
  explicit SpanBuilder(Extent extent = Extent::Everything) : extent_(extent) {}

  void add(const machine::Request& request) {
    std::visit([&](const auto& it) { add(it); }, request.operation);
    if (request.guard) add_partition_of(request.guard->lock, false);
  }
  void add(const machine::Query& query) {
    const auto add_read = Overloaded{
        [&](const machine::SequenceGet& it) { add_key("", it.name, false); },
        [&](const machine::SequenceList& it) { add_range("", store::range_of(it.prefix, "", ""), false); },
        [&](const machine::StoreOperation& it) {
          // footprint.cc explains the special cases.
          const Claims claims = claims_of(query);
          if (store::request_as<store::ListRangesRequest>(it) != nullptr)
            add_key(claims.front().root, claims.front().key, false);
          else if (!claims.empty())
            add(it);
        },
        [](const auto&) {}};
    std::visit(add_read, query);
  }
  void add(const Prepare& prepare) {
    for (const Claim& claim : prepare.claims) add_claim(claim);
    if (prepare.part) add(*prepare.part);
    if (prepare.transfer) add_range(prepare.transfer->space, {}, true);
    if (prepare.guard) add_partition_of(prepare.guard->lock, false);
  }
  void add(const machine::Condition& condition) {
    std::visit(Overloaded{[&](const machine::StoreCondition& it) {
                            add_selection(it.name, store::selection_of(*it.compare), false);
                          },
                          [&](const auto& it) { add_key("", it.name, false); }},
               condition);
  }
  void add_sequence(std::string_view name, bool writes) {
    add_partition_of(name, writes);
    add_key("", name, writes);
  }
  /// `name` is as in machine::StoreOperation.
  void add_selection(std::string_view name, const store::Selection& keys, bool writes) {
    const auto add_in = [&](std::string_view scope) {
      if (keys.key.empty())
        add_range(scope, store::range_of(keys.prefix, keys.start, keys.end), writes);
      else
        add_key(scope, keys.key, writes);
    };
    // Every write to a named space takes its next revision, which every read reports.
    if (!store::spans_groups(keys.space) && extent_ == Extent::Everything)
      return add_range(keys.space, {}, writes);
    add_in(keys.space);
    if (keys.space.empty() && !name.empty() && extent_ == Extent::Everything) add_in(machine::root_of(name));
  }
  void add_key(std::string_view scope, std::string_view key, bool writes) {
    spans_.push_back({Span::Kind::Key, std::string(scope), std::string(key), {}, writes});
  }

  /// Overlapping intervals are merged, so that a SpanSet takes them in linear time.
  Spans take() {
    std::ranges::sort(intervals_, {}, [](const Span& it) { return std::tie(it.scope, it.writes, it.start); });
    for (auto next = intervals_.begin(); next != intervals_.end();) {
      Span merged = std::move(*next);
      for (++next; next != intervals_.end() && next->scope == merged.scope && next->writes == merged.writes &&
                   (merged.end.empty() || next->start <= merged.end);
           ++next)
        merged.end = store::later_end(merged.end, next->end);
      spans_.push_back(std::move(merged));
    }
    return std::move(spans_);
  }

 private:
  void add(const machine::Transaction& transaction) {
    for (const machine::Condition& condition : transaction.conditions) add(condition);
    for (const machine::Branch branch : machine::kBranches)
      for (const machine::Step& step : steps_of(transaction, branch))
        std::visit([&](const auto& it) { add(it); }, step);
  }
  void add(const machine::CommitOperation& operation) {
    std::visit(Overloaded{[&](const Prepare& it) {
                            if (it.replaces == 0) add(it);
                          },
                          [&](const Pin& it) {
                            for (const Claim& claim : it.claims) add_claim(claim);
                          },
                          [&](const LoggedRead& it) { add(*it.query); },
                          [&](const Probe& it) { add(*it.part); }, [](const auto&) {}},
               operation.request->value);
  }
  void add(const machine::StoreOperation& operation) {
    const auto add_request = [&]<class Request>(const Request& request) {
      if constexpr (store::StreamRequest<Request>)
        add_stream(operation.name, request);
      else if constexpr (!std::is_same_v<Request, store::Receipt>)
        add_keys(operation.name, request);
    };
    std::visit(add_request, operation.step->value);
  }
  /// A hold saves the counter of a sequence that it reads, and restores it at Finish.
  void add(const machine::SequenceGet& get) { add_sequence(get.name, false); }
  template <class Change>
    requires requires(Change it) { it.name; }
  void add(const Change& change) {
    if constexpr (machine::kChangesLocks<Change>)
      add_partition_of(change.name, true);
    else
      add_sequence(change.name, true);
  }

  template <class Request>
  void add_keys(const std::string& name, const Request& request) {
    if constexpr (Request::kWrites && requires { request.include_sequence; })
      if (request.include_sequence) add_partition_of(name, true);
    add_selection(name, store::selection_of(request), Request::kWrites);
  }
  void add_keys(const std::string& name, const store::SetKeyRequest& set) {
    const bool is_numbered = set.append_number || set.sequential;
    if (set.session || is_numbered) add_partition_of(name, true);
    if (set.number_only) return;
    add_selection(name, is_numbered ? store::Selection{set.space, {}, set.key} : store::selection_of(set),
                  true);
  }

  void add_keys(const std::string& /*name*/, const store::ValuesQuery& query) {
    store::for_each_key(query, [&](std::string_view key) { add_selection(key, {"", key}, false); });
  }

  void add_keys(const std::string& name, const store::DeleteCounterRequest& request) {
    add_partition_of(name, true);
    // It fails while keys have the prefix.
    add_selection(name, {request.space, {}, request.key}, false);
  }

  template <class Request>
  void add_stream(const std::string& name, const Request& request) {
    if constexpr (std::is_same_v<Request, store::ListStreamsRequest>) {
      add_range(kStreamScope, store::range_of(request.prefix, request.start, "{"), false);
    } else if (!name.empty()) {
      add_key(kStreamScope, name, Request::kWrites);
    } else {
      add_key(kStreamScope, request.stream, Request::kWrites);
      add_range(kStreamScope, store::range_of(store::partition_prefix(request.stream), "", ""),
                Request::kWrites);
    }
  }

  void add_claim(const Claim& claim) {
    if (!claim.prefix.empty()) add_range("", store::range_of(claim.prefix, "", ""), claim.writes);
    if (extent_ == Extent::Everything && (claim.prefix.empty() || !claim.root.empty()))
      spans_.push_back(spans_of_claims({claim}).front());
  }
  void add_partition_of(std::string_view name, bool writes) {
    if (!name.empty() && extent_ == Extent::Everything) add_range(machine::root_of(name), {}, writes);
  }
  void add_range(std::string_view scope, store::KeyRange range, bool writes) {
    if (!range.contains(range.start)) return;
    intervals_.push_back(
        {Span::Kind::Interval, std::string(scope), std::move(range.start), std::move(range.end), writes});
  }

  Extent extent_;
  Spans spans_;
  Spans intervals_;
};

Spans build(const auto& source, SpanBuilder::Extent extent = SpanBuilder::Extent::Everything) {
  SpanBuilder builder(extent);
  builder.add(source);
  return builder.take();
}

bool is_range_step(const machine::StoreOperation& operation) {
  const auto is_range = []<class Request>(const Request&) {
    return requires(Request it) { it.prefix; } || std::is_same_v<Request, store::DeleteStreamRequest> ||
           std::is_same_v<Request, store::TrimStreamRequest> ||
           std::is_same_v<Request, store::DeleteSpaceRequest> ||
           std::is_same_v<Request, store::ImportRequest>;
  };
  return std::visit(is_range, operation.step->value);
}

bool has_range_parts(const machine::Transaction& transaction) {
  for (const machine::Condition& condition : transaction.conditions)
    if (const auto* it = std::get_if<machine::StoreCondition>(&condition);
        it != nullptr && it->compare->key.empty())
      return true;
  for (const machine::Branch branch : machine::kBranches)
    for (const machine::Step& step : steps_of(transaction, branch))
      if (const auto* it = std::get_if<machine::StoreOperation>(&step); it != nullptr && is_range_step(*it))
        return true;
  return false;
}

}  // namespace

Spans spans_of(const machine::Request& request) { return build(request); }
Spans spans_of(const machine::Query& query) { return build(query); }
Spans spans_of(const Prepare& prepare) { return build(prepare); }
Spans key_spans_of(const machine::Request& request) { return build(request, SpanBuilder::Extent::KeysOnly); }
Spans key_spans_of(const machine::Condition& condition) {
  return build(condition, SpanBuilder::Extent::KeysOnly);
}

Spans spans_for_expiry(std::string_view space, std::string_view key) {
  SpanBuilder builder;
  if (space == store::kSequenceExpiries)
    builder.add_sequence(key, true);
  else if (space == store::kStreamSpace)
    builder.add_key(kStreamScope, key.substr(0, key.find('}') + 1), true);
  else
    builder.add_selection(key, {space, key}, true);
  return builder.take();
}

Spans in_waiting_order(Spans spans) {
  for (Span& span : spans)
    if (!span.scope.empty() && span.scope != kStreamScope && !store::is_ranged(span.scope))
      span = {.scope = std::move(span.scope)};
  return spans;
}

Spans spans_of_claims(const Claims& claims) {
  Spans spans;
  spans.reserve(claims.size());
  for (const Claim& claim : claims) {
    const Span::Kind kind = claim.key.empty() ? Span::Kind::Interval : Span::Kind::Key;
    spans.push_back({claim.root.empty() ? Span::Kind::Group : kind, claim.root, claim.key, {}, claim.writes});
  }
  return spans;
}

bool has_ranges(const machine::Request& request) {
  if (const auto* it = std::get_if<machine::StoreOperation>(&request.operation)) return is_range_step(*it);
  if (const auto* it = std::get_if<machine::Transaction>(&request.operation)) return has_range_parts(*it);
  if (const auto* it = request_as<Prepare>(request)) return it->replaces == 0 && has_range_parts(*it->part);
  if (const auto* it = request_as<Probe>(request)) return has_range_parts(*it->part);
  const auto* read = request_as<LoggedRead>(request);
  return read != nullptr && has_ranges(*read->query);
}

bool has_ranges(const machine::Transaction& transaction) { return has_range_parts(transaction); }

bool has_ranges(const machine::Query& query) {
  return store::request_as<store::ScanKeysRequest>(query) != nullptr;
}

}  // namespace pawl::commit
