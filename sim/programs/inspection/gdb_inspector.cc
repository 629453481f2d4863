#include "sim/programs/inspection/gdb_inspector.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <csignal>

#include "sim/base/strings.h"
#include "sim/base/subprocess.h"
#include "sim/cli/complain.h"
#include "sim/cli/interrupt.h"
#include "sim/evidence/failure_record.h"
#include "sim/isolation/child_activity.h"
#include "sim/linux/debugger.h"
#include "sim/linux/disk/temporary_directory.h"
#include "sim/programs/run/run_parts.h"

namespace pawl::sim::external {
namespace {

/// It lies in a directory that only this user can enter.
class PrivateListener {
 public:
  explicit PrivateListener(const std::filesystem::path& parent)
      : directory_(parent), handle_(open(directory_.path().c_str(), O_PATH | O_CLOEXEC)) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    path_.copy(address.sun_path, sizeof address.sun_path - 1);
    require_file(bind(socket_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
                     listen(socket_.get(), 1) == 0,
                 directory_.path());
  }

  const std::string& path() const { return path_; }
  FileDescriptor accept() const {
    return FileDescriptor(accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  }

 private:
  TemporaryDirectory directory_;
  FileDescriptor handle_;
  /// The real path may be too long for a socket, and gdb would take one with a colon for a TCP address.
  std::string path_ = fmt::format("/proc/{}/fd/{}/gdb", getpid(), handle_.get());
  FileDescriptor socket_{socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
};

class GdbInspector final : public Inspector, DebuggerHost {
 public:
  GdbInspector(const Request& request, GdbRequest gdb)
      : Inspector(request), gdb_(std::move(gdb)), listener_(gdb_.scratch) {}

  ExitCode inspect(const RunnerSource& runs, RunSettings settings) override {
    if (!run_tool({"gdb", "--version"})) return fail_with(kDamaged, "gdb is not installed, or not in PATH");
    const ExitCode code = Inspector::inspect(runs, std::move(settings));
    if (gdb_id_ == 0) return code;
    reap_gdb(0);
    if (!WIFEXITED(*gdb_status_)) return kUnknown;
    return WEXITSTATUS(*gdb_status_) != 0 ? static_cast<ExitCode>(WEXITSTATUS(*gdb_status_)) : code;
  }

 private:
  // These three run in the main process.

  bool should_stop() override {
    if (gdb_id_ == 0 && status().stage == Stage::AtMoment && !start_gdb()) return true;
    if (is_interrupted() && gdb_id_ != 0 && !gdb_status_) kill(gdb_id_, SIGTERM);
    if (gdb_id_ != 0) reap_gdb(WNOHANG);
    // A gdb that ends in good order has either ended the run, or left it to go on.
    return is_interrupted() || status().stage == Stage::Over || (gdb_status_ && !status().has_connected);
  }

  bool start_gdb() {
    std::vector<std::string> words{"gdb", "-q"};
    // The files of an image come through the connection. Nothing may change the program.
    for (const char* setting :
         {status().has_image ? "set sysroot target:" : "set sysroot /", "set may-call-functions off",
          "set may-write-memory off", "set may-write-registers off", "set print thread-events off",
          "set remotetimeout 60"})
      words.insert(words.end(), {"-iex", setting});
    words.insert(words.end(), {"-ex", "target remote " + listener_.path()});
    words.insert(words.end(), gdb_.arguments.begin(), gdb_.arguments.end());
    std::vector<char*> arguments(words.size() + 1);
    std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
    if (posix_spawnp(&gdb_id_, "gdb", nullptr, nullptr, arguments.data(), environ) != 0) {
      gdb_id_ = 0;
      complain("cannot start gdb");
      return false;
    }
    // From now on, Ctrl-C is meant for gdb.
    std::signal(SIGINT, SIG_IGN);
    return true;
  }

  void reap_gdb(int options) {
    while (!gdb_status_) {
      int ended = 0;
      const pid_t found = waitpid(gdb_id_, &ended, options);
      if (found == 0) return;
      if (found > 0 || errno != EINTR) gdb_status_ = ended;
    }
  }

  // The others run in the worker.

  void adapt_repeat(RunSettings& settings) override {
    settings.events_max = kEventsMax;
    settings.stop_before_event.reset();
  }

  void begin_repeat(RunParts& run) override {
    debugger_ = make_debugger(*this, gdb_.process);
    run.hosts[target().host].debugger = debugger_.get();
  }

  void before_step() override {
    debugger_->between_steps();
    if (target().is_violation && steps_begun() + (target().hangs ? 0 : 1) == target().step)
      debugger_->attach_at_failure(target().hangs);
    else if (is_due())
      attach();
  }

  bool is_due() const { return status().stage == Stage::Repeat && steps_begun() == target().step; }

  void attach() {
    if (const std::string error = debugger_->attach(); !error.empty())
      fail(kUsage, fmt::format("{} at {}: {}", host_name(), current_moment(), error));
  }

  void end_repeat(RunParts&, const RunResult& result, const Linger&) override {
    const bool is_at_moment = is_due();
    if (is_at_moment) attach();
    if (status().stage == Stage::Repeat && !result.is_unsupported)
      fail(kUsage, fmt::format("{} runs no program {:?} from that moment on", host_name(), gdb_.process));
    if (status().stage != Stage::AtMoment) return;
    const bool has_same_hash = result.hash == target().hash;
    const std::string text = fmt::format(
        "the run has ended at {} with {}\npawl-sim: {}", current_moment(),
        result.violation         ? fmt::format("a violation of `{}`: {}", result.violation->oracle,
                                               single_line(result.violation->detail))
        : result.unknown.empty() ? "no violation"
                                 : "no verdict: " + single_line(result.unknown),
        has_same_hash ? "it has kept its hash, " + digest_text(result.hash)
                      : "its hash has changed; the program may read its own code, and see breakpoints");
    if (!debugger_->end_run(text, !is_at_moment)) complain(text);
    end_with(has_same_hash ? kWell : kUnknown);
  }

  FileDescriptor connect() override {
    note_waiting_for_user(true);
    announce_moment();
    FileDescriptor connection = listener_.accept();
    status().has_connected = true;
    return connection;
  }

  void on_disconnect(bool lets_run_go_on) override {
    note_waiting_for_user(false);
    if (!lets_run_go_on) end_with(kWell);
  }

  std::string moment() const override { return current_moment(); }

  GdbRequest gdb_;
  PrivateListener listener_;
  pid_t gdb_id_ = 0;
  std::optional<int> gdb_status_;
  std::unique_ptr<Debugger> debugger_;
};

}  // namespace

std::unique_ptr<Inspector> make_gdb_inspector(const Inspector::Request& request, GdbRequest gdb) {
  return std::make_unique<GdbInspector>(request, std::move(gdb));
}

}  // namespace pawl::sim::external
