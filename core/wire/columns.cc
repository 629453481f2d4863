#include "core/wire/columns.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/overloaded.h"
#include "core/wire/entry.h"
#include "core/wire/locks/operations.h"
#include "core/wire/operations.h"
#include "core/wire/sequences/operations.h"
#include "core/wire/store_codec.h"

namespace pawl::wire {
namespace {

/// Writes each name once, as far as a small table remembers it. What the table forgets is written again: that
/// costs bytes and changes nothing.
class TextWriter {
 public:
  explicit TextWriter(proto::Command& to) : to_(&to), texts_(to.mutable_texts()) {}

  std::uint32_t add(std::string_view text) {
    const auto index = static_cast<std::uint32_t>(to_->text_bytes_size());
    texts_->append(text);
    to_->add_text_bytes(static_cast<std::uint32_t>(text.size()));
    return index;
  }

  std::uint32_t add_name(std::string_view name) {
    std::uint32_t& place = places_[slot_of(name)];
    if (place != 0 && known_[place - 1].text == name) return known_[place - 1].index;
    known_.push_back({.text = name, .index = add(name)});
    place = static_cast<std::uint32_t>(known_.size());
    return known_.back().index;
  }

 private:
  struct Known {
    std::string_view text;  // borrowed from the entry that is being written
    std::uint32_t index = 0;
  };

  /// By length and the last eight bytes: names differ most at their ends.
  static std::size_t slot_of(std::string_view name) {
    std::uint64_t mixed = 0;
    const std::size_t count = name.size() < 8 ? name.size() : 8;
    if (count > 0) std::memcpy(&mixed, name.data() + (name.size() - count), count);
    mixed = (mixed + name.size()) * 0x9e3779b97f4a7c15U;
    return mixed >> 55U;  // 512 slots
  }

  proto::Command* to_;
  std::string* texts_;
  std::vector<Known> known_;
  /// By slot: the place in known_, counted from 1; 0: none. Small, as it is emptied for every entry.
  std::array<std::uint32_t, 512> places_{};
};

/// Drops the columns that say nothing.
void drop_default_columns(proto::Command& to, bool all_one, bool all_refuse) {
  if (all_one) to.clear_counts();
  if (all_refuse) to.clear_on_missing();
}

/// Where each text lies.
struct Texts {
  std::string_view all;
  std::vector<std::uint32_t> begins;  // one more than there are texts

  [[nodiscard]] std::optional<std::string_view> at(std::uint32_t index) const {
    if (std::size_t{index} + 1 >= begins.size()) return std::nullopt;
    return all.substr(begins[index], begins[index + 1] - begins[index]);
  }
};

std::expected<Texts, WireError> read_texts(const proto::Command& from) {
  Texts texts{.all = from.texts(), .begins = {}};
  texts.begins.reserve(static_cast<std::size_t>(from.text_bytes_size()) + 1);
  std::uint64_t begin = 0;
  texts.begins.push_back(0);
  for (const std::uint32_t bytes : from.text_bytes()) {
    // Any number of requests may point to one text, and each gets a copy.
    if (bytes > 2 * std::max(kNameBytesMax, kKeyBytesMax)) return wrong("Command.text_bytes: too long");
    begin += bytes;
    if (begin > texts.all.size()) return wrong("Command.text_bytes: sum exceeds the text length");
    texts.begins.push_back(static_cast<std::uint32_t>(begin));
  }
  if (begin != texts.all.size()) return wrong("Command.text_bytes: sum is less than the text length");
  return texts;
}

/// Reads the requests of one command in order; holds how far each of the shorter columns is read.
class RequestReader {
 public:
  RequestReader(proto::Command& from, Texts texts) : from_(&from), texts_(std::move(texts)) {}

  /// Fills in the next request where it stands: moving whole requests costs more than reading them.
  std::expected<void, WireError> next(machine::RequestBatch& to) {
    const int at = request_++;
    const auto name = texts_.at(from_->names(at));
    if (!name) return wrong("Command.names: no such text");
    std::optional<std::string_view> key;
    if (from_->keys_size() != 0 && from_->keys(at) != 0) {
      key = texts_.at(from_->keys(at) - 1);
      if (!key) return wrong("Command.keys: no such text");
    }
    const bool has_guard = from_->guards_size() != 0 && !from_->guards(at).lock().empty();
    if (from_->kinds(at) == proto::OPERATION_KIND_STORE && !has_guard && read_plain_set(key, to)) return {};
    machine::Request& request = to.emplace_back();
    if (has_guard) request.guard = read_guard(*from_->mutable_guards(at));
    request.key = key;
    return read_operation(from_->kinds(at), *name, request.operation);
  }

