#pragma once
// What the generated code does with one field. Fields with default values are left out of hashes, so that
// adding a field changes no stored fingerprint.

#include <bit>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "core/base/bytes.h"
#include "core/machine/operation.h"

namespace pawl::machine {

// Hand-written types inside generated ones. Sizes are upper bounds.
void add_to_hash(Hasher& hasher, const Guard& guard);
void add_to_hash(Hasher& hasher, const Transaction& transaction);
void add_to_hash(Hasher& hasher, const Request& request);
void add_to_hash(Hasher& hasher, const Query& query);
void add_to_hash(Hasher& hasher, const Outcome& outcome);
std::size_t encoded_size(const Guard& guard);
std::size_t encoded_size(const Transaction& transaction);
std::size_t encoded_size(const Request& request);
std::size_t encoded_size(const Query& query);
std::size_t encoded_size(const Outcome& outcome);
void visit_payloads(const Outcome& outcome, const PayloadVisitor& visit);
/// Other copies of the outcome stay as they are.
void replace_payloads(Outcome& outcome, const PayloadReplacer& visit);

}  // namespace pawl::machine

namespace pawl::fields {

template <class T>
concept Text = std::is_same_v<T, std::string> || std::is_same_v<T, Bytes>;

/// A number's value or a string's length.
template <class T>
std::uint64_t extent(const T& value) {
  if constexpr (Text<T>)
    return value.size();
  else
    return static_cast<std::uint64_t>(value);
}
template <class T>
std::uint64_t extent(const std::optional<T>& value) {
  return value ? extent(*value) : 0;
}

/// Calls `visit` for each value that protobuf would encode.
template <class T>
void for_each_value(const T& value, const auto& visit) {
  if (extent(value) != 0) visit(value);
}
template <class T>
void for_each_value(const std::optional<T>& value, const auto& visit) {
  if (value) visit(*value);
}
template <class T>
void for_each_value(const std::vector<T>& values, const auto& visit) {
  for (const T& value : values) visit(value);
}

void hash(Hasher& hasher, std::uint64_t number, const auto& field) {
  for_each_value(field, [&]<class T>(const T& value) {
    hasher.add(number);
    if constexpr (Text<T>)
      hasher.add(std::string_view(value.data(), value.size()));
    else if constexpr (std::is_class_v<T>)
      add_to_hash(hasher, value);
    else
      hasher.add(extent(value));
  });
}

std::size_t size(const auto& field) {
  constexpr std::size_t kTagAndLength = 6;
  std::size_t bytes = 0;
  for_each_value(field, [&]<class T>(const T& value) {
    if constexpr (Text<T>)
      bytes += kTagAndLength + value.size();
    else if constexpr (std::is_class_v<T>)
      bytes += kTagAndLength + encoded_size(value);
    else
      bytes += 3 + static_cast<std::size_t>(std::bit_width(extent(value))) / 7;
  });
  return bytes;
}

inline void stamp(std::uint64_t& value, std::uint64_t from, std::uint64_t to) {
  if (value == from) value = to;
}
template <class T>
void stamp(std::optional<T>& value, std::uint64_t from, std::uint64_t to) {
  if (value) replace_timestamp(*value, from, to);
}
template <class T>
void stamp(std::vector<T>& values, std::uint64_t from, std::uint64_t to) {
  for (T& value : values) replace_timestamp(value, from, to);
}

/// Visits the payloads in a field; replaces them unless the field is const.
template <class T>
void payloads(T& field, const auto& visit) {
  if constexpr (std::is_same_v<const T, const Bytes>) {
    visit(field);
  } else if constexpr (requires { field.begin(); }) {
    for (auto& value : field) payloads(value, visit);
  } else if constexpr (requires(std::remove_const_t<T> optional) { optional.reset(); }) {
    if (field) payloads(*field, visit);
  } else if constexpr (std::is_const_v<T>) {
    visit_payloads(field, visit);
  } else {
    replace_payloads(field, visit);
  }
}

std::string too_large(std::string_view field, std::uint64_t actual, std::uint64_t max, std::string_view unit);

}  // namespace pawl::fields
