#include "sim/pawl/store/reply_order.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <span>

#include "core/base/marks.h"
#include "core/machine/roots.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"

namespace pawl::sim {
namespace {

/// The places of the serial order from `first` up to but excluding `end`.
struct SerialSpan {
  std::uint64_t first = 0;
  std::uint64_t end = 0;
};

std::span<const model::KeyWrite> history_of(const model::KeyName& key, const model::KeyHistory& keys) {
  const auto log = keys.logs().find(key);
  return log == keys.logs().end() ? std::span<const model::KeyWrite>() : std::span(log->second.writes);
}

/// From the first to the last time at which the key was as `is_shown` says. None if it never was.
std::optional<SerialSpan> span_where(std::span<const model::KeyWrite> writes, const auto& is_shown) {
  std::optional<SerialSpan> span;
  for (std::size_t at = 0; at < writes.size(); ++at)
    if (is_shown(writes[at]))
      span = {span ? span->first : writes[at].serial,
              at + 1 < writes.size() ? writes[at + 1].serial : UINT64_MAX};
  return span;
}

std::optional<SerialSpan> span_with_revision(std::span<const model::KeyWrite> writes,
                                             std::uint64_t revision) {
  return span_where(writes, [&](const model::KeyWrite& it) { return it.entry.revision == revision; });
}

/// A key with a time to live can be gone before the log says so.
SerialSpan span_without_key(std::span<const model::KeyWrite> writes) {
  const auto gone =
      span_where(writes, [](const model::KeyWrite& it) { return it.is_deletion() || it.expiry.at.ns != 0; });
  if (gone) return {0, gone->end};
  return {0, writes.empty() ? UINT64_MAX : writes.front().serial};
}

std::optional<model::KeyName> plain_key_of(const node::Ask& ask) {
  if (const auto* query = std::get_if<machine::Query>(&ask)) {
    const auto* get = store::request_as<store::GetKeyRequest>(*query);
    if (get == nullptr || *get != store::GetKeyRequest{.space = get->space, .key = get->key}) return {};
    return model::KeyName{get->space, get->key};
  }
  const auto& request = std::get<machine::Request>(ask);
  const auto* set = store::request_as<store::SetKeyRequest>(request.operation);
  if (set == nullptr || set->ephemeral || request.key || request.guard) return {};
  return model::KeyName{set->space, set->key};
}

}  // namespace

void ReplyOrder::booted(NodeId node) {
  std::erase_if(calls_, [&](const auto& it) { return std::get<NodeId>(it.second.pipeline) == node; });
  std::erase_if(pipelines_, [&](const auto& it) { return std::get<NodeId>(it.first) == node; });
}

void ReplyOrder::asked(NodeId node, const node::FromClient& input) {
  if (input.connection <= node::kNoPipeline || input.when_not_leader == node::WhenNotLeader::ReadStale)
    return;
  const std::optional<model::KeyName> key = plain_key_of(input.content);
  const auto root = std::visit([](const auto& it) { return machine::common_root(it); }, input.content);
  // Keys that move between groups have no partition key.
  if (!key || !root || key->first == model::kRangedSpace) return;
  // The port of any other connection puts the responses to writes in order itself.
  const bool is_read = std::holds_alternative<machine::Query>(input.content);
  if (!is_read && (input.connection & node::kMixesReadsAndWrites) == 0) return;
  const Call call{{node, input.connection, std::string(*root)}, *key, ++arrivals_};
  Pipeline& pipeline = pipelines_[call.pipeline];
  (is_read ? pipeline.reads : pipeline.writes).insert(call.arrival);
  calls_.insert_or_assign(input.client, call);
}

void ReplyOrder::answered(const node::ClientReply& reply, const model::KeyHistory& keys) {
  const auto found = calls_.extract(reply.client);
  if (!found) return;
  const Call& call = found.mapped();
  Pipeline& pipeline = pipelines_.at(call.pipeline);
  const bool is_read = pipeline.reads.erase(call.arrival) != 0;
  pipeline.writes.erase(call.arrival);
  if (!reply.outcome) return;
  const auto has_earlier = [&](const auto& pending) {
    return !pending.empty() && *pending.begin() < call.arrival;
  };
  if (has_earlier(pipeline.writes) || (is_read && has_earlier(pipeline.reads)))
    return report(call, reply, "an earlier request of the connection is still pending");

  const std::span<const model::KeyWrite> writes = history_of(call.key, keys);
  if (const auto* written = store::reply_as<store::WriteReply>(*reply.outcome)) {
    const auto span = written->applied ? span_with_revision(writes, written->revision) : std::nullopt;
    if (!span) return;
    if (span->first < pipeline.shown_by_reads)
      report(call, reply, "an earlier response has shown a write that came after this one");
    pipeline.shown_by_writes = std::max(pipeline.shown_by_writes, span->first);
  } else if (const auto* read = store::reply_as<store::GetKeyReply>(*reply.outcome)) {
    const auto span =
        read->entry ? span_with_revision(writes, read->entry->revision) : span_without_key(writes);
    if (!span) return;
    PAWL_SOMETIMES("oracle.order-of-pipelined-reads-is-checked", pipeline.shown_by_reads != 0);
    if (span->end <= std::max(pipeline.shown_by_reads, pipeline.shown_by_writes))
      report(call, reply, "an earlier response has shown a later state");
    pipeline.shown_by_reads = std::max(pipeline.shown_by_reads, span->first);
  }
}

void ReplyOrder::report(const Call& call, const node::ClientReply& reply, const char* fault) const {
  findings_->violated(oracle::kPipeline,
                      fmt::format("node {} responded to a pipelined request with {}, but {}",
                                  std::get<NodeId>(call.pipeline).value, to_text(reply.outcome), fault),
                      fault);
}

}  // namespace pawl::sim
