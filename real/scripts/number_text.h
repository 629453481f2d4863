#pragma once
// A Lua number as text, in the notation of Redis 7.2 and later. Lua's own conversion keeps only 14 digits.

#include <string>

namespace pawl::real::scripts {

/// The fewest digits that read back as the same number.
std::string number_text(double number);

}  // namespace pawl::real::scripts
