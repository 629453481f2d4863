#include "real/edges/rest/encoding.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "core/wire/utf8.h"

namespace pawl::real::rest {
namespace {

/// Copies JSON while it follows the message's schema. It builds no tree, so numbers keep all their digits.
class Transcoder final : public nlohmann::json_sax<nlohmann::json> {
 public:
  Transcoder(const google::protobuf::Descriptor& type, Encoding encoding)
      : root_(type), encoding_(encoding) {}

  std::expected<std::string, std::string> run(const std::string& json) && {
    // The parser would take it for the end of the input.
    if (json.contains('\0')) return std::unexpected("it contains a NUL byte");
    if (!nlohmann::json::sax_parse(json, this)) return std::unexpected(std::move(error_));
    return std::move(output_);
  }

  bool null() override { return emit("null"); }
  bool boolean(bool value) override { return emit(value ? "true" : "false"); }
  bool number_integer(number_integer_t value) override { return number(std::to_string(value)); }
  bool number_unsigned(number_unsigned_t value) override { return number(std::to_string(value)); }
  bool number_float(number_float_t /*value*/, const string_t& digits) override { return number(digits); }
  bool binary(binary_t& /*value*/) override { return false; }

  bool string(string_t& value) override {
    return emit(converts(field()) ? '"' + absl::Base64Escape(value) + '"' : literal(value));
  }

  bool key(string_t& name) override {
    Level& level = levels_.back();
    level.field = find(level.type, name);
    name_ = name;
    if (level.field != nullptr || !name.ends_with(kBase64Suffix)) return true;
    const std::string stem = name.substr(0, name.size() - kBase64Suffix.size());
    if (converts(find(level.type, stem))) name_ = stem;
    return true;
  }

  bool start_object(std::size_t /*size*/) override {
    const auto* type = field() != nullptr ? field()->message_type() : nullptr;
    emit("{");
    levels_.push_back({.type = levels_.empty() ? &root_ : type});
    return true;
  }

  bool start_array(std::size_t /*size*/) override {
    emit("[");
    levels_.push_back({.field = field(), .is_list = true});
    return true;
  }

  bool end_object() override { return end('}'); }
  bool end_array() override { return end(']'); }

  bool parse_error(std::size_t /*position*/, const std::string& /*token*/,
                   const nlohmann::json::exception& error) override {
    const std::string_view text = error.what();
    // It begins with an identifier of the exception.
    error_ = text.substr(text.find(' ') + 1);
    return false;
  }

 private:
  using Field = google::protobuf::FieldDescriptor;

  /// Its pointers are null where the schema has nothing. Protobuf reports that later.
  struct Level {
    const google::protobuf::Descriptor* type = nullptr;
    /// Of the current member, or of the list's elements.
    const Field* field = nullptr;
    bool is_list = false;
    bool is_empty = true;
  };

  static std::string literal(const std::string& text) { return nlohmann::json(text).dump(); }

  static const Field* find(const google::protobuf::Descriptor* type, const std::string& name) {
    if (type == nullptr) return nullptr;
    const Field* found = type->FindFieldByName(name);
    return found != nullptr ? found : type->FindFieldByCamelcaseName(name);
  }

  const Field* field() const { return levels_.empty() ? nullptr : levels_.back().field; }

  bool converts(const Field* candidate) const {
    return encoding_ == Encoding::Text && candidate != nullptr && candidate->type() == Field::TYPE_BYTES;
  }

  bool number(std::string digits) {
    const bool is_string = converts(field()) || (field() != nullptr && field()->type() == Field::TYPE_STRING);
    return is_string ? string(digits) : emit(digits);
  }

  bool emit(std::string_view value) {
    if (!levels_.empty()) {
      if (!std::exchange(levels_.back().is_empty, false)) output_ += ',';
      if (!levels_.back().is_list) output_.append(literal(name_)).append(":");
    }
    output_ += value;
    return true;
  }

  bool end(char bracket) {
    output_ += bracket;
    levels_.pop_back();
    return true;
  }

  const google::protobuf::Descriptor& root_;
  Encoding encoding_;
  std::vector<Level> levels_;
  /// Of the member whose value comes next.
  std::string name_;
  std::string output_;
  std::string error_;
};

bool is_binary_key(const google::protobuf::FieldDescriptor& field, std::string_view bytes) {
  const std::string_view name = field.name();
  const bool is_bound = name == "start" || name == "end";
  if (!is_bound && name != "key" && name != "keys" && name != "prefix") return false;
  // These make a bound lie just after a key, or after all keys with a prefix.
  while (is_bound && (bytes.ends_with('\0') || bytes.ends_with('\xFF'))) bytes.remove_suffix(1);
  const auto is_control = [](unsigned char it) {
    return absl::ascii_iscntrl(it) && !absl::ascii_isspace(it);
  };
  return std::ranges::any_of(bytes, is_control) || wire::to_utf8(bytes) != bytes;
}

}  // namespace

const google::protobuf::FieldDescriptor* find_binary_key(const google::protobuf::Message& message) {
  using Field = google::protobuf::FieldDescriptor;
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  std::vector<const Field*> fields;
  reflection.ListFields(message, &fields);
  for (const Field* field : fields) {
    const bool is_list = field->is_repeated();
    for (int i = 0; i < (is_list ? reflection.FieldSize(message, field) : 1); ++i) {
      if (field->type() == Field::TYPE_MESSAGE) {
        const Field* found = find_binary_key(is_list ? reflection.GetRepeatedMessage(message, field, i)
                                                     : reflection.GetMessage(message, field));
        if (found != nullptr) return found;
      } else if (field->type() == Field::TYPE_BYTES) {
        std::string unused;
        const std::string& bytes = is_list ? reflection.GetRepeatedStringReference(message, field, i, &unused)
                                           : reflection.GetStringReference(message, field, &unused);
        if (is_binary_key(*field, bytes)) return field;
      }
    }
  }
  return nullptr;
}

std::expected<std::string, std::string> to_protobuf_json(const std::string& json,
                                                         const google::protobuf::Descriptor& type,
                                                         Encoding encoding) {
  return Transcoder(type, encoding).run(json);
}

}  // namespace pawl::real::rest
