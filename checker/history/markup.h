#pragma once
// Text for XML and HTML.

#include <string>
#include <string_view>

namespace pawl::checker {

/// Safe as content and as a quoted attribute. The text must be UTF-8, with no control character but the line
/// feed.
std::string markup_escaped(std::string_view text);

}  // namespace pawl::checker
