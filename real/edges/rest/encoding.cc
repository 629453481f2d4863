#include "real/edges/rest/encoding.h"

#include <absl/strings/escaping.h>

#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/wire/utf8.h"

namespace pawl::real::rest {
namespace {

constexpr std::string_view kBase64Suffix = "_base64";

/// Copies JSON while it follows the message's schema. It builds no tree, so numbers keep all their digits.
class Transcoder final : public nlohmann::json_sax<nlohmann::json> {
 public:
  enum class Conversion : std::uint8_t { None, TextToBase64, Base64ToText };

  Transcoder(const google::protobuf::Descriptor& type, Conversion conversion)
      : root_(type), conversion_(conversion) {}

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
    if (!converts(field())) return emit(literal(value));
    if (conversion_ == Conversion::TextToBase64) return emit('"' + absl::Base64Escape(value) + '"');
    std::string bytes;
    const bool is_text = absl::Base64Unescape(value, &bytes) && wire::to_utf8(bytes) == bytes;
    return is_text ? emit(literal(bytes)) : emit(literal(value), kBase64Suffix);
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
    // The name of a list is written before its elements are known.
    const bool stays_base64 = conversion_ == Conversion::Base64ToText && converts(field());
    emit("[", stays_base64 ? kBase64Suffix : "");
    levels_.push_back({.field = stays_base64 ? nullptr : field(), .is_list = true});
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
    return conversion_ != Conversion::None && candidate != nullptr && candidate->type() == Field::TYPE_BYTES;
  }

  bool number(std::string digits) {
    const bool is_string = converts(field()) || (field() != nullptr && field()->type() == Field::TYPE_STRING);
    return is_string ? string(digits) : emit(digits);
  }

  bool emit(std::string_view value, std::string_view name_suffix = {}) {
    if (!levels_.empty()) {
      if (!std::exchange(levels_.back().is_empty, false)) output_ += ',';
      if (!levels_.back().is_list) output_.append(literal(name_.append(name_suffix))).append(":");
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
  Conversion conversion_;
  std::vector<Level> levels_;
  /// Of the member whose value comes next.
  std::string name_;
  std::string output_;
  std::string error_;
};

}  // namespace

std::expected<std::string, std::string> to_protobuf_json(const std::string& json,
                                                         const google::protobuf::Descriptor& type,
                                                         Encoding encoding) {
  using Conversion = Transcoder::Conversion;
  return Transcoder(type, encoding == Encoding::Text ? Conversion::TextToBase64 : Conversion::None).run(json);
}

std::string from_protobuf_json(std::string json, const google::protobuf::Descriptor& type,
                               Encoding encoding) {
  if (encoding == Encoding::Base64) return json;
  auto text = Transcoder(type, Transcoder::Conversion::Base64ToText).run(json);
  PAWL_CHECK(text.has_value());
  return *std::move(text);
}

}  // namespace pawl::real::rest
