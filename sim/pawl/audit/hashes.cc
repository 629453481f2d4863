#include "sim/pawl/audit/hashes.h"

#include <fmt/format.h>

#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

#include "core/machine/store/fields.h"
#include "core/machine/store/operations.h"
#include "core/machine/store/version.h"
#include "sim/pawl/render.h"

namespace pawl::sim {
namespace {

/// Changes one field after another in place, hashes the whole value, and undoes the change.
class Variations {
 public:
  explicit Variations(std::function<Digest()> hash) : hash_(std::move(hash)), original_(hash_()) {}

  /// Counted from 1; 0 if every change showed in the hash.
  std::uint64_t first_unnoticed() const { return first_unnoticed_; }

  void each(auto&... fields) { (vary(fields), ...); }

  template <class T>
  void vary(T& field) {
    if constexpr (std::is_same_v<T, bool>)
      try_value(field, !field);
    else if constexpr (std::is_integral_v<T>)
      try_value(field, static_cast<T>(field ^ 1));
    else if constexpr (std::is_enum_v<T>)
      try_value(field, static_cast<T>(std::to_underlying(field) ^ 1));
    else
      vary(field.ns);
  }
  void vary(std::string& text) { try_value(text, text + "x"); }
  template <class T>
  void vary(std::optional<T>& field) {
    if (field) vary(*field);
    try_value(field, field ? std::optional<T>() : std::optional<T>(T{}));
  }
  template <class... Kinds>
  void vary(std::variant<Kinds...>& any) {
    std::visit([this](auto& it) { this->vary(it); }, any);
  }
  template <class T>
  void vary(std::vector<T>& items) {
    for (T& it : items) vary(it);
    if (!items.empty()) try_value(items, std::vector<T>(items.begin(), items.end() - 1));
  }

  // Rows.
  void vary(machine::SequenceParameters& it) {
    each(it.initial, it.increment, it.min, it.max, it.cycle, it.follows_clock);
  }
  void vary(machine::Sequence& it) {
    each(it.name, it.parameters, it.parameters.is_permanent, it.parameters.last_issued, it.current,
         it.revision, it.incarnation);
  }
  void vary(machine::Guard& it) { each(it.lock, it.token); }
  void vary(machine::Lock& it) {
    each(it.name, it.owner, it.token, it.lease, it.ends, it.holders_max, it.session);
  }
  void vary(machine::Root& it) { each(it.name, it.counter); }
  void vary(machine::MachineHead::RootExpired& it) { each(it.root, it.to); }
  void vary(machine::MachineHead& it) {
    each(it.next_incarnation, it.next_order, it.keys_expired_to, it.roots_expired, it.floor, it.calendar,
         it.keys_ahead_to, it.lagging_clock);
    if (it.remembered) vary(*it.remembered);
  }
  void vary(machine::TimedKey& it) { each(it.high, it.low, it.scope); }
  void vary(machine::FreeFormKey& it) { each(it.high, it.low); }
  void vary(machine::RememberedRequest& it) {
    each(it.order, it.key, it.fingerprint, it.at);
    if (it.answer) return vary(*it.answer);
    Error& error = it.answer.error();
    vary(error.code);
    if (error.code == ErrorCode::AlreadyDone) each(error.revision, error.took_else);
  }
  void vary(machine::StoreRow& row) {
    if (!row.version) return;
    vary(row.space);
    const auto with = [&](const auto& change) {
      store::VersionFields fields = row.version->fields();
      change(fields);
      try_value(row.version, store::VersionPtr(store::Version::make(fields)));
    };
    using Fields = store::VersionFields;
    for (const auto number :
         {&Fields::timestamp, &Fields::create_revision, &Fields::count, &Fields::moved_revision})
      with([&](Fields& it) { it.*number ^= 1U; });
    with([](Fields& it) { it.key += 'x'; });
    with([](Fields& it) { it.position.revision ^= 1U; });
    with([](Fields& it) { it.position.ordinal ^= 1U; });
    with([](Fields& it) { it.borrowed_size ^= 1U; });
    with([](Fields& it) { it.value = Bytes(std::string(std::max<std::size_t>(it.value.size(), 1), '?')); });
    with([](Fields& it) { it.lifetime.expires.ns += 1; });
    with([](Fields& it) { it.lifetime.session = machine::Guard{"other", 1}; });
    with([](Fields& it) { it.patch.bytes.write(it.patch.bytes.size(), "x"); });
    if (!row.version->patch().bytes.empty()) with([](Fields& it) { it.patch.offset ^= 1U; });
  }

