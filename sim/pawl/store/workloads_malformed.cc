// Store requests that each break one documented rule. The oracle asks the core whether a request is
// well-formed, so only these show a rule that the core has lost.

#include <string>
#include <vector>

#include "core/machine/store/operations.h"
#include "sim/pawl/client/session.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/key_history.h"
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
          {store::SplitRangeRequest{.space = "a", .key = "k"}},
          {Set{.space = std::string(129, 's'), .key = "k"}},
          {Set{.key = "k", .if_absent = true, .if_revision = 1}},
          {Set{.key = "k", .if_absent = true, .if_value = Bytes("v")}},
          {Set{.key = "k", .expire_at_ms = 1, .keep_ttl = true}},
          {Set{.key = "{a}k", .keep_ttl = true, .session = machine::Guard{"a/lock", 1}}},
          {Set{.key = "{a}k", .session = machine::Guard{"a/\n", 1}}},
          {Set{.key = "k", .min_number = 1}},
          {Set{.key = "k", .if_present = true, .sequential = true}},
          {Set{.key = "k", .if_revision = 1, .sequential = true}},
          {Set{.key = "k", .if_value = Bytes("v"), .sequential = true}},
          {Set{.key = "k", .keep_ttl = true, .sequential = true}},
          {Set{.key = "k", .keep_value = true, .sequential = true}},
          {Set{.key = std::string(store::kKeySizeMax / 2 + 1, 'k'), .sequential = true}},
          {Set{.key = "{a}k", .session = machine::Guard{"a/lock", 1}, .ephemeral = true}},
          {Set{.key = "{a}k", .ephemeral = true, .sequential = true}},
          {store::DeleteKeyRequest{.key = "k", .include_sequence = true, .ephemeral = true}},
          {store::ExtendKeyRequest{.key = "k", .ttl_ms = 1, .persist = true}},
          {store::DeleteSpaceRequest{"etcd"}}};
}

std::vector<store::Step> malformed_ranged_writes() {
  const std::string space = model::kRangedSpace;
  using Set = store::SetKeyRequest;
  return {{Set{.space = space, .key = "k", .session = machine::Guard{space + "/lock", 1}}},
          {Set{.space = space, .key = "k", .ephemeral = true}},
          {Set{.space = space, .key = "k", .sequential = true}},
          {store::CompactRequest{.space = space, .revision = 1}},
          {store::ImportRequest{.space = space}},
          {store::DeleteSpaceRequest{space}},
          {store::DeleteCounterRequest{space, "k"}},
          {store::MoveRangeRequest{space, "k"}},
          {store::MoveRangeRequest{space, "k", 0, true}}};
}

std::vector<store::Step> malformed_stream_writes() {
  using Append = store::AppendStreamRequest;
  return {{store::CreateStreamRequest{"no spaces"}},
          {store::CreateStreamRequest{std::string(129, 's')}},
          {store::CommitOffsetRequest{"s", "no spaces"}},
          {Append{.stream = "s"}},
          {Append{.stream = "s", .values = {"v"}, .if_offset = 0}},
          {Append{.stream = "s", .values = {"v"}, .key = std::string(store::kKeySizeMax + 1, 'k')}}};
}

std::vector<store::Step> malformed_imports() {
  using Import = store::ImportRequest;
  using Key = store::ImportedKey;
  const Key key{.key = "k", .revision = 2, .create_revision = 1, .version = 1};
  const store::ImportedLease lease{.name = "a/lease", .lease_ms = 1000};
  std::vector<store::Step> all{{Import{.space = "a", .progress = "p"}},
                               {Import{.space = "a", .leases = {lease}}},
                               {Import{.space = "a", .keys = {key}}},
                               {Import{.space = "a", .finish_at = 2}},
                               {Import{.space = "a", .step = 1, .keys = {key}, .finish_at = 2}},
                               {Import{.space = "a", .step = 1, .keys = {key, key}}},
                               {Import{.space = "a", .step = 1, .leases = {lease, lease}}}};
  for (const char* name : {"b/lease", "a", "a/{b}", "a/\n"})
    all.push_back({Import{.space = "a", .step = 1, .leases = {{.name = name, .lease_ms = 1000}}}});
  for (const Key& it :
       {Key{}, Key{std::string(store::kKeySizeMax + 1, 'k')}, Key{.key = "k", .revision = 1},
        Key{.key = "k", .revision = 1, .version = 1},
        Key{.key = "k", .revision = 1, .create_revision = 2, .version = 1},
        Key{.key = "k", .revision = UINT64_MAX, .create_revision = 1, .version = 1},
        Key{.key = "k", .revision = 1, .create_revision = 1, .version = 1, .lease = "b/lease"}})
    all.push_back({Import{.space = "a", .step = 1, .keys = {it}}});
  return all;
}

