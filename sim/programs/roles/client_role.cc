// A client program gets the operations of a workload on its standard input, one at a time. It is started
// again whenever it ends or hangs, because only its answers are judged.

#include <fmt/format.h>

#include "sim/linux/base/text.h"
#include "sim/programs/clients/client_pipe.h"
#include "sim/programs/roles/role.h"
#include "sim/programs/roles/write_burst.h"

namespace pawl::sim::external {
namespace {

constexpr Duration kClientRestartDelay = milliseconds(300);
/// A client that was started so often and has never answered is broken.
constexpr std::uint32_t kSilentClientStartsMax = 20;

class ClientRole final : public Role {
 public:
  using Role::Role;

  void request(RequestId request, Traffic content) override {
    pipe_.request({request, std::move(std::get<ClientLine>(content).text)});
  }

  void give_up(RequestId request) override { pipe_.give_up(request); }

  RoleStep step(Now now) override {
    RoleStep done = Role::step(now);
    for (ClientPipe::Line& answer : pipe_.take_answers())
      done.answers.emplace_back(answer.request, ClientLine{std::move(answer.text)});
    return done;
  }

 private:
  void direct() override {
    burst_.direct();
    state_.is_done = run_.faults.was_setup_interrupted() || run_.phase() >= Phase::Stopping;
    if (state_.is_done) return remove();
    // A client that has not read its input yet is still starting.
    if (!pipe_.is_stuck())
      kill_at_ = kNoDeadline;
    else if (kill_at_ == kNoDeadline)
      kill_at_ = host_.machine().command(Slot::kMain)->has_read_input()
                     ? host_.now()
                     : host_.started_at() + run_.times.call().ns;
    if (host_.now() >= kill_at_) {
      host_.note("is killed, because it has not answered in time");
      remove();
      kill_at_ = kNoDeadline;
    }
    // A minimised run shows no client that has nothing to do.
    if (run_.style.needs.are_listed() && !host_.is_running() && !pipe_.has_operation()) return;
    if (run_.phase() >= Phase::Driving && keep_running()) write_input(pipe_.take_input().value_or(""));
  }

  void on_output(Slot slot, const Output& output) override {
    if (slot != Slot::kMain) return;
    for (const std::string& line : output.lines) {
      if (!pipe_.on_output(line))
        throw CannotSimulate(fmt::format(
            "the client of {} is at fault: it printed a line that answers no operation; logs belong "
            "on standard error: {}",
            setup_.name, excerpt(line, 300)));
      state_.has_answered = true;
    }
  }

  void on_end(Slot slot, const ProcessOutput& output) override {
    if (slot != Slot::kMain) return burst_.remove(slot);
    host_.note(output.end);
    if (!state_.has_answered && state_.start_count >= kSilentClientStartsMax)
      throw CannotSimulate(
          fmt::format("the client of {} is at fault: it has never answered, and {} again{}{}", setup_.name,
                      output.end, state_.last_words(), state_.gaps.text()));
    pipe_.on_end("the client " + output.end);
    host_.remove();
    host_.restart_at(host_.now() + kClientRestartDelay.ns);
  }

  void on_killed() override { pipe_.on_end("the client was killed"); }
  bool is_steady() override { return !pipe_.is_stuck() && Role::is_steady(); }

  void remove() {
    host_.remove();
    on_killed();
  }

  ClientPipe pipe_;
  WriteBurst burst_{run_, index_, host_};
  /// The time at which a client that is stuck is killed.
  std::int64_t kill_at_ = kNoDeadline;
};

}  // namespace

std::unique_ptr<Role> make_client_role(const Role::Boot& boot) { return std::make_unique<ClientRole>(boot); }

}  // namespace pawl::sim::external
