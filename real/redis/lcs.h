#pragma once
// LCS: the longest common subsequence of two values. Pure.

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "real/redis/key_arguments.h"
#include "real/redis/reply.h"

namespace pawl::real::resp {

struct LcsOptions {
  bool length_only = false;
  bool positions = false;
  bool with_match_length = false;
  std::int64_t match_length_min = 0;
};

std::expected<LcsOptions, std::string> read_lcs_options(Words words);
void add_lcs(std::string& out, std::string_view a, std::string_view b, const LcsOptions& options,
             Protocol protocol);

}  // namespace pawl::real::resp
