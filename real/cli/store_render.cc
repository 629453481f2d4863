#include "real/cli/store_render.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>
#include <google/protobuf/text_format.h>

#include <algorithm>
#include <bit>
#include <nlohmann/json.hpp>
#include <vector>

#include "core/base/plural.h"
#include "core/wire/store_api.h"
#include "core/wire/utf8.h"
#include "real/cli/store_table.h"

namespace pawl::real::cli {
namespace {

using Json = nlohmann::ordered_json;

/// Length of the printable character at the start of `bytes`; 0 if there is none.
std::size_t printable_length(std::string_view bytes) {
  const auto first = static_cast<unsigned char>(bytes.front());
  if (first < 0x80) return first >= 0x20 && first != 0x7f ? 1 : 0;
  const std::string_view character = bytes.substr(0, static_cast<std::size_t>(std::countl_one(first)));
  // U+0080 to U+009F are control characters.
  return wire::to_utf8(character) == character && character >= "\xC2\xA0" ? character.size() : 0;
}

std::string escape_bytes(std::string_view bytes, bool on_one_line = true) {
  constexpr std::string_view kSpecial = "\n\t\\";
  constexpr std::string_view kLetters = "nt\\";
  std::string text;
  while (!bytes.empty()) {
    const std::size_t length = printable_length(bytes);
    if (const std::size_t special = kSpecial.find(bytes.front()); special != std::string_view::npos) {
      text += on_one_line ? std::string{'\\', kLetters[special]} : std::string{bytes.front()};
    } else if (length > 0) {
      text += bytes.substr(0, length);
    } else {
      text += fmt::format("\\x{:02x}", static_cast<unsigned char>(bytes.front()));
    }
    bytes.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return text;
}

/// One value of a field. `index` is -1 unless the field is repeated.
struct FieldValue {
  const pb::Message& parent;
  const pb::FieldDescriptor* field;
  int index;

  const pb::Message& message() const {
    return index < 0 ? parent.GetReflection()->GetMessage(parent, field)
                     : parent.GetReflection()->GetRepeatedMessage(parent, field, index);
  }
  std::string scalar() const {
    if (field->cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING)
      return index < 0 ? parent.GetReflection()->GetString(parent, field)
                       : parent.GetReflection()->GetRepeatedString(parent, field, index);
    static const pb::TextFormat::Printer printer;
    std::string text;
    printer.PrintFieldValueToString(parent, field, index, &text);
    return text;
  }
};

std::vector<FieldValue> values_of(const pb::Message& message, const pb::FieldDescriptor* field) {
  const pb::Reflection& reflection = *message.GetReflection();
  std::vector<FieldValue> values;
  if (field->is_repeated()) {
    for (int i = 0; i < reflection.FieldSize(message, field); ++i) values.push_back({message, field, i});
  } else if (!field->has_presence() || reflection.HasField(message, field)) {
    values.push_back({message, field, -1});
  }
  return values;
}

Json message_json(const pb::Message& message);

Json value_json(const FieldValue& value) {
  switch (value.field->cpp_type()) {
    case pb::FieldDescriptor::CPPTYPE_MESSAGE: return message_json(value.message());
    case pb::FieldDescriptor::CPPTYPE_ENUM:
    case pb::FieldDescriptor::CPPTYPE_STRING: return value.scalar();
    default: return Json::parse(value.scalar());
  }
}

/// Unlike protobuf's JSON mapping, this keeps numbers as numbers and text as text. A field whose bytes are
/// not UTF-8 appears as NAME_base64 instead.
Json message_json(const pb::Message& message) {
  Json json = Json::object();
  const pb::Descriptor& type = *message.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    const pb::FieldDescriptor* field = type.field(i);
    const std::vector<FieldValue> values = values_of(message, field);
    const bool is_binary = field->cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING &&
                           std::ranges::any_of(values, [](const FieldValue& it) {
                             return wire::to_utf8(it.scalar()) != it.scalar();
                           });
    Json list = Json::array();
    for (const FieldValue& value : values)
      list.push_back(is_binary ? Json(absl::Base64Escape(value.scalar())) : value_json(value));
    // For an unset field, list[0] is null.
    json[std::string(field->name()) + (is_binary ? "_base64" : "")] =
        std::move(field->is_repeated() ? list : list[0]);
  }
  const auto* entry = dynamic_cast<const v1::KeyValue*>(&message);
  if (entry != nullptr && entry->value().empty() && entry->size() > 0) json.erase("value");
  return json;
}

std::string entry_text(const v1::KeyValue& entry) {
  return escape_bytes(entry.key()) + (entry.value().empty() ? "" : "\t") + escape_bytes(entry.value()) + "\n";
}

std::string write_text(v1::WriteReply reply) {
  if (!reply.applied() && !reply.existed()) return "not found\n";
  if (!reply.applied() && !reply.key().empty())
    return fmt::format("not applied: {} exists\n", escape_bytes(reply.key()));
  if (!reply.applied())
    return "not applied: a condition does not hold\n" +
           (reply.has_previous() ? "previous " + entry_text(reply.previous()) : "");
  if (!reply.number().empty()) return reply.number() + "\n";
  reply.clear_applied();
  reply.clear_existed();
  if (reply.timestamp() == reply.revision()) reply.clear_timestamp();
  return (reply.revision() == 0 && reply.key().empty() && reply.size() == 0 ? "ok" : "ok ") +
         render_fields(reply);
}

std::string page_text(const v1::ScanKeysReply& page) {
  std::string text;
  for (const v1::KeyValue& entry : page.entries()) text += entry_text(entry);
  if (!page.next().empty()) text += fmt::format("more from {}\n", escape_bytes(page.next()));
  if (page.count() > 0) text += fmt::format("count {}\n", page.count());
  return text;
}

std::string partition_text(const v1::PartitionState& state) {
  return fmt::format("partition {} first {} end {} bytes {}{}\n", state.partition(), state.first_offset(),
                     state.end_offset(), state.bytes(),
                     state.committed() == 0 ? "" : fmt::format(" committed {}", state.committed()));
}

/// For a list or a description.
std::string streams_text(const v1::StepResult& result) {
  std::string text = result.has_describe_stream() ? render_fields(result.describe_stream().settings()) : "";
  for (const v1::PartitionState& state : result.describe_stream().partitions()) text += partition_text(state);
  for (const v1::StreamSettings& settings : result.list_streams().streams()) text += render_fields(settings);
  return text;
}

std::string ranges_text(const v1::ListRangesReply& list) {
  std::string text;
  for (const v1::RangeInfo& range : list.ranges()) {
    const auto bound = [](const std::string& key, const char* open) {
      return key.empty() ? open : '"' + escape_bytes(key) + '"';
    };
    text += fmt::format("{} to {}: group {}, {}, {}{}\n", bound(range.start(), "start"),
                        bound(range.end(), "end"), range.group(), quantity(range.keys(), "key"),
                        quantity(range.bytes(), "byte"),
                        range.has_moving_to() ? fmt::format(", moving to group {}", range.moving_to()) : "");
  }
  return list.middle().empty() ? text : fmt::format("{}middle {}\n", text, escape_bytes(list.middle()));
}

}  // namespace

v1::StepResult step_result_of(const machine::Answer& answer) {
  v1::StepResult result;
  wire::write_answer(answer, result);
  return result;
}

bool is_negative(const v1::StepResult& result) {
  return (result.has_get() && !result.get().has_entry()) ||
         (result.has_exists() && !result.exists().exists()) ||
         (result.has_delete_stream() && !result.delete_stream().deleted()) ||
         (result.has_deleted() && !result.deleted().deleted()) ||
         (result.has_write() && !result.write().applied());
}

std::string render_store_result(Format format, const v1::StepResult& result) {
  const pb::FieldDescriptor* kind = v1::StepResult::descriptor()->FindFieldByNumber(result.result_case());
  const pb::Message& reply =
      kind == nullptr ? result : v1::StepResult::GetReflection()->GetMessage(result, kind);
  if (format == Format::Json) return message_json(reply).dump() + "\n";
  switch (result.result_case()) {
    case v1::StepResult::kGet:
      return result.get().has_entry() ? entry_text(result.get().entry()) : "not found\n";
    case v1::StepResult::kExists: return fmt::format("{}\n", result.exists().exists());
    case v1::StepResult::kListRanges: return ranges_text(result.list_ranges());
    case v1::StepResult::kWrite: return write_text(result.write());
    case v1::StepResult::kScan: return page_text(result.scan());
    case v1::StepResult::kDeleteRange: {
      v1::DeleteRangeReply deletion = result.delete_range();
      deletion.clear_history_bytes();
      deletion.clear_history_limit();
      return render_fields(deletion);
    }
    case v1::StepResult::kCreateStream: return result.create_stream().created() ? "created\n" : "exists\n";
    case v1::StepResult::kDeleteStream: return result.delete_stream().deleted() ? "deleted\n" : "not found\n";
    case v1::StepResult::kDeleted: return result.deleted().deleted() ? "deleted\n" : "not found\n";
    case v1::StepResult::kListStreams:
    case v1::StepResult::kDescribeStream: return streams_text(result);
    case v1::StepResult::kPartition: return partition_text(result.partition());
    case v1::StepResult::kAppendStream:
      return fmt::format("partition {} offset {} count {}\n", result.append_stream().partition(),
                         result.append_stream().offset(), result.append_stream().count());
    default: return render_fields(reply);
  }
}

std::string render_entry(Format format, const v1::KeyValue& entry) {
  return format == Format::Json ? message_json(entry).dump() + "\n" : entry_text(entry);
}

std::string render_record(Format format, const v1::StreamRecord& record) {
  if (format == Format::Json) return message_json(record).dump() + "\n";
  return fmt::format("{} {}{}{}\t{}\n", record.partition(), record.offset(), record.key().empty() ? "" : " ",
                     escape_bytes(record.key()), escape_bytes(record.value()));
}

std::string render_event(Format format, const v1::Event& event, const std::string& cursor) {
  if (format == Format::Text && event.lost()) return fmt::format("{} lost\n", event.entry().revision());
  if (format == Format::Text)
    return fmt::format("{} {} {}{}", event.entry().revision(), event.deleted() ? "delete" : "set",
                       entry_text(event.entry()),
                       event.has_previous() ? "previous " + entry_text(event.previous()) : "");
  Json json = message_json(event);
  if (!cursor.empty()) json["cursor"] = cursor;
  return json.dump() + "\n";
}

std::string render_fields(const pb::Message& message) {
  std::vector<const pb::FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  // A leading count is the main result, even if it is 0.
  const pb::FieldDescriptor* first = message.GetDescriptor()->FindFieldByNumber(1);
  if (first != nullptr && first->type() == pb::FieldDescriptor::TYPE_UINT64 &&
      std::ranges::count(fields, first) == 0)
    fields.insert(fields.begin(), first);
  std::string line;
  std::string nested;
  for (const pb::FieldDescriptor* field : fields) {
    const std::string label = dashed_name(field->name());
    for (const FieldValue& value : values_of(message, field)) {
      if (field->message_type() == nullptr) {
        line += fmt::format("{}{} {}", line.empty() ? "" : " ", label, escape_bytes(value.scalar()));
        continue;
      }
      const auto* entry = dynamic_cast<const v1::KeyValue*>(&value.message());
      nested +=
          fmt::format("{} {}", label, entry != nullptr ? entry_text(*entry) : render_fields(value.message()));
    }
  }
  return line + "\n" + nested;
}

std::string escape_for_terminal(std::string_view bytes) { return escape_bytes(bytes, false); }

}  // namespace pawl::real::cli