  /// Whether the shorter columns had exactly as many elements as were read.
  std::expected<void, WireError> finish() const {
    if (create_ != from_->parameters_size()) return wrong("Command.parameters: expected one per create");
    if (alter_ != from_->alters_size()) return wrong("Command.alters: expected one per alter");
    if (transaction_ != from_->transactions_size())
      return wrong("Command.transactions: expected one per transaction");
    if (lock_ != from_->locks_size()) return wrong("Command.locks: expected one per lock operation");
    if (encoded_ != from_->encoded_size()) return wrong("Command.encoded: too many elements");
    if (!fits(from_->counts_size())) return wrong("Command.counts: expected one per reserve");
    if (!fits(from_->on_missing_size())) return wrong("Command.on_missing: expected one per reserve");
    return {};
  }

 private:
  bool fits(int column) const { return column == 0 || column == reserve_; }

  std::expected<void, WireError> read_operation(int kind, std::string_view name, machine::Operation& to) {
    if (kind == proto::OPERATION_KIND_RESERVE) {
      auto& reserve = to.emplace<machine::SequenceReserve>();
      reserve.name = name;
      return read_reserve(reserve);
    }
    if (kind == proto::OPERATION_KIND_DELETE) {
      to.emplace<machine::SequenceDelete>().name = name;
      return {};
    }
    if (kind == proto::OPERATION_KIND_ALTER) {
      if (alter_ >= from_->alters_size()) return wrong("Command.alters: expected one per alter");
      to.emplace<machine::SequenceAlter>(read_alter(from_->alters(alter_++))).name = name;
      return {};
    }
    if (kind == proto::OPERATION_KIND_TRANSACTION || kind == proto::OPERATION_KIND_COMPARING) {
      if (transaction_ >= from_->transactions_size())
        return wrong("Command.transactions: expected one per transaction");
      auto transaction = read_transaction(*from_->mutable_transactions(transaction_++));
      if (!transaction) return std::unexpected(transaction.error());
      to.emplace<machine::Transaction>(*std::move(transaction));
      return {};
    }
    if (kind == proto::OPERATION_KIND_LOCK) {
      if (lock_ >= from_->locks_size()) return wrong("Command.locks: expected one per lock operation");
      auto operation = read_lock_operation(*from_->mutable_locks(lock_++), std::string(name));
      if (!operation) return std::unexpected(operation.error());
      to = *std::move(operation);
      return {};
    }
    if (kind == proto::OPERATION_KIND_STORE) return read_encoded(decode_store_operation, to);
    if (kind == proto::OPERATION_KIND_COMMIT) return read_encoded(decode_commit_operation, to);
    if (kind != proto::OPERATION_KIND_CREATE) return wrong("Command.kinds: missing or from a newer version");
    const int at = create_++;
    if (at >= from_->parameters_size()) return wrong("Command.parameters: expected one per create");
    auto& create = to.emplace<machine::SequenceCreate>();
    create.name = name;
    create.parameters = read_parameters(from_->parameters(at));
    create.is_expirable = from_->parameters(at).is_expirable();
    return {};
  }

  /// False if the next store operation needs a Request.
  bool read_plain_set(std::optional<std::string_view> idempotency_key, machine::RequestBatch& to) {
    auto set = encoded_ < from_->encoded_size() ? view_plain_set(from_->encoded(encoded_)) : std::nullopt;
    if (!set) return false;
    set->idempotency_key = idempotency_key;
    if (!to.try_push_back(*set)) return false;
    ++encoded_;
    return true;
  }

  std::expected<void, WireError> read_encoded(const auto& decode, machine::Operation& to) {
    if (encoded_ >= from_->encoded_size()) return wrong("Command.encoded: too few elements");
    auto operation = decode(from_->encoded(encoded_++));
    if (!operation) return std::unexpected(operation.error());
    to = *std::move(operation);
    return {};
  }

  std::expected<void, WireError> read_reserve(machine::SequenceReserve& reserve) {
    const int at = reserve_++;
    reserve.count = 1;
    reserve.on_missing = machine::OnMissing::Refuse;
    if (from_->counts_size() > 0) {
      if (at >= from_->counts_size()) return wrong("Command.counts: expected one per reserve");
      reserve.count = from_->counts(at);
    }
    if (from_->on_missing_size() == 0) return {};
    if (at >= from_->on_missing_size()) return wrong("Command.on_missing: expected one per reserve");
    const auto on_missing = read_on_missing(from_->on_missing(at));
    if (!on_missing) return std::unexpected(on_missing.error());
    reserve.on_missing = *on_missing;
    return {};
  }

