// libFuzzer: random bytes never crash the parser, never make it read or take more than there is, and what it
// takes it takes again the same.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "real/redis/parser.h"
#include "real/redis/sequence_command.h"

namespace {

/// Arguments of an array are the bytes themselves; of a line what stands there without quotes and escapes.
bool is_possible(const pawl::real::resp::Command& command, std::string_view taken) {
  std::size_t argument_bytes = 0;
  for (const std::string_view argument : command.arguments()) {
    argument_bytes += argument.size();
    const bool is_inside =
        argument.data() >= taken.data() && argument.data() + argument.size() <= taken.data() + taken.size();
    if (taken.front() == '*' && !is_inside) return false;
  }
  return argument_bytes <= taken.size();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace pawl::real::resp;
  std::string_view bytes(reinterpret_cast<const char*>(data), size);
  Command command;
  while (true) {
    const ParseResult result = parse(bytes, command);
    if (result.state == ParseState::Malformed && result.problem.empty()) std::abort();
    // Who skips a command finds the end that the parser finds.
    const ParseResult skipped = Skipper().skip(bytes);
    if (skipped.state == ParseState::Complete && result.state == ParseState::Complete &&
        skipped.consumed != result.consumed)
      std::abort();
    if (result.state != ParseState::Complete) return 0;
    if (result.consumed == 0 || result.consumed > bytes.size()) std::abort();
    if (!is_possible(command, bytes.substr(0, result.consumed))) std::abort();
    if (command.size() > 0) (void)read_sequence_command(command);
    bytes.remove_prefix(result.consumed);
  }
}