  // Responses. No record holds a listing.
  void vary(machine::Created& it) { each(it.sequence, it.is_new); }
  void vary(machine::Reserved& it) {
    each(it.first, it.last, it.count, it.increment, it.revision, it.incarnation);
  }
  void vary(machine::Deleted& it) { vary(it.incarnation); }
  void vary(machine::Found& it) { vary(it.sequence); }
  void vary(machine::Transacted& it) { each(it.answers, it.branch); }
  void vary(machine::Locked& it) { vary(it.lock); }
  void vary(machine::InLine& it) { vary(it.token); }
  void vary(machine::Released& it) { vary(it.token); }
  void vary(machine::StoreResult& it) {
    try_value(it, store::result({store::WriteReply{.number = "other"}}));
  }
  void vary(machine::CommitResult& /*reply*/) {}
  void vary(machine::Missing& /*answer*/) {}
  void vary(machine::Listed& /*page*/) {}
  void vary(machine::LocksListed& /*page*/) {}

  // Requests. A fingerprint leaves out the name, except those of steps and conditions.
  void vary(machine::SequenceCreate& it) { vary(it.parameters); }
  void vary(machine::SequenceReserve& it) { each(it.count, it.on_missing); }
  void vary(machine::SequenceAlter& it) { each(it.restart, it.increment, it.min, it.max, it.cycle); }
  void vary(machine::SequenceDelete& /*request*/) {}
  void vary(machine::SequenceGet& /*request*/) {}
  void vary(machine::LockAcquire& it) { each(it.owner, it.lease, it.wait, it.holders_max); }
  void vary(machine::LockRenew& it) { each(it.token, it.lease, it.owner); }
  void vary(machine::LockRelease& it) { each(it.token, it.only_in_line); }
  void vary(machine::CommitOperation& /*request*/) {}
  void vary(machine::StoreOperation& it) {
    try_value(it.step, store::operation({store::DeleteKeyRequest{.key = "other"}}).step);
  }
  void vary(machine::SequenceStands& it) { each(it.name, it.incarnation, it.revision); }
  void vary(machine::SequenceCompare& it) { each(it.name, it.what, it.relation, it.number); }
  void vary(machine::StoreCondition& it) { try_value(it, store::condition({.key = "other"})); }
  void vary(machine::Step& step) {
    std::visit([this](auto& it) { this->each(it.name, it); }, step);
  }
  void vary(machine::Transaction& it) { each(it.conditions, it.steps, it.else_steps); }

 private:
  template <class T>
  void try_value(T& field, std::type_identity_t<T> other) {
    std::swap(field, other);
    ++count_;
    if (hash_() == original_ && first_unnoticed_ == 0) first_unnoticed_ = count_;
    std::swap(field, other);
  }

  std::function<Digest()> hash_;
  Digest original_;
  std::uint64_t count_ = 0;
  std::uint64_t first_unnoticed_ = 0;
};

std::uint64_t first_unnoticed_in(machine::Request& request) {
  // A script's commit is identified by the script, whatever its steps.
  if (store::receipt_of(request.operation) != nullptr) return 0;
  Variations variations([&] { return Digest{0, machine::fingerprint(request)}; });
  variations.vary(request.operation);
  if (std::holds_alternative<machine::LockAcquire>(request.operation)) variations.vary(request.guard);
  return variations.first_unnoticed();
}

/// A read that waits in the replicated queue is hashed by its name.
std::uint64_t first_unnoticed_in(machine::Query& query) {
  auto* read = std::get_if<machine::StoreOperation>(&query);
  if (read == nullptr) return 0;
  Variations variations([&] {
    Hasher hasher;
    machine::add_to_hash(hasher, query);
    return hasher.finish();
  });
  variations.vary(read->name);
  return variations.first_unnoticed();
}

}  // namespace

std::string check_hash(machine::Row row) {
  Variations variations([&] { return machine::digest_of(row); });
  variations.vary(row);
  if (variations.first_unnoticed() == 0) return {};
  return fmt::format("the digest of a row of kind {} ignores change {}", row.index(),
                     variations.first_unnoticed());
}

std::string check_hash(node::Ask ask) {
  const std::uint64_t change = std::visit([](auto& it) { return first_unnoticed_in(it); }, ask);
  return change == 0 ? "" : fmt::format("the hash of {} ignores change {}", to_text(ask), change);
}

}  // namespace pawl::sim
