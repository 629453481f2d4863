// libFuzzer: whatever a Redis client sends, in two pieces, to a session whose node is a state machine in
// memory: nothing crashes, what comes back is whole answers, and no command is left without its answer.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "tests/real/answer_text.h"
#include "tests/real/conversation.h"

namespace {

/// Longer inputs find nothing new but are slow: a few bytes ask for the whole table of commands.
constexpr std::size_t kInputBytesMax = 256;
constexpr std::size_t kCheckedBytesMax = 4096;

}  // namespace

/// The first byte says how many groups there are and how the node takes the second piece, the second where
/// that begins.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace pawl::real::resp;
  if (size < 2 || size > kInputBytesMax) return -1;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 2, size - 2);
  const std::size_t cut = std::min<std::size_t>(data[1], bytes.size());
  Conversation conversation((data[0] & 1U) == 0 ? 1 : 3);
  conversation.shares_reads = (data[0] & 64U) == 0;
  std::string said =
      (data[0] & 2U) == 0 ? conversation.talk(bytes.substr(0, cut)) : conversation.send(bytes.substr(0, cut));
  if (data[0] >= 128)
    conversation.refusal = static_cast<pawl::ErrorCode>(data[0] / 4 % pawl::kErrorCodeCount);
  said += conversation.talk(bytes.substr(cut));
  if (said.size() <= kCheckedBytesMax && !pawl::real::answer_text(said)) std::abort();
  if (conversation.session().waiting_count() > 0) std::abort();
  Command left;
  const bool is_whole = parse(conversation.unread(), left).state == ParseState::Complete;
  if (is_whole && !conversation.session().responder().is_closing()) std::abort();
  conversation.session().responder().close();
  conversation.talk("");
  return 0;
}
