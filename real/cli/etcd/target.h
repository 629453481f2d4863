#pragma once
// pawl's side of an import: it collects changes and sends them as steps (core/machine/store/importing.h).

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "real/cli/etcd/support.h"
#include "real/grpc/program_session.h"

namespace pawl::real::cli::etcd_import {

class Target {
 public:
  /// `timeout` is for the first response.
  Target(api::Session& session, Duration timeout) : session_(session), patience_(timeout) {}

  store::SpaceReply describe();
  /// The keys from `start` up to `end`, which is no bound if it is empty. Staged changes are not among them.
  void for_each_key(const std::string& start, const std::string& end,
                    const std::function<void(const store::KeyValue&)>& visit);
  void for_each_lease(const std::function<void(const etcd::Lease&)>& visit);

  /// Begins an import or takes it over. Returns the progress that it has stored.
  std::string begin();
  bool is_importing() const { return step_ != 0; }
  /// These may send what was staged before. A lease must be staged before its keys.
  void stage(const pb::KeyValue& entry);
  void stage_deletion(const std::string& key);
  void stage(const etcd::Lease& lease);
  /// It stays if it has keys.
  void stage_lease_removal(std::int64_t id);
  /// It is stored with the next step, so it must hold once all that is staged has been sent.
  void set_progress(std::string progress) { progress_ = std::move(progress); }
  void flush();

  /// Returns the number of leases.
  std::uint64_t finish(std::uint64_t revision);
  /// Deletes all that was imported, and ends the import. Returns the number of keys.
  std::uint64_t abandon();

 private:
  machine::Answer call(client::Content content);
  /// With an idempotency key. None if it has taken effect, but its response is lost.
  std::optional<machine::Answer> write(machine::Operation operation);
  /// Of the leases that need one. Returns the number of all leases.
  std::uint64_t start_timers(std::int64_t extra_seconds);
  store::ImportReply send(store::ImportRequest step);
  void make_room(std::size_t bytes);

  api::Session& session_;
  Duration patience_;
  std::uint64_t step_ = 0;
  /// The space's own.
  std::uint64_t revision_ = 0;
  std::string progress_;
  std::map<std::string, store::ImportedKey> keys_;
  std::map<std::string, store::ImportedLease> leases_;
  std::size_t staged_bytes_ = 0;
};

}  // namespace pawl::real::cli::etcd_import
