#pragma once
// One watch on a prefix of a database, for the keyspace notifications of one connection. The watch writes on
// the gateway's thread; everything else belongs to the loop's.

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/wire/store/keys.pb.h"
#include "real/edges/resp/node_side.h"
#include "real/edges/resp/responder.h"

namespace pawl::real::resp {

class KeyspaceWatch {
 public:
  /// The responder is touched whenever the watch has news.
  KeyspaceWatch(NodeSide& node, Responder& responder, Database database, std::string prefix);
  KeyspaceWatch(const KeyspaceWatch&) = delete;
  KeyspaceWatch& operator=(const KeyspaceWatch&) = delete;
  ~KeyspaceWatch();

  Database database() const { return database_; }
  bool covers(Database database, std::string_view prefix) const {
    return database == database_ && prefix.starts_with(prefix_);
  }
  /// Every write that begins from now on will have its event.
  bool is_confirmed() const;
  /// Why no more events will come.
  const std::optional<Error>& end() const;

  /// Null if none has arrived. It is valid until pop().
  const v1::Event* front();
  void pop();

 private:
  class Inbox;

  Database database_;
  std::string prefix_;
  std::shared_ptr<Inbox> inbox_;
  api::Cancel cancel_;
};

}  // namespace pawl::real::resp
