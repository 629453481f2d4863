#include "sim/pawl/oracle/pipeline_order.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/marks.h"
#include "core/node/group/write_size.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"

namespace pawl::sim {

void PipelineOrder::asked(NodeId node, const node::FromClient& input) {
  const auto* request = std::get_if<machine::Request>(&input.content);
  if (request == nullptr) return;
  const bool forwards = input.when_not_leader == node::WhenNotLeader::Forward;
  const Pipeline pipeline{node, boots_[node], input.connection};
  const bool is_large = node::is_large_write(machine::size_bytes(*request));
  if (is_large && input.connection != node::kNoPipeline) with_large_writes_.insert(pipeline);
  const Position position{pipeline, ++arrivals_, is_large || with_large_writes_.contains(pipeline)};
  if (request->key) {
    const auto [known, is_new] = by_key_.try_emplace(*request->key, position);
    if (!is_new || !forwards) known->second.reset();
  } else if (forwards && std::holds_alternative<machine::LockRenew>(request->operation)) {
    renewals_.insert_or_assign(input.client, position);
  }
}

void PipelineOrder::answered(const node::ClientReply& reply) {
  const auto renewal = renewals_.extract(reply.client);
  if (renewal.empty() || !reply.outcome) return;
  if (const auto* locked = std::get_if<machine::Locked>(&*reply.outcome))
    for (const Pipeline& pipeline : pipelines_of(renewal.mapped()))
      note_use(pipeline, locked->lock.name, locked->lock.token, {.renewed = renewal.mapped().arrival});
}

std::vector<PipelineOrder::Pipeline> PipelineOrder::pipelines_of(const Position& position) {
  std::vector<Pipeline> pipelines;
  if (!position.may_wait) pipelines.push_back({position.pipeline.node, position.pipeline.boot});
  if (position.pipeline.connection != node::kNoPipeline) pipelines.push_back(position.pipeline);
  return pipelines;
}

void PipelineOrder::committed(const CommittedEntry& entry) {
  for (std::size_t i = 0; i < entry.requests.size(); ++i) {
    const machine::Request& request = entry.requests[i];
    const std::optional<Position> position = request.key ? by_key_[*request.key] : std::nullopt;
    if (!position) continue;
    for (const Pipeline& pipeline : pipelines_of(*position))
      check_order(entry, i, pipeline, position->arrival);
  }
}

void PipelineOrder::check_order(const CommittedEntry& entry, std::size_t at, const Pipeline& pipeline,
                                std::uint64_t arrival) {
  const machine::Request& request = entry.requests[at];
  Done& latest = latest_[pipeline];
  PAWL_SOMETIMES("oracle.pipeline-order-is-checked", latest.arrival != 0);
  if (arrival < latest.arrival)
    findings_->violated(
        oracle::kPipeline,
        fmt::format("{} took effect in entry {}, after a request in entry {} that node {} received later",
                    to_text(node::Ask(request)), entry.index.value, latest.index.value, pipeline.node.value),
        "reordered in the log");
  latest = {arrival, entry.index};
  const auto* release = std::get_if<machine::LockRelease>(&request.operation);
  const machine::Outcome& outcome = entry.outcomes[at];
  if (release != nullptr && outcome && std::holds_alternative<machine::Released>(*outcome))
    note_use(pipeline, release->name, release->token, {.released = arrival});
}

void PipelineOrder::note_use(const Pipeline& pipeline, const std::string& lock, std::uint64_t token,
                             ClaimUse use) {
  ClaimUse& known = claims_[{pipeline, lock, token}];
  known = {std::min(known.released, use.released), std::max(known.renewed, use.renewed)};
  if (known.released < known.renewed)
    findings_->violated(oracle::kPipeline,
                        fmt::format("node {} received a release and then a renewal of lock {} (token {}), "
                                    "and both succeeded",
                                    pipeline.node.value, lock, token));
}

}  // namespace pawl::sim
