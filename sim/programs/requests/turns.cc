// The protocol of last resort.

#include <fmt/format.h>

#include "sim/programs/requests/payload.h"
#include "sim/programs/requests/protocol.h"
#include "sim/programs/requests/request_kinds.h"

namespace pawl::sim::external {
namespace {

class Turns final : public Protocol {
 public:
  std::size_t read(Side side, std::string_view bytes, Transcript& transcript) override {
    if (!has_read_) is_encrypted_ = match_tls(side, bytes) == Match::Yes;
    has_read_ = true;
    const std::string text = is_encrypted_ ? fmt::format("{} bytes of TLS ", bytes.size()) : readable(bytes);
    if (side == Side::Server) {
      transcript.add_to_reply(text);
    } else if (last_side_ == Side::Client) {
      transcript.add_to_request(text);
    } else {
      transcript.forget_unanswered();
      transcript.begin_request(kind_of_turn(bytes, ++count_), text)->result = CallResult::Untold;
    }
    last_side_ = side;
    return bytes.size();
  }

 private:
  Side last_side_ = Side::Server;
  std::size_t count_ = 0;
  bool has_read_ = false;
  bool is_encrypted_ = false;
};

}  // namespace

/// TLS begins with a record of its handshake.
Match match_tls(Side, std::string_view bytes) { return match_start(bytes, "\x16\x03"); }

std::unique_ptr<Protocol> make_turns() { return std::make_unique<Turns>(); }

}  // namespace pawl::sim::external
