#pragma once
// Parses one HTTP/1 request incrementally, without I/O.

#include <cstdint>
#include <memory>
#include <string>

#include "real/edges/rest/message.h"

namespace pawl::real::rest {

class RequestReader {
 public:
  RequestReader();
  ~RequestReader();

  // These consume from `input` and return whether their part of `request` is complete.
  OrRefusal<bool> read_head(std::string& input, HttpRequest& request);
  OrRefusal<bool> read_body(std::string& input, std::uint64_t limit, HttpRequest& request);

  bool is_done() const;
  /// Of the body so far.
  std::uint64_t body_bytes() const;

 private:
  struct Parser;

  /// Returns the number of bytes consumed.
  OrRefusal<std::size_t> parse(std::string& input);

  std::unique_ptr<Parser> parser_;
  std::size_t head_bytes_ = 0;
};

}  // namespace pawl::real::rest
