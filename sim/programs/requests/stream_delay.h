// Delays some streams of a connection on their way to the client, and lets the others pass.
#pragma once

#include <deque>
#include <map>
#include <optional>

#include "sim/linux/net/inbox_filter.h"
#include "sim/programs/requests/transcript.h"

namespace pawl::sim::external {

class StreamDelay final : public InboxFilter {
 public:
  /// The server has sent these bytes at this offset.
  void add_frame(std::uint64_t offset, std::string_view bytes, Transcript::StreamFrame frame);
  /// The client has all bytes before this offset.
  void forget_before(std::uint64_t offset);
  /// Returns the stream of the exchange's reply, whose first frame has not reached the program. From then on
  /// this must be the connection's filter.
  std::optional<std::uint64_t> hold(const Exchange& exchange);
  void release(std::uint64_t stream);

  void add(std::uint64_t offset, std::string_view bytes) override;
  std::string& output() override { return output_; }
  bool is_holding() const override { return !held_.empty(); }

 private:
  struct Frame {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    Transcript::StreamFrame told;
  };

  /// Those that have not been passed on or held yet.
  std::deque<Frame> frames_;
  /// Where the first frame begins that was or will be replaced. All later ones must be replaced too.
  std::optional<std::uint64_t> replaces_from_;
  /// By stream.
  std::map<std::uint64_t, std::string> held_;
  std::string output_;
};

}  // namespace pawl::sim::external
