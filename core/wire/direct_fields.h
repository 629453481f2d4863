#pragma once
// One field of a generated struct to and from its bytes, without a protobuf message in between. Only the
// usual types and the canonical encoding are covered: after `false`, the library must do the whole message.

#include <algorithm>
#include <limits>
#include <optional>
#include <string_view>
#include <type_traits>
#include <vector>

#include "core/machine/store/fields.h"
#include "core/wire/field_reader.h"
#include "core/wire/field_writer.h"

namespace pawl::wire {

/// The generator defines these for each struct.
template <class Message>
bool write_fields(const Message& message, FieldWriter& to);
template <class Message>
bool read_fields(std::string_view bytes, Message& message);

namespace direct {

template <class Field>
bool write(FieldWriter& to, int number, const Field& field) {
  bool is_covered = true;
  fields::for_each_value(field, [&]<class T>(const T& value) {
    if constexpr (fields::Text<T>)
      to.always_text(number, {value.data(), value.size()});
    else if constexpr (std::is_class_v<T>)
      to.message(number, [&] { is_covered = write_fields(value, to) && is_covered; });
    else
      to.always_varint(number, value);
  });
  return is_covered;
}

/// For a field of any other type.
bool is_absent(const auto& field) {
  bool is_absent = true;
  fields::for_each_value(field, [&](const auto&) { is_absent = false; });
  return is_absent;
}

template <class T>
T& next_value(T& field) {
  return field;
}
template <class T>
T& next_value(std::optional<T>& field) {
  return field.emplace();
}
template <class T>
T& next_value(std::vector<T>& field) {
  return field.emplace_back();
}

/// `is_utf8` is for a `string`, whose validity only the library checks.
template <class Field>
bool read(FieldReader& from, int number, Field& field, bool is_utf8) {
  using T = std::remove_reference_t<decltype(next_value(field))>;
  if constexpr (std::is_integral_v<T>) {
    const auto value = from.optional_varint(number);
    if (value) next_value(field) = static_cast<T>(*value);
    return value.value_or(0) <= std::uint64_t{std::numeric_limits<T>::max()};
  } else {
    while (const auto bytes = from.message(number)) {
      if constexpr (fields::Text<T>) {
        if (is_utf8 && std::ranges::any_of(*bytes, [](unsigned char c) { return c >= 0x80; })) return false;
        next_value(field) = T(*bytes);
      } else if (!read_fields(*bytes, next_value(field))) {
        return false;
      }
      // The library merges a second occurrence of a single field.
      if constexpr (!std::is_same_v<Field, std::vector<T>>) break;
    }
    return true;
  }
}

}  // namespace direct
}  // namespace pawl::wire
