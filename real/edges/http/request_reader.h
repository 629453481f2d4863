#pragma once
// Parses one HTTP/1 request incrementally, without I/O.

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "real/edges/http/message.h"

namespace pawl::real::http {

Refusal body_too_large(std::uint64_t limit);
Refusal head_too_large(std::size_t limit);

class RequestReader {
 public:
  /// The limit is below 64 KiB, which Beast cannot store in one header.
  explicit RequestReader(std::size_t head_bytes_max);
  ~RequestReader();

  // These consume from `input` and return whether their part of the request is complete.
  std::expected<bool, Refusal> read_head(std::string& input, HttpRequest& request);
  std::expected<bool, Refusal> read_body(std::string& input, std::uint64_t limit);

  bool is_done() const;
  /// As far as it has been read.
  std::string& body();

 private:
  struct Parser;

  /// Returns the number of bytes consumed.
  std::expected<std::size_t, Refusal> parse(std::string& input);

  std::unique_ptr<Parser> parser_;
  std::size_t head_bytes_max_;
  std::size_t head_bytes_ = 0;
};

}  // namespace pawl::real::http
