#include "core/wire/row.h"

#include <algorithm>
#include <utility>

#include "core/base/overloaded.h"
#include "core/machine/slot.h"
#include "core/wire/field_reader.h"
#include "core/wire/field_writer.h"
#include "core/wire/fixed_width.h"
#include "core/wire/locks/operations.h"
#include "core/wire/outcomes.h"
#include "core/wire/row.pb.h"
#include "core/wire/rows.h"
#include "core/wire/sequences/operations.h"
#include "core/wire/store_codec.h"

namespace pawl::wire {
namespace {

constexpr char kCounter = 'c';
constexpr char kHead = 'h';
constexpr char kRequest = 'k';
constexpr char kLock = 'l';
constexpr char kSequence = 's';
constexpr char kStore = 'v';
constexpr unsigned kSlotBit = 0x80;

void append_slot(std::uint16_t slot, std::string& bytes) {
  bytes.push_back(static_cast<char>(kSlotBit | slot >> 8U));
  bytes.push_back(static_cast<char>(slot));
}

void append_root(char kind, std::string_view root, std::string& bytes) {
  append_slot(machine::slot_of_root(root), bytes);
  // No name holds such a byte.
  bytes.append(root).push_back('\0');
  bytes.push_back(kind);
}

void append_name(char kind, std::string_view name, std::string& bytes) {
  const std::string_view root = machine::root_of(name);
  append_root(kind, root, bytes);
  if (root.size() != name.size()) bytes.append(name);
}

/// `bytes` begin with the kind.
std::expected<machine::RowKey, WireError> decode_kind(std::string_view root, std::string_view bytes) {
  if (bytes.empty()) return wrong("row key: empty");
  const std::string_view rest = bytes.substr(1);
  const auto name = [&](std::string_view written) { return std::string(written.empty() ? root : written); };
  if (bytes.front() == kCounter && rest.empty() && !root.empty())
    return machine::RootRowKey{std::string(root)};
  if (bytes.front() == kSequence) return machine::SequenceRowKey{name(rest)};
  const std::size_t end = rest.find('\0');
  if (bytes.front() == kLock && end != std::string_view::npos && end + 9 == rest.size())
    return machine::LockRowKey{name(rest.substr(0, end)), read_ordered(rest.substr(end + 1))};
  return wrong("row key: unknown kind or wrong length");
}

/// Empty: it is no sequence's key of today.
std::string_view sequence_in_key(std::string_view key) {
  const std::size_t end = key.find('\0', 2);
  if (end == std::string_view::npos || end + 1 == key.size() || key[end + 1] != kSequence) return {};
  const std::string_view root = key.substr(2, end - 2);
  if (!key.starts_with(encode_slot(machine::slot_of_root(root)))) return {};
  return end + 2 == key.size() ? root : key.substr(end + 2);
}

/// Whether that was all.
bool view_parameters(FieldReader from, machine::SequenceParameters& to) {
  using Parameters = proto::SequenceParameters;
  const auto bound = [&](int field) {
    const std::size_t before = from.rest().size();
    const std::int64_t number = from.zigzag(field);
    return from.rest().size() == before ? std::nullopt : std::optional(number);
  };
  to = {.initial = from.zigzag(Parameters::kInitialFieldNumber),
        .increment = from.zigzag(Parameters::kIncrementFieldNumber),
        .min = bound(Parameters::kMinFieldNumber),
        .max = bound(Parameters::kMaxFieldNumber),
        .cycle = from.varint(Parameters::kCycleFieldNumber) != 0,
        .follows_clock = from.varint(Parameters::kFollowsClockFieldNumber) != 0,
        .is_permanent = from.varint(Parameters::kIsPermanentFieldNumber) != 0,
        .last_issued = bound(Parameters::kLastIssuedFieldNumber)};
  return from.rest().empty();
}

void write_head(const machine::MachineHead& from, proto::MachineHead& to) {
  to.set_next_incarnation(from.next_incarnation);
  to.set_next_order(from.next_order);
  to.set_keys_expired_to_ns(from.keys_expired_to.ns);
  to.set_keys_ahead_to_ns(from.keys_ahead_to.ns);
  to.set_floor(from.floor);
  to.set_calendar_ns(from.calendar.ns);
  to.set_lagging_clock_ns(from.lagging_clock.ns);
  if (from.remembered) to.set_remembered(*from.remembered);
  for (const machine::MachineHead::RootExpired& root : from.roots_expired) {
    to.add_roots(static_cast<std::uint32_t>(root.root));
    to.add_roots_expired_to_ns(root.to.ns);
  }
}

machine::MachineHead read_head(const proto::MachineHead& from) {
  machine::MachineHead head{.next_incarnation = from.next_incarnation(),
                            .next_order = from.next_order(),
                            .keys_expired_to = {from.keys_expired_to_ns()}};
  head.keys_ahead_to = {from.keys_ahead_to_ns()};
  head.floor = from.floor();
  head.calendar = {from.calendar_ns()};
  head.lagging_clock = {from.lagging_clock_ns()};
  if (from.has_remembered()) head.remembered = from.remembered();
  for (int i = 0; i < std::min(from.roots_size(), from.roots_expired_to_ns_size()); ++i)
    head.roots_expired.push_back({.root = from.roots(i), .to = {from.roots_expired_to_ns(i)}});
  return head;
}

machine::RequestKey read_key(const proto::RememberedRequest& from) {
  if (from.has_hash_high()) return machine::FreeFormKey{from.hash_high(), from.hash_low()};
  if (!from.has_scope()) return machine::request_key(from.name(), from.key());
  if (from.key_high() == 0) return machine::free_form_key(from.key(), from.scope());
  return machine::TimedKey{from.key_high(), from.key_low(), from.scope()};
}

std::expected<machine::Outcome, WireError> read_answer(proto::RememberedRequest& from) {
  if (from.has_answer()) return read_outcome(*from.mutable_answer());
  if (from.count() == 0 || from.count() > INT64_MAX) return wrong("RememberedRequest.answer is missing");
  return machine::Reserved{.first = from.first(),
                           .last = from.last(),
                           .count = static_cast<std::int64_t>(from.count()),
                           .increment = from.increment(),
                           .revision = from.revision(),
                           .incarnation = from.incarnation()};
}

}  // namespace

void write_remembered(const machine::RememberedRequest& from, proto::RememberedRequest& to) {
  to.set_order(from.order);
  std::visit(Overloaded{[&](const machine::TimedKey& key) {
                          to.set_key_high(key.high);
                          to.set_key_low(key.low);
                          to.set_scope(key.scope);
                        },
                        [&](const machine::FreeFormKey& key) {
                          to.set_hash_high(key.high);
                          to.set_hash_low(key.low);
                        }},
             from.key);
  to.set_fingerprint(from.fingerprint);
  to.set_root(static_cast<std::uint32_t>(machine::root_in(from.fingerprint)));
  to.set_at_ns(from.at.ns);
  const auto* reserved = from.answer ? std::get_if<machine::Reserved>(&*from.answer) : nullptr;
  if (reserved == nullptr || reserved->count <= 0) return write_outcome(from.answer, *to.mutable_answer());
  to.set_first(reserved->first);
  to.set_last(reserved->last);
  to.set_count(static_cast<std::uint64_t>(reserved->count));
  to.set_increment(reserved->increment);
  to.set_revision(reserved->revision);
  to.set_incarnation(reserved->incarnation);
}

std::expected<machine::RememberedRequest, WireError> read_remembered(proto::RememberedRequest& from) {
  auto answer = read_answer(from);
  if (!answer) return std::unexpected(answer.error());
  return machine::RememberedRequest{
      .order = from.order(),
      .key = read_key(from),
      .fingerprint = machine::with_root(from.fingerprint(), from.root() % machine::kRoots),
      .at = {from.at_ns()},
      .answer = std::move(*answer)};
}

std::expected<machine::Row, WireError> read_row(proto::Row& from) {
  switch (from.row_case()) {
    case proto::Row::kSequence: {
      auto sequence = read_sequence(*from.mutable_sequence());
      if (!sequence) return std::unexpected(sequence.error());
      return std::move(*sequence);
    }
    case proto::Row::kRemembered: return read_remembered(*from.mutable_remembered());
    case proto::Row::kHead: return read_head(from.head());
    case proto::Row::kLock: return read_lock(*from.mutable_lock());
    case proto::Row::kRoot:
      return machine::Root{std::move(*from.mutable_root()->mutable_name()), from.root().counter()};
    case proto::Row::kVersion: return decode_version_row(from.version());
    case proto::Row::kRecord: return decode_record_row(from.record());
    case proto::Row::ROW_NOT_SET: break;
  }
  return wrong("Row.row is missing or from a newer version");
}

void write_row(const machine::Row& from, proto::Row& to) {
  std::visit(Overloaded{
                 [&](const machine::Sequence& sequence) { write_sequence(sequence, *to.mutable_sequence()); },
                 [&](const machine::Lock& lock) { write_lock(lock, *to.mutable_lock()); },
                 [&](const machine::RememberedRequest& remembered) {
                   write_remembered(remembered, *to.mutable_remembered());
                 },
                 [&](const machine::MachineHead& head) { write_head(head, *to.mutable_head()); },
                 [&](const machine::StoreRow& it) {
                   it.version ? to.set_version(encode(it)) : to.set_record(encode(it));
                 },
                 [&](const machine::Root& root) {
                   to.mutable_root()->set_name(root.name);
                   to.mutable_root()->set_counter(root.counter);
                 },
             },
             from);
}

std::string encode_applied(const AppliedMark& mark) {
  proto::AppliedMark to;
  to.set_index(mark.index.value);
  to.set_time_ns(mark.time.ns);
  to.set_installed_term(mark.installed.value);
  to.set_is_second_range(mark.is_second_range);
  to.set_members(mark.members);
  return to.SerializeAsString();
}

std::expected<AppliedMark, WireError> decode_applied(std::string_view bytes) {
  proto::AppliedMark from;
  if (bytes.size() > INT32_MAX || !from.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return wrong("AppliedMark: corrupt");
  }
  return AppliedMark{.index = {from.index()},
                     .time = {from.time_ns()},
                     .installed = {from.installed_term()},
                     .is_second_range = from.is_second_range(),
                     .members = std::move(*from.mutable_members())};
}

std::string encode_row_key(const machine::RowKey& key) {
  std::string bytes;
  std::visit(
      Overloaded{
          [&](const machine::SequenceRowKey& sequence) { append_name(kSequence, sequence.name, bytes); },
          [&](const machine::LockRowKey& lock) {
            append_name(kLock, lock.name, bytes);
            bytes.push_back('\0');
            append_ordered(bytes, lock.token);
          },
          [&](const machine::RequestRowKey& request) {
            bytes.push_back(kRequest);
            append_ordered(bytes, request.order);
          },
          [&](const machine::HeadRowKey&) { bytes.push_back(kHead); },
          [&](const machine::StoreRowKey& it) { bytes = kStore + it.bytes; },
          [&](const machine::RootRowKey& root) { append_root(kCounter, root.name, bytes); },
      },
      key);
  return bytes;
}

std::expected<machine::RowKey, WireError> decode_row_key(std::string_view bytes) {
  if (const auto order = order_in_key(bytes)) return machine::RequestRowKey{*order};
  if (bytes.size() == 1 && bytes.front() == kHead) return machine::HeadRowKey{};
  if (bytes.starts_with(kStore)) return machine::StoreRowKey{std::string(bytes.substr(1))};
  if (bytes.empty() || static_cast<unsigned char>(bytes.front()) < kSlotBit) return decode_kind({}, bytes);
  const std::size_t end = bytes.find('\0', 2);
  if (end == std::string_view::npos) return wrong("row key: unterminated partition key");
  const std::string_view root = bytes.substr(2, end - 2);
  if (!bytes.starts_with(encode_slot(machine::slot_of_root(root))))
    return wrong("row key: slot does not match the partition key");
  return decode_kind(root, bytes.substr(end + 1));
}

std::string encode_slot(std::uint16_t slot) {
  std::string bytes;
  append_slot(slot, bytes);
  return bytes;
}

std::optional<std::uint64_t> order_in_key(std::string_view bytes) {
  if (bytes.size() != 9 || bytes.front() != kRequest) return std::nullopt;
  return read_ordered(bytes.substr(1));
}

std::string encode_row(const machine::Row& row) {
  proto::Row to;
  write_row(row, to);
  if (to.has_sequence()) to.mutable_sequence()->clear_name();
  return to.SerializeAsString();
}

void append_row_key(const machine::SequenceView& sequence, std::string& bytes) {
  append_name(kSequence, sequence.name, bytes);
}

void append_row(const machine::SequenceView& sequence, std::string& bytes) {
  using Parameters = proto::SequenceParameters;
  FieldWriter to(bytes);
  const auto write_parameters = [&] {
    const machine::SequenceParameters& parameters = sequence.parameters;
    to.zigzag(Parameters::kInitialFieldNumber, parameters.initial);
    to.zigzag(Parameters::kIncrementFieldNumber, parameters.increment);
    if (parameters.min) to.always_zigzag(Parameters::kMinFieldNumber, *parameters.min);
    if (parameters.max) to.always_zigzag(Parameters::kMaxFieldNumber, *parameters.max);
    to.varint(Parameters::kCycleFieldNumber, parameters.cycle ? 1 : 0);
    to.varint(Parameters::kFollowsClockFieldNumber, parameters.follows_clock ? 1 : 0);
    to.varint(Parameters::kIsPermanentFieldNumber, parameters.is_permanent ? 1 : 0);
    if (parameters.last_issued) to.always_zigzag(Parameters::kLastIssuedFieldNumber, *parameters.last_issued);
  };
  to.message(proto::Row::kSequenceFieldNumber, [&] {
    to.message(proto::Sequence::kParametersFieldNumber, write_parameters);
    to.zigzag(proto::Sequence::kCurrentFieldNumber, sequence.current);
    to.varint(proto::Sequence::kRevisionFieldNumber, sequence.revision);
    to.varint(proto::Sequence::kIncarnationFieldNumber, sequence.incarnation);
  });
}

std::expected<machine::Row, WireError> decode_row(std::string_view key, std::string_view value) {
  auto expected_key = decode_row_key(key);
  if (!expected_key) return std::unexpected(expected_key.error());
  if (value.size() > INT32_MAX) return wrong("Row: too large");
  proto::Row from;
  if (!from.ParseFromArray(value.data(), static_cast<int>(value.size()))) return wrong("Row: corrupt");
  auto row = read_row(from);
  if (!row) return std::unexpected(row.error());
  auto* sequence = std::get_if<machine::Sequence>(&*row);
  auto* named = std::get_if<machine::SequenceRowKey>(&*expected_key);
  if (sequence != nullptr && named != nullptr && sequence->name.empty()) {
    sequence->name = std::move(named->name);
    if (sequence->name.empty()) return wrong("Row: a sequence without a name");
    return row;
  }
  if (machine::key_of(*row) != *expected_key) return wrong("Row: content does not match its key");
  return row;
}

std::optional<machine::SequenceView> view_row(std::string_view key, std::string_view value,
                                              machine::SequenceParameters& parameters) {
  const std::string_view name = sequence_in_key(key);
  FieldReader row(value);
  const auto fields = row.message(proto::Row::kSequenceFieldNumber);
  if (name.empty() || !fields || !row.rest().empty()) return std::nullopt;
  FieldReader from(*fields);
  if (from.message(proto::Sequence::kNameFieldNumber).value_or(name) != name) return std::nullopt;
  const auto written = from.message(proto::Sequence::kParametersFieldNumber);
  if (!written || !view_parameters(FieldReader(*written), parameters)) return std::nullopt;
  const machine::SequenceView sequence{.name = name,
                                       .parameters = parameters,
                                       .current = from.zigzag(proto::Sequence::kCurrentFieldNumber),
                                       .revision = from.varint(proto::Sequence::kRevisionFieldNumber),
                                       .incarnation = from.varint(proto::Sequence::kIncarnationFieldNumber)};
  return from.rest().empty() ? std::optional(sequence) : std::nullopt;
}

}  // namespace pawl::wire
