// Store requests that each break one documented rule. The oracle asks the core whether a request is
// well-formed, so only these show a rule that the core has lost.

#include <string>
#include <vector>

#include "core/machine/store/operations.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/workloads.h"

namespace pawl::sim {
namespace {

std::vector<store::Step> malformed_writes() {
  using Set = store::SetKeyRequest;
  return {{Set{}},
          {Set{.space = "no spaces", .key = "k"}},
          {Set{.key = "k", .if_absent = true, .if_present = true}},
          {Set{.key = "k", .ttl_ms = 1, .expire_at_ms = 1}},
          {Set{.key = "k", .ttl_ms = 1, .keep_ttl = true}},
          {Set{.key = "k", .value = Bytes("v"), .keep_value = true}},
          {Set{.key = "k", .append_number = true}},
          {Set{.key = "k", .digits = 3}},
          {Set{.key = "k", .number_only = true}},
          {Set{.key = "{a}k", .session = machine::Guard{"b/lock", 1}}},
          {store::ExtendKeyRequest{.key = "k"}},
          {store::IncrementKeyRequest{.key = "k", .delta = "one"}},
          {store::IncrementKeyRequest{.key = "k", .delta = "1e30", .fractional = true}},
          {store::DeleteRangeRequest{}},
          {store::CompactRequest{.space = "a"}},
          {store::CreateStreamRequest{}},
          {store::SplitRangeRequest{.space = "a", .key = "k"}}};
}

std::vector<node::Ask> malformed_requests() {
  std::vector<node::Ask> all;
  const auto add = [&](machine::Operation operation) {
    all.emplace_back(machine::Request{std::nullopt, std::move(operation)});
  };
  for (const store::Step& step : malformed_writes()) {
    add(store::operation(step));
    add(machine::Transaction{{}, {store::operation(step)}});
  }
  const machine::StoreOperation get = store::operation({store::GetKeyRequest{.key = "k"}});
  add(get);
  add(machine::Transaction{{}, {store::operation({store::GetKeyRequest{.key = "k", .as_of = 1}})}});
  add(machine::Transaction{{}, {get, store::operation({store::Receipt{.key = "k"}})}});
  add(machine::Transaction{{store::condition({.key = "k", .prefix = "k"})}, {get}});
  add(machine::Transaction{{store::condition({.prefix = "k"})}, {get}});
  all.emplace_back(machine::Query(store::operation({store::DeleteKeyRequest{.key = "k"}})));
  all.emplace_back(
      machine::Query(store::operation({store::GetKeyRequest{.key = "k", .revision = 1, .as_of = 1}})));
  return all;
}

}  // namespace

void send_malformed_store_request(PawlSession& me) {
  const std::vector<node::Ask> all = malformed_requests();
  const node::Ask& ask = all[me.choices().choose("store.malformed", all.size())];
  if (me.ask(ask, seconds(1))) me.blame("a malformed request succeeded: " + to_text(ask));
}

}  // namespace pawl::sim