std::vector<store::Step> malformed_reads() {
  using Scan = store::ScanKeysRequest;
  const machine::Guard session{"a/lock", 1};
  return {{Scan{.revision = 1, .as_of = 1}},
          {Scan{.of_session = session}},
          {Scan{.during_import = true}},
          {Scan{.space = "a", .count = true, .of_session = session}},
          {Scan{.space = "#spaces", .revision = 1}},
          {Scan{.space = "#spaces", .as_of = 1}},
          {Scan{.space = "#spaces", .count = true}},
          {Scan{.space = "#spaces", .ephemeral = true}},
          {Scan{.space = "#spaces", .of_session = session}},
          {Scan{.space = "#spaces", .during_import = true}},
          {store::GetKeyRequest{.key = "k", .revision = 1, .ephemeral = true}},
          {store::GetKeyRequest{.key = "k", .as_of = 1, .ephemeral = true}},
          {store::ValuesQuery{.key = "k"}},
          {store::ListRangesRequest{.space = "a"}},
          {store::ListRangesRequest{.space = model::kRangedSpace, .start = "a"}},
          {store::ListRangesRequest{.space = model::kRangedSpace, .omit_sizes = true, .group = 0}}};
}

std::vector<machine::Transaction> malformed_transactions() {
  const machine::StoreOperation get = store::operation({store::GetKeyRequest{.key = "k"}});
  const machine::StoreOperation ephemeral =
      store::operation({store::GetKeyRequest{.key = "k", .ephemeral = true}});
  const machine::StoreOperation receipt = store::operation({store::Receipt{.key = "k"}});
  const machine::StoreOperation next = store::operation({store::Receipt{.key = "k", .next_revision = true}});
  std::vector<machine::Transaction> all{
      {{}, {next}},
      {{}, {get, next}},
      {{}, {get, ephemeral}},
      {{}, {receipt}, std::vector<machine::Step>{get}},
      {{store::condition({.key = "k", .target = store::Target::UnchangedSince, .ephemeral = true})},
       {ephemeral}},
      {{store::condition({.space = model::kRangedSpace, .key = "k", .ephemeral = true})}, {ephemeral}}};
  for (const store::Step& step :
       {store::Step{store::CompactRequest{.space = "a", .revision = 1}},
        store::Step{store::ScanKeysRequest{.space = "#spaces"}},
        store::Step{store::ScanKeysRequest{.space = "a", .during_import = true}},
        store::Step{store::ScanKeysRequest{.space = "a", .of_session = machine::Guard{"a/lock"}}}})
    all.push_back({{}, {store::operation(step)}});
  for (const store::KeyCompare& compare :
       {store::KeyCompare{.key = "k", .start = "a"}, store::KeyCompare{.key = "k", .end = "z"},
        store::KeyCompare{.space = "no spaces", .key = "k"},
        store::KeyCompare{.space = model::kRangedSpace, .prefix = "k"},
        store::KeyCompare{.key = std::string(store::kKeySizeMax + 1, 'k')}})
    all.push_back({{store::condition(compare)}, {get}});
  return all;
}

void send_malformed(PawlSession& me, const node::Ask& ask) {
  const machine::Outcome outcome = me.ask(ask, seconds(1));
  if (outcome || outcome.error().code != ErrorCode::InvalidArgument)
    me.blame("a malformed request was not refused as invalid: " + to_text(ask));
}

std::vector<node::Ask> malformed_requests() {
  std::vector<node::Ask> all;
  const auto add = [&](machine::Operation operation) {
    all.emplace_back(machine::Request{std::nullopt, std::move(operation)});
  };
  for (const auto& steps :
       {malformed_writes(), malformed_ranged_writes(), malformed_stream_writes(), malformed_imports()})
    for (const store::Step& step : steps) {
      add(store::operation(step));
      add(machine::Transaction{{}, {store::operation(step)}});
    }
  for (const store::Step& step : malformed_reads()) all.emplace_back(machine::Query(store::operation(step)));
  for (const machine::Transaction& transaction : malformed_transactions()) add(transaction);
  add(store::operation({store::Receipt{.key = "k"}}));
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
  send_malformed(me, all[me.choices().choose("store.malformed", all.size())]);
}

void send_all_malformed_store_requests(PawlSession& me) {
  for (const node::Ask& ask : malformed_requests()) send_malformed(me, ask);
}

}  // namespace pawl::sim
