#include "real/edges/etcd/range.h"

#include <algorithm>

namespace pawl::real::etcd {
namespace {

constexpr std::int64_t kPageKeysMax = 10'000;

/// How many keys decide the response. Like etcd, a sort target without an order sorts only these.
std::int64_t keys_needed(const pb::RangeRequest& request) {
  if (request.count_only()) return 0;
  const bool is_filtered = request.min_mod_revision() != 0 || request.max_mod_revision() != 0 ||
                           request.min_create_revision() != 0 || request.max_create_revision() != 0;
  const bool is_reordered =
      request.sort_order() == pb::RangeRequest::DESCEND ||
      (request.sort_order() == pb::RangeRequest::ASCEND && request.sort_target() != pb::RangeRequest::KEY);
  if (is_filtered || is_reordered || request.limit() <= 0 || request.limit() == INT64_MAX) return INT64_MAX;
  return request.limit() + 1;
}

bool is_within(std::int64_t revision, std::int64_t min, std::int64_t max) {
  return revision >= min && (max == 0 || revision <= max);
}

bool precedes(const pb::KeyValue& a, const pb::KeyValue& b, pb::RangeRequest::SortTarget target) {
  switch (target) {
    case pb::RangeRequest::VERSION: return a.version() < b.version();
    case pb::RangeRequest::CREATE: return a.create_revision() < b.create_revision();
    case pb::RangeRequest::MOD: return a.mod_revision() < b.mod_revision();
    case pb::RangeRequest::VALUE: return a.value() < b.value();
    default: return a.key() < b.key();
  }
}

std::size_t memory_of(const pb::KeyValue& entry) {
  return sizeof entry + 2 * sizeof(std::string) + entry.key().size() + entry.value().size();
}

store::ScanKeysRequest scan_of(const pb::RangeRequest& request, std::uint64_t revision) {
  auto scan = request_for<store::ScanKeysRequest>(key_range(request));
  scan.limit = static_cast<std::uint32_t>(std::clamp<std::int64_t>(keys_needed(request), 1, kPageKeysMax));
  scan.revision = revision;
  scan.omit_values = !needs_values(request);
  return scan;
}

}  // namespace

bool RangeBuilder::wants_more() const { return matches_ < keys_needed(request_); }

void RangeBuilder::add(pb::KeyValue entry) {
  if (!wants_more() ||
      !is_within(entry.mod_revision(), request_.min_mod_revision(), request_.max_mod_revision()) ||
      !is_within(entry.create_revision(), request_.min_create_revision(), request_.max_create_revision()))
    return;
  ++matches_;
  memory_.add(memory_of(entry));
  entries_.push_back(std::move(entry));
  if (request_.limit() > 0 && std::ssize(entries_) / 2 > request_.limit()) keep_best();
}

void RangeBuilder::keep_best() {
  const bool descends = request_.sort_order() == pb::RangeRequest::DESCEND;
  const auto target = request_.sort_target();
  if (descends || target != pb::RangeRequest::KEY) {
    std::ranges::sort(entries_, [&](const pb::KeyValue& a, const pb::KeyValue& b) {
      if (precedes(a, b, target)) return !descends;
      return precedes(b, a, target) ? descends : a.key() < b.key();
    });
  }
  for (; request_.limit() > 0 && std::ssize(entries_) > request_.limit(); entries_.pop_back())
    memory_.set(memory_.bytes() - memory_of(entries_.back()));
}

void RangeBuilder::finish(pb::RangeResponse& response) {
  keep_best();
  response.set_more(matches_ > std::ssize(entries_));
  for (pb::KeyValue& entry : entries_) {
    if (request_.keys_only()) entry.clear_value();
    *response.add_kvs() = std::move(entry);
  }
}

bool needs_values(const pb::RangeRequest& request) {
  return !request.count_only() && (!request.keys_only() || request.sort_target() == pb::RangeRequest::VALUE);
}

machine::StoreOperation first_read(const pb::RangeRequest& request, std::uint64_t revision) {
  if (is_single_key(request))
    return store::operation({store::GetKeyRequest{
        .space = kSpace, .key = request.key(), .revision = revision, .omit_value = !needs_values(request)}});
  store::ScanKeysRequest scan = scan_of(request, revision);
  scan.count = true;
  return store::operation({std::move(scan)});
}

Task<Status> finish_read(Context& context, const pb::RangeRequest& request, const machine::StoreResult& first,
                         pb::RangeResponse& response) {
  RangeBuilder builder(request, context.memory);
  if (const auto* found = store::reply_as<store::GetKeyReply>(first)) {
    set_revision(response, found->revision);
    response.set_count(found->entry ? 1 : 0);
    if (found->entry) builder.add(key_value(*found->entry));
    builder.finish(response);
    co_return kOk;
  }
  const auto& page = reply_in<store::ScanKeysReply>(first);
  set_revision(response, page.revision);
  response.set_count(as_signed(page.count));
  for (const store::KeyValue& entry : page.entries) builder.add(key_value(entry));
  if (!page.next.empty() && builder.wants_more()) {
    store::ScanKeysRequest rest = scan_of(request, page.revision);
    rest.start = page.next;
    const KeyVisitor add = [&](const store::KeyValue& entry) {
      builder.add(key_value(entry));
      return builder.wants_more();
    };
    if (Status status = co_await for_each_key(context, rest, add); !status.ok()) co_return status;
  }
  builder.finish(response);
  co_return kOk;
}

Task<Status> read_range(Context& context, const pb::RangeRequest& request, std::uint64_t revision,
                        pb::RangeResponse& response) {
  const machine::Outcome first = co_await context.query(first_read(request, revision));
  if (!first) co_return status_of(first);
  co_return co_await finish_read(context, request, std::get<machine::StoreResult>(*first), response);
}

Task<Status> for_each_key(Context& context, const store::ScanKeysRequest& first, const KeyVisitor& visit) {
  store::ScanKeysRequest scan = first;
  if (scan.limit == 0) scan.limit = kPageKeysMax;
  while (context.memory.fits()) {
    const machine::Outcome outcome = co_await context.run(scan);
    if (!outcome) co_return status_of(outcome);
    const auto& page = reply_in<store::ScanKeysReply>(*outcome);
    if (!std::ranges::all_of(page.entries, std::cref(visit)) || page.next.empty()) co_return kOk;
    scan.start = page.next;
    if (!scan.of_session) scan.revision = page.revision;
  }
  co_return kTooManyRequests;
}

}  // namespace pawl::real::etcd
