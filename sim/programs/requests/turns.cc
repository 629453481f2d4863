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
    // A record of TLS's handshake.
    if (!has_read_) is_encrypted_ = bytes.starts_with("\x16\x03");
    has_read_ = true;
    const std::string text = is_encrypted_ ? fmt::format("{} bytes of TLS ", bytes.size()) : readable(bytes);
    if (side == Side::Server) {
      transcript.add_to_reply(text);
    } else if (last_side_ == Side::Client) {
      transcript.add_to_request(text);
    } else {
      transcript.forget_unanswered();
      transcript.begin_request(kind_of_turn(bytes, ++count_), text);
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

std::unique_ptr<Protocol> make_turns() { return std::make_unique<Turns>(); }

}  // namespace pawl::sim::external
