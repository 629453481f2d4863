#pragma once
// Runs one request on the model, atomically, whatever groups it involves.

#include "sim/pawl/store/cluster_state.h"

namespace pawl::sim::model {

/// What the cluster is free to choose. The model adopts these values and checks that they are allowed.
struct ClusterChoices {
  /// Of its first revision; 0 if the request reported none.
  std::uint64_t timestamp = 0;
  /// When each group evaluated its part.
  std::map<GroupId, Moment> moments{};
  /// By partition key: the revisions and tokens in the result.
  std::map<std::string, std::set<std::uint64_t>> numbers{};
  /// The result is Exhausted, for which a counter at the end of its range can be the reason.
  bool is_exhausted = false;
  /// It is a transaction across groups.
  bool was_prepared = false;
  /// Its group has executed this request and nothing else since the model's last step.
  bool is_in_step = false;
  /// Decides an UNCHANGED_SINCE whose history is compacted.
  bool has_failed_condition = false;
  /// When a node first received the request.
  SimTime received{};
  /// A prepared transaction holds the partition key of the lock that is renewed.
  bool is_lock_held = false;
};

/// The changes are undone on destruction unless commit() was called.
class Execution {
 public:
  Execution(ClusterState& state, ClusterChoices choices);
  Execution(const Execution&) = delete;
  Execution& operator=(const Execution&) = delete;
  ~Execution();

  machine::Outcome run(const machine::Request& request);
  const machine::Lock* holder(const machine::Guard& guard);
  /// Deletes a key or a sequence.
  void erase(const KeyName& name);
  void change_locks(const std::function<void(Locks&)>& edit) {
    holder_changes_ = objects_.locks.change(edit);
    may_have_emptied_a_root_ = true;
  }
  const std::vector<HolderChange>& holder_changes() const { return holder_changes_; }
  /// False if the timestamp contradicts the serial order or an earlier read.
  [[nodiscard]] bool commit();

 private:
  using Outcome = machine::Outcome;
  /// The name that a write refers to, before the write.
  struct Target {
    KeyName name;
    std::optional<store::KeyValue> before;
    /// For the new version.
    Expiry expiry;
    std::optional<machine::Guard> session;
    store::WriteReply reply;
    /// This request has written it, at a timestamp that no client can name.
    bool is_uncommitted = false;

    bool is_sequence() const { return before && before->is_sequence; }
    bool satisfies(const std::optional<std::uint64_t>& revision, const std::optional<Bytes>& value) const;
  };

  const Moment& moment(const KeyName& name) { return choices_.moments[state_.keys.group_of(name)]; }
  StateView view(const KeyName& name) { return {state_, state_.serial(), moment(name).now}; }

  // execution.cc
  void start_counter(const std::string& name);
  void retire_counters();
  Outcome delete_sequence(const std::string& name);
  Outcome apply(const machine::Transaction& transaction);
  Outcome apply(const machine::SequenceGet& get);
  Outcome apply_to_locks(const machine::Request& request);
  template <class SequenceChange>
  Outcome apply(const SequenceChange& change);

  // key_writes.cc
  Outcome apply(const machine::StoreOperation& operation);
  Outcome add_to_key(const machine::SequenceReserve& reserve);
  Outcome write(const store::SetKeyRequest& set);
  Outcome write_sequential(store::SetKeyRequest set);
  Outcome write(const store::DeleteKeyRequest& request);
  Outcome write(const store::ExtendKeyRequest& extend);
  Outcome write(const store::IncrementKeyRequest& increment);
  Outcome write(const store::AppendKeyRequest& append);
  Outcome write(const store::DeleteRangeRequest& request);
  Outcome write(const store::CompactRequest& request);
  Outcome write(const store::DeleteSpaceRequest& request);
  Outcome write(const store::DeleteCounterRequest& request);
  Outcome write(const store::Receipt& receipt);
  /// That of the current revision's writes to a named space.
  std::uint64_t revision_in(const std::string& space);
  /// The space exists from now on, and is not deleted.
  void use_space(const std::string& space);
  /// Returns whether there was any.
  bool delete_counters(const std::function<bool(const KeyName&)>& is_chosen);
  /// SerialOrder does not pass on changes of the range directory.
  template <class Request>
    requires std::is_same_v<typename Request::Reply, store::RangeChangeReply>
  static Outcome write(const Request& /*request*/) {
    return failure(ErrorCode::InvalidArgument);
  }
  Target target(const KeyName& name, bool returns_previous = false);
  /// None if that time has passed.
  std::optional<Expiry> expiry(const KeyName& name, std::uint64_t ttl_ms, std::uint64_t expire_at_ms);
  /// No value deletes the name.
  Outcome put(Target& target, const std::optional<Bytes>& value);

  // imports.cc
  Outcome write(const store::ImportRequest& request);
  bool allows(const store::ImportRequest& request) const;
  void import_key(const std::string& space, const store::ImportedKey& key, Import& import);

  ClusterState& state_;
  Objects& objects_;
  ClusterChoices choices_;
  std::vector<KeySet> touched_;
  std::vector<KeyName> written_;
  /// How often a receipt has started a new revision. Each has advanced `choices_.timestamp`.
  std::uint64_t later_revisions_ = 0;
  /// Where the current revision begins in `written_`.
  std::size_t revision_start_ = 0;
  /// Of the named spaces that the current revision has written.
  std::map<std::string, std::uint64_t> revisions_;
  std::vector<HolderChange> holder_changes_;
  std::int64_t last_number_ = 0;
  bool may_have_emptied_a_root_ = false;
  bool is_committed_ = false;
};

}  // namespace pawl::sim::model
