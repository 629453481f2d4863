#pragma once
// RESP2 and RESP3. Debian 12's hiredis reads only the first, and several clients ask for the second.

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "sim/programs/requests/other_protocol.h"

namespace pawl::sim::external {

/// A scalar, or the head of an aggregate.
struct RespItem {
  char type = 0;
  std::string_view text{};
  /// Of an aggregate: how many items follow.
  std::optional<std::int64_t> count{};
  /// On the wire.
  std::size_t size = 0;
  bool is_nil = false;
};

/// Nothing if it is not whole yet. `bytes` must not be empty. Throws OtherProtocol.
inline std::optional<RespItem> read_resp_item(std::string_view bytes) {
  const std::size_t line_end = bytes.find("\r\n");
  if (!std::string_view("+-:_#,($=!*~>%").contains(bytes.front())) throw OtherProtocol{};
  if (line_end == std::string_view::npos) return std::nullopt;
  RespItem item{.type = bytes.front(), .text = bytes.substr(1, line_end - 1), .size = line_end + 2};
  const bool is_string = std::string_view("$=!").contains(item.type);
  item.is_nil = item.type == '_';
  if (item.is_nil) item.text = "nil";
  if (!is_string && !std::string_view("*~>%").contains(item.type)) return item;
  std::int32_t length = 0;
  const auto [end, error] = std::from_chars(item.text.data(), item.text.data() + item.text.size(), length);
  if (error != std::errc() || end != item.text.data() + item.text.size()) throw OtherProtocol{};
  if (length < 0) {
    item.text = "nil";
    item.is_nil = true;
  } else if (is_string) {
    const auto size = static_cast<std::size_t>(length);
    if (bytes.size() < item.size + size + 2) return std::nullopt;
    item.text = bytes.substr(item.size, size);
    item.size += size + 2;
  } else {
    item.count = std::int64_t{length} * (item.type == '%' ? 2 : 1);
  }
  return item;
}

}  // namespace pawl::sim::external
