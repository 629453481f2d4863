// Imports a space amid the other clients. Several importers can meet, and each may leave its import
// unfinished.

#include <fmt/format.h>

#include <map>

#include "core/machine/store/operations.h"
#include "sim/pawl/store/generator.h"
#include "sim/pawl/store/oracle.h"
#include "sim/pawl/store/workloads.h"

namespace pawl::sim {
namespace {

std::optional<store::ImportReply> send_step(PawlSession& me, const store::ImportRequest& step) {
  machine::Outcome outcome = me.ask(machine::Request{me.fresh_key(), store::operation({step})}, seconds(1));
  // While the cluster's clock is behind, it may have no room for this client's keys, or find them too new.
  if (!outcome &&
      (outcome.error().code == ErrorCode::KeysFull || outcome.error().code == ErrorCode::KeyFromFuture))
    outcome = me.ask(machine::Request{std::nullopt, store::operation({step})}, seconds(1));
  const auto* reply = outcome ? store::reply_as<store::ImportReply>(*outcome) : nullptr;
  return reply == nullptr ? std::nullopt : std::optional(*reply);
}

/// `top` is the revision of the other store.
void draw_data(StoreGenerator& draw, std::uint64_t top, store::ImportRequest& step) {
  for (const char* name : {"/lease", "/lock"})
    if (draw.chance("import.has_lease", 50))
      step.leases.push_back(
          {step.space + name, "",
           draw.chance("import.removes_lease", 25) ? 0 : 100 + draw.below("import.lease", 400)});
  for (const char* name : {"i", "k", "mk"}) {
    if (!draw.chance("import.has_key", 60)) continue;
    store::ImportedKey& key = step.keys.emplace_back(store::ImportedKey{name});
    if (draw.chance("import.deletes", 20)) continue;
    key.value = draw.value();
    key.revision = 1 + draw.below("import.revision", top);
    key.create_revision = 1 + draw.below("import.create_revision", key.revision);
    key.version = 1 + draw.below("import.version", 9);
    if (!step.leases.empty() && draw.chance("import.attaches", 50)) key.lease = step.leases.front().name;
  }
}

}  // namespace

void import_space(PawlSession& me, StoreGenerator& draw) {
  const std::string space = draw.space();
  submit_store_write(
      me, draw, store::operation({store::DeleteRangeRequest{.space = space, .start = std::string(1, '\0')}}));
  std::optional<store::ImportReply> reply = send_step(me, {space});
  const std::uint64_t top = (reply ? reply->revision : 0) + 1 + draw.below("import.ahead", 20);
  for (std::uint64_t left = draw.below("import.steps", 4); reply && left > 0; --left) {
    store::ImportRequest step{space, reply->step, fmt::format("{} {}", me.number(), left)};
    draw_data(draw, top, step);
    if (const auto next = send_step(me, step)) reply = next;
    // Longer than some leases.
    if (draw.chance("import.pauses", 10)) me.sleep(milliseconds(200));
  }
  if (reply)
    send_step(me, {.space = space, .step = reply->step, .finish_at = top - draw.below("import.behind", 2)});
  finish_imports(me);
}

void finish_imports(PawlSession& me) {
  // A copy, because the model changes while this client waits.
  const std::map<std::string, model::Import> imports =
      me.store_oracle().order().state().objects.back().imports;
  for (const auto& [space, import] : imports)
    if (const auto reply = send_step(me, {space}))
      send_step(
          me, {.space = space, .step = reply->step, .finish_at = std::max(reply->revision, import.highest)});
}

}  // namespace pawl::sim