  proto::Command* from_;
  Texts texts_;
  int request_ = 0;
  int create_ = 0;
  int alter_ = 0;
  int transaction_ = 0;
  int lock_ = 0;
  int encoded_ = 0;
  int reserve_ = 0;
};

/// `for_each` gives its argument a Request or a PlainSet for each of the `count` requests.
void write_requests(std::size_t count, const auto& for_each, proto::Command& to) {
  PAWL_CHECK(count <= kEntryRequestsMax);
  const int reserve = static_cast<int>(count);
  to.mutable_kinds()->Reserve(reserve);
  to.mutable_names()->Reserve(reserve);
  to.mutable_counts()->Reserve(reserve);
  to.mutable_on_missing()->Reserve(reserve);
  bool has_keys = false;
  bool has_guards = false;
  for_each(Overloaded{[&](const machine::PlainSet& it) { has_keys = has_keys || it.idempotency_key; },
                      [&](const machine::Request& it) {
                        has_keys = has_keys || it.key;
                        has_guards = has_guards || it.guard;
                      }});
  bool all_one = true;
  bool all_refuse = true;
  TextWriter texts(to);
  const auto add_encoded = [&](proto::OperationKind kind, std::string bytes) {
    to.add_kinds(kind);
    to.add_names(texts.add_name(""));
    to.add_encoded(std::move(bytes));
  };
  const auto add_key_and_guard = [&](std::optional<std::string_view> key,
                                     const std::optional<machine::Guard>& guard) {
    if (has_keys) to.add_keys(key ? texts.add(*key) + 1 : 0);
    if (!has_guards) return;
    proto::Guard& written = *to.add_guards();
    if (guard) write_guard(*guard, written);
  };
  const auto add_set = [&](const machine::PlainSet& set) {
    add_encoded(proto::OPERATION_KIND_STORE, encode(set));
    add_key_and_guard(set.idempotency_key, std::nullopt);
  };
  const auto add_request = [&](const machine::Request& request) {
    std::visit(
        Overloaded{
            [&](const machine::SequenceCreate& create) {
              to.add_kinds(proto::OPERATION_KIND_CREATE);
              to.add_names(texts.add_name(create.name));
              write_parameters(create, *to.add_parameters());
            },
            [&](const machine::SequenceReserve& asked) {
              to.add_kinds(proto::OPERATION_KIND_RESERVE);
              to.add_names(texts.add_name(asked.name));
              to.add_counts(asked.count);
              to.add_on_missing(write_on_missing(asked.on_missing));
              all_one = all_one && asked.count == 1;
              all_refuse = all_refuse && asked.on_missing == machine::OnMissing::Refuse;
            },
            [&](const machine::SequenceDelete& gone) {
              to.add_kinds(proto::OPERATION_KIND_DELETE);
              to.add_names(texts.add_name(gone.name));
            },
            [&](const machine::SequenceAlter& alter) {
              to.add_kinds(proto::OPERATION_KIND_ALTER);
              to.add_names(texts.add_name(alter.name));
              write_alter(alter, *to.add_alters());
            },
            [&](const machine::Transaction& transaction) {
              to.add_kinds(machine::is_plain(transaction) ? proto::OPERATION_KIND_TRANSACTION
                                                          : proto::OPERATION_KIND_COMPARING);
              to.add_names(texts.add_name(""));
              write_transaction(transaction, *to.add_transactions());
            },
            [&](const machine::StoreOperation& it) { add_encoded(proto::OPERATION_KIND_STORE, encode(it)); },
            [&](const machine::CommitOperation& it) {
              add_encoded(proto::OPERATION_KIND_COMMIT, encode(it));
            },
            [&](const auto& of_lock) {
              to.add_kinds(proto::OPERATION_KIND_LOCK);
              to.add_names(texts.add_name(of_lock.name));
              write_lock_operation(of_lock, *to.add_locks());
            },
        },
        request.operation);
    add_key_and_guard(request.key, request.guard);
  };
  for_each(Overloaded{add_set, add_request});
  drop_default_columns(to, all_one, all_refuse);
}

}  // namespace

void write_columns(std::span<const machine::Request* const> from, proto::Command& to) {
  const auto for_each = [&](const auto& visitor) {
    for (const machine::Request* request : from) visitor(*request);
  };
  write_requests(from.size(), for_each, to);
}

void write_columns(const machine::RequestBatch& from, proto::Command& to) {
  write_requests(from.size(), [&](const auto& visitor) { from.visit(visitor); }, to);
}

std::expected<machine::RequestBatch, WireError> read_columns(proto::Command& from) {
  const int count = from.kinds_size();
  if (static_cast<std::uint64_t>(count) > kEntryRequestsMax) return wrong("Command: too many requests");
  if (from.names_size() != count) return wrong("Command.names: expected one per request");
  if (from.keys_size() != 0 && from.keys_size() != count) {
    return wrong("Command.keys: expected one per request");
  }
  if (from.guards_size() != 0 && from.guards_size() != count) {
    return wrong("Command.guards: expected one per request");
  }
  auto texts = read_texts(from);
  if (!texts) return std::unexpected(texts.error());
  machine::RequestBatch requests;
  requests.expect(static_cast<std::size_t>(count));
  RequestReader reader(from, std::move(*texts));
  for (int i = 0; i < count; ++i)
    if (auto read = reader.next(requests); !read) return std::unexpected(std::move(read.error()));
  if (const auto whole = reader.finish(); !whole) return std::unexpected(whole.error());
  return requests;
}

}  // namespace pawl::wire
