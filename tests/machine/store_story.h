#pragma once
// A Story for the store. Its checkpoints go through the wire format to a map that stands for the disk.

#include <map>
#include <string>
#include <utility>

#include "core/machine/store/operations.h"
#include "core/machine/validate.h"
#include "core/wire/row.h"
#include "tests/machine/story.h"

namespace pawl::store {

class StoreStory : public machine::Story {
 public:
  machine::Outcome run(Step step) {
    const machine::StoreOperation it = operation(std::move(step));
    if (writes(it)) return submit(it);
    if (auto valid = validate(machine::Query(it)); !valid) return std::unexpected(valid.error());
    return machine.query(it, now);
  }
  machine::Outcome submit(const machine::Operation& it, const machine::Key& key = {}) {
    if (auto valid = validate(machine::Request{key, it}); !valid) return std::unexpected(valid.error());
    return ask(it, key);
  }
  /// Throws if the request fails.
  template <class Request>
  Request::Reply reply(const Request& request) {
    return *reply_as<typename Request::Reply>(run({request}).value());
  }

  /// Continues from a checkpoint. False if that, or a snapshot of it, differs from the running state.
  bool restart() {
    for (const auto& [key, row] : machine.take_row_changes().apart()) {
      disk_.erase(wire::encode_row_key(key));
      if (row) disk_[wire::encode_row_key(key)] = wire::encode_row(*row);
    }
    machine::StoredState stored;
    machine::StateMachine follower;
    for (const auto& [key, bytes] : disk_) {
      const machine::Row row = wire::decode_row(key, bytes).value();
      stored.add(row);
      if (!follower.restore(row)) return false;
    }
    const machine::StateMachine before = std::exchange(machine, machine::StateMachine(std::move(stored)));
    return follower.is_whole() && follower.digest() == before.digest() &&
           machine.digest() == before.digest() && machine.rows() == before.rows() &&
           machine.store_usage().bytes == before.store_usage().bytes &&
           machine.store_usage().history_bytes == before.store_usage().history_bytes;
  }

 private:
  std::map<std::string, std::string> disk_;
};

/// "ok", or the name of the error.
inline std::string status_of(const machine::Outcome& outcome) {
  return outcome ? "ok" : machine::text(outcome);
}

}  // namespace pawl::store
