#include "tests/etcd_sim/history.h"

#include <algorithm>

namespace pawl::etcd_sim {
namespace {

constexpr const char* kSpace = "etcd";

pb::KeyValue key_value_of(const store::KeyValue& entry) {
  pb::KeyValue result;
  result.set_key(entry.key);
  result.set_value(std::string(entry.value.view()));
  result.set_create_revision(static_cast<std::int64_t>(entry.create_revision));
  result.set_mod_revision(static_cast<std::int64_t>(entry.revision));
  result.set_version(static_cast<std::int64_t>(entry.version));
  if (entry.session)
    result.set_lease(std::stoll(entry.session->lock.substr(entry.session->lock.find('/') + 1), nullptr, 16));
  return result;
}

}  // namespace

std::int64_t History::revision() const { return static_cast<std::int64_t>(state_.keys.revision(kSpace)); }

std::int64_t History::compacted_revision() const {
  return static_cast<std::int64_t>(
      std::max(state_.objects.back().compaction(kSpace).revision, state_.horizon({kSpace}).first_read));
}

Keys History::at(std::int64_t revision) const {
  Keys keys;
  for (const sim::model::KeyWrite* write :
       state_.keys.live({kSpace}, {.revision = static_cast<std::uint64_t>(revision)}))
    keys[write->entry.key] = key_value_of(write->entry);
  return keys;
}

std::vector<pb::Event> History::events(std::int64_t first, std::int64_t last) const {
  std::map<std::pair<std::int64_t, std::uint32_t>, pb::Event> by_position;
  for (const auto& [name, log] : state_.keys.logs()) {
    if (name.first != kSpace) continue;
    const sim::model::KeyWrite* previous = nullptr;
    for (const sim::model::KeyWrite& write : log.writes) {
      if (const auto revision = static_cast<std::int64_t>(write.entry.revision);
          revision >= first && revision <= last) {
        pb::Event& event = by_position[{revision, write.ordinal.value_or(0)}];
        event.set_type(write.is_deletion() ? pb::Event::DELETE : pb::Event::PUT);
        *event.mutable_kv() = key_value_of(write.entry);
        if (previous != nullptr) *event.mutable_prev_kv() = key_value_of(previous->entry);
      }
      previous = write.is_deletion() ? nullptr : &write;
    }
  }
  std::vector<pb::Event> events;
  for (auto& [position, event] : by_position) events.push_back(std::move(event));
  return events;
}

}  // namespace pawl::etcd_sim
