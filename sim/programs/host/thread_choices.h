#pragma once
// Decides by a node's choices how its processes are seeded and their threads interleave.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/choice/stream.h"
#include "sim/linux/process.h"

namespace pawl::sim::external {

/// Such as "server+0x1a2b".
std::string code_place_text(const CodePlace& place);
std::optional<CodePlace> parse_code_place(std::string_view text);

struct StallRate {
  /// Threads stall at this share of their switch points.
  std::uint64_t ppm = 0;
  /// If set, the share falls with the visits of each system call, to a half after so many. A rare call then
  /// gets about as many stalls as a common one, and a busy program is not stalled all the time.
  std::uint64_t visits_to_halve = 0;
};

class ThreadChoices final : public ProcessHost {
 public:
  ThreadChoices(Stream& choices, std::string host) : choices_(choices), host_(std::move(host)) {}

  /// For the process with this ProcessSetup::number.
  std::uint64_t draw_seed(std::uint32_t number);
  void set_busy_loops(std::vector<CodePlace> places) { busy_loops_ = std::move(places); }
  void set_stalls(const StallRate& rate) { stall_rate_ = rate; }
  /// One of the next switch points is to stall its thread for this time. 0 withdraws that.
  void set_long_stall(Duration time) { long_stall_ = time; }
  /// It is 0 once a thread has begun that stall.
  Duration long_stall() const { return long_stall_; }
  /// A step timeout ends with this text. See GapList.
  void set_gaps(std::string text) { gaps_ = std::move(text); }
  /// The stalls since the last call.
  std::vector<std::int64_t> take_stalls_ms() { return std::exchange(stalls_ms_, {}); }

 private:
  std::size_t pick_thread(std::size_t count) override;
  bool preempts(SwitchPoint point) override;
  std::int64_t stall(std::int64_t call) override;
  void running(const RunningThread& thread) override;
  void suspect_loop(const CodePlace* place) override;
  void note_endless_loop(bool is_endless) override;
  std::vector<CodePlace> busy_loops() const override { return busy_loops_; }

  Stream& choices_;
  std::string host_;
  std::string gaps_;
  std::vector<CodePlace> busy_loops_;
  StallRate stall_rate_;
  Duration long_stall_{};
  std::map<std::int64_t, std::uint64_t> visits_by_call_;
  std::vector<std::int64_t> stalls_ms_;
};

}  // namespace pawl::sim::external
