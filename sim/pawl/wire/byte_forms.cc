#include "sim/pawl/wire/byte_forms.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/wire/entry.h"
#include "core/wire/request_page.h"
#include "core/wire/row.h"
#include "core/wire/version_block.h"
#include "sim/pawl/wire/round_trip.h"

namespace pawl::sim {
namespace {

/// The page that was written last; the next request mostly belongs on it, too.
class Page {
 public:
  machine::Row write_and_read(std::uint64_t order, std::string_view bytes) {
    const auto first = wire::decode_page_key(wire::encode_page_key(order));
    PAWL_CHECK(first.has_value());
    if (std::exchange(first_, *first) != *first) bytes_.clear();
    auto changed = wire::change_page(bytes_, std::vector{wire::PageChange{order, bytes}});
    PAWL_CHECK(changed.has_value());
    bytes_ = *std::move(changed);
    wire::PageReader reader(first_, bytes_);
    do {
      PAWL_CHECK(reader.next().has_value());
    } while (reader.request().order != order);
    return reader.request();
  }

 private:
  std::uint64_t first_ = 0;
  std::string bytes_;
};

machine::Row row_in(std::string_view key, std::string_view bytes) {
  auto row = wire::decode_row(key, bytes);
  PAWL_CHECK(row.has_value());
  return std::move(*row);
}

machine::RowChanges as_read(const machine::RowChanges& changes) {
  machine::RowChanges read;
  Page page;
  std::string key;
  std::string value;
  changes.for_each(Overloaded{
      [&](const machine::SequenceView& sequence) {
        key.clear();
        wire::append_row_key(sequence, key);
        value.clear();
        wire::append_row(sequence, value);
        machine::SequenceParameters parameters;
        const auto viewed = wire::view_row(key, value, parameters);
        PAWL_CHECK(viewed.has_value());
        read.add(*viewed);
      },
      [&](const machine::RememberedNumbers& request) {
        value.clear();
        wire::append_request(request, value);
        read.add(page.write_and_read(request.order, value));
      },
      [&](store::VersionChanges versions) {
        for (auto& [position, version] : versions.added) {
          value.clear();
          wire::append_version(versions.space, *version, value);
          version =
              std::get<machine::StoreRow>(row_in(wire::encode_version_key(versions.space, position), value))
                  .version;
        }
        read.add(std::move(versions));
      },
      [&](const machine::RowChange& change) {
        key = wire::encode_row_key(change.key);
        const auto read_key = wire::decode_row_key(key);
        PAWL_CHECK(read_key.has_value());
        if (!change.row) return read.remove(*read_key);
        const auto* request = std::get_if<machine::RememberedRequest>(&*change.row);
        read.add(request == nullptr ? row_in(key, wire::encode_row(*change.row))
                                    : page.write_and_read(request->order, wire::encode_request(*request)));
      }});
  const auto is_same = [](const machine::RowChange& one, const machine::RowChange& other) {
    return one.key == other.key && one.row == other.row;
  };
  PAWL_CHECK(std::ranges::equal(read.apart(), changes.apart(), is_same));
  return read;
}

}  // namespace

void ByteForms::received(const node::FromPeer& input) {
  GroupId group;
  for (const node::PeerMessage& message : input.messages) {
    if (const auto* about = std::get_if<node::About>(&message)) group = about->group;
    const auto* raft = std::get_if<raft::Message>(&message);
    const auto* append = raft == nullptr ? nullptr : std::get_if<raft::AppendRequest>(raft);
    if (append == nullptr) continue;
    // Equal entries have equal bytes: these are the ones that came.
    for (const raft::Entry& entry : append->entries)
      cache_.put(entry, std::make_shared<const std::string>(wire::encode_entry(entry)), group);
  }
}

void ByteForms::leave(node::NodeEffects& effects) {
  for (node::Envelope& envelope : effects.send)
    envelope.messages = round_trip({self_, std::move(envelope.messages)}, cache_, frame_bytes_max_).messages;
  for (node::Persist& part : effects.write.parts) write(part);
}

void ByteForms::write(node::Persist& persist) {
  PAWL_SOMETIMES("wire.entries-are-written-as-bytes", !persist.log.append.empty());
  for (raft::Entry& entry : persist.log.append) {
    auto read = wire::decode_entry(*cache_.get(entry, persist.group));
    PAWL_CHECK(read.has_value());
    entry = std::move(*read);
  }
  if (persist.rows) write(*persist.rows);
}

void ByteForms::write(node::RowsWrite& rows) {
  PAWL_SOMETIMES("wire.rows-are-written-as-bytes", !rows.changes.empty());
  rows.changes = as_read(rows.changes);
  const wire::AppliedMark mark{rows.applied, rows.applied_time};
  const auto applied = wire::decode_applied(wire::encode_applied(mark));
  PAWL_CHECK(applied.has_value());
  rows.applied = applied->index;
  rows.applied_time = applied->time;
}

}  // namespace pawl::sim
