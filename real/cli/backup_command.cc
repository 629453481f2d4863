#include "real/cli/backup_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <list>
#include <map>
#include <nlohmann/json.hpp>
#include <thread>

#include "core/base/plural.h"
#include "real/backup/file.h"
#include "real/base/random_choices.h"
#include "real/cli/backup_rotation.h"
#include "real/cli/member_calls.h"
#include "real/cli/output.h"
#include "real/cli/server_stream.h"
#include "real/cli/signal_handlers.h"
#include "real/cli/status.h"
#include "real/grpc/credentials.h"

namespace pawl::real::cli {
namespace {

/// Longer than a node waits for the barriers, so that its reason arrives first.
constexpr Duration kBackupIdleTimeout = seconds(45);
constexpr std::size_t kBackupAttemptsMin = 3;
/// Attempts that fail after the nodes have begun them.
constexpr std::size_t kInterruptionsMax = 10;

/// The request for each address.
using BackupPlan = std::map<Route, v1::ReadBackupRequest>;

class BackupProgress {
 public:
  void update(const backup::Contents& contents) {
    if (read_monotonic() < due_) return;
    due_ = read_monotonic() + seconds(1);
    const std::string line =
        fmt::format("pawl: {} of {} groups, {:.1f} MiB\n", contents.complete_groups(),
                    contents.header().groups(), static_cast<double>(contents.bytes()) / (1U << 20U));
    std::fputs(line.c_str(), stderr);
  }

 private:
  Instant due_ = read_monotonic() + seconds(1);
};

std::expected<BackupPlan, Failure> assign_groups(const std::vector<NodeAnswer>& nodes,
                                                 const v1::StatusReply& cluster) {
  BackupPlan plan;
  for (int group = 0; group < cluster.groups_size(); ++group) {
    const auto source = std::ranges::find_if(nodes, [&](const NodeAnswer& it) {
      if (it.status.cluster_name() != cluster.cluster_name() || group >= it.status.groups_size())
        return false;
      const v1::Group& replica = it.status.groups(group);
      return !replica.elsewhere() && !replica.catching_up() && replica.leader_id() != 0;
    });
    if (source == nodes.end())
      return std::unexpected(Failure{
          kExitUnavailable, fmt::format("group {} has no leader, or no current replica on a reachable node; "
                                        "run pawl health, and list all nodes in --endpoints",
                                        group)});
    plan[source->route_to(0)].add_groups(static_cast<std::uint64_t>(group));
  }
  return plan;
}

/// Prefers the configured endpoints, a different one in each attempt, to the members' advertised addresses.
std::expected<BackupPlan, Failure> plan_backup(const Flags& flags, std::size_t attempt) {
  v1::StatusRequest request;
  request.set_with_groups(true);
  const Duration timeout = std::min(flags.timeout, seconds(2));
  std::vector<NodeAnswer> nodes = ask_status(flags.endpoints, timeout, request);
  std::ranges::rotate(nodes, nodes.begin() + static_cast<std::ptrdiff_t>(attempt % nodes.size()));
  const auto member = std::ranges::find_if(nodes, [](const NodeAnswer& it) {
    return !it.status.cluster_name().empty() && !it.status.groups().empty();
  });
  if (member == nodes.end()) {
    const NodeAnswer& first = nodes.front();
    return std::unexpected(
        Failure{kExitUnavailable, fmt::format("no member of a cluster responded ({}: {})", first.endpoint,
                                              first.has_answered ? first.status.waiting() : first.trouble)});
  }
  const v1::StatusReply cluster = member->status;
  if (auto plan = assign_groups(nodes, cluster)) return plan;
  std::vector<std::string> others;
  for (const v1::Member& it : cluster.members())
    if (!it.grpc_address().empty() && std::ranges::count(flags.endpoints, it.grpc_address()) == 0 &&
        api::check_login({it.grpc_address()}))
      others.push_back(it.grpc_address());
  if (!others.empty()) std::ranges::move(ask_status(others, timeout, request), std::back_inserter(nodes));
  return assign_groups(nodes, cluster);
}

struct BackupCall {
  BackupCall(const Route& to, const v1::ReadBackupRequest& request, Duration timeout,
             std::function<bool()> should_stop)
      : address(to.endpoint), stream(to, "/pawl.v1.Backups/Read", request, timeout, std::move(should_stop)) {}

  /// kExitUnavailable if another attempt may succeed.
  Failure failure(const grpc::Status& status) const {
    using enum grpc::StatusCode;
    const grpc::StatusCode code = status.error_code();
    const bool is_final = code == UNIMPLEMENTED || code == FAILED_PRECONDITION || code == INVALID_ARGUMENT ||
                          code == UNAUTHENTICATED || code == PERMISSION_DENIED;
    return {is_final ? 1 : kExitUnavailable, fmt::format("{}: {}", address, status.error_message())};
  }

  std::string address;
  ServerStream<v1::ReadBackupRequest, v1::BackupPart> stream;
};

/// Reads the calls in turn, so that no node waits long.
std::expected<void, Failure> copy_parts(std::list<BackupCall>& calls, backup::FileWriter& file) {
  while (!calls.empty()) {
    BackupCall& call = calls.front();
    call.stream.set_timeout(kBackupIdleTimeout);
    if (v1::BackupPart part; call.stream.read(part)) {
      if (auto appended = file.append(part); !appended) return appended;
      calls.splice(calls.end(), calls, calls.begin());
      continue;
    }
    if (const grpc::Status status = call.stream.finish(); !status.ok())
      return std::unexpected(call.failure(status));
    calls.pop_front();
  }
  return {};
}

BackupResult attempt_backup(const Flags& flags, backup::FileWriter& file, std::size_t attempt,
                            const ShouldStop& should_stop, bool& has_begun) {
  if (const auto opened = file.open(); !opened) return std::unexpected(opened.error());
  auto plan = plan_backup(flags, attempt);
  if (!plan) return std::unexpected(plan.error());
  BackupProgress progress;
  const auto poll = [&] {
    progress.update(file.contents());
    return should_stop();
  };
  const std::uint64_t id = RandomChoices::fresh() | 1U;
  // The last call runs the barriers. It is read first, because only it learns that they failed.
  std::list<BackupCall> calls;
  v1::BackupPart header;
  for (auto& [route, request] : *plan) {
    request.set_id(id);
    request.set_more_calls(calls.size() + 1 < plan->size());
    BackupCall& call = calls.emplace_front(route, request, flags.timeout, poll);
    if (!call.stream.read(header)) return std::unexpected(call.failure(call.stream.finish()));
  }
  has_begun = true;
  auto done = file.append(header);
  if (done) done = copy_parts(calls, file);
  if (done) done = file.commit();
  if (!done) return std::unexpected(done.error());
  return file.contents();
}

int report_backup(Format format, std::string_view verb, const std::string& path, const BackupResult& result,
                  bool is_output_taken = false) {
  using Object = nlohmann::ordered_json;
  const auto print = [&](const std::string& text, int code) {
    if (!is_output_taken) return write_out(text, code);
    std::fputs(text.c_str(), stderr);
    return code;
  };
  const auto print_json = [&](const Object& object, int code) {
    return print(object.dump(-1, ' ', false, Object::error_handler_t::replace) + "\n", code);
  };
  if (!result) {
    const Failure& failure = result.error();
    if (format == Format::Json) return print_json({{"error", {{"detail", failure.what}}}}, failure.exit_code);
    fmt::print(stderr, "pawl: {}\n", failure.what);
    return failure.exit_code;
  }
  const v1::BackupHeader& header = result->header();
  if (format == Format::Json)
    return print_json({{"file", path},
                       {"bytes", result->bytes()},
                       {"groups", header.groups()},
                       {"cluster_name", header.cluster_name()},
                       {"time", backup::time_of(header)}},
                      0);
  return print(
      fmt::format("{} {}: {} bytes, {} of cluster {} as of {}\n", verb, path, result->bytes(),
                  quantity(header.groups(), "group"), header.cluster_name(), backup::time_of(header)),
      0);
}

/// For their metrics. One member is enough, so a failure here is none of the backup.
void tell_members_of(const Flags& flags, const backup::Contents& contents) {
  v1::RecordBackupRequest request;
  request.set_cluster_name(contents.header().cluster_name());
  v1::RecordBackupReply reply;
  call_each_member(flags, "/pawl.v1.Backups/Record", request, reply, [](std::uint64_t, const auto&) {});
}

/// Returns where the file is afterwards.
std::expected<std::string, Failure> upload_backup(const std::string& path, const std::string& command,
                                                  bool rotates) {
  // Of the backups whose upload failed, only the newest stays.
  if (const auto deleted = rotates ? delete_old_backups(path, 1) : std::expected<void, Failure>(); !deleted)
    fmt::print(stderr, "pawl: warning: {}\n", deleted.error().what);
  if (const auto uploaded = run_for_backup(command, path, EndNoted::is_wanted); !uploaded)
    return std::unexpected(
        Failure{EndNoted::is_wanted() ? EndNoted::exit_code() : kExitDisk,
                fmt::format("saved {}, but the upload command {}; the backup does not count as stored", path,
                            uploaded.error())});
  return rotates ? keep_uploaded_backup(path) : path;
}

}  // namespace

/// The timeout counts only while no attempt can begin. Otherwise one attempt that waits for a paused node
/// would use it up, and the next ones would all fall into the election that follows.
std::optional<BackupResult> save_backup(const Flags& flags, const std::string& path,
                                        const ShouldStop& should_stop) {
  Instant deadline = read_monotonic() + flags.timeout;
  std::size_t interruptions = 0;
  std::string last_error;
  for (std::size_t attempt = 0; !should_stop(); ++attempt) {
    backup::FileWriter file(path);
    bool has_begun = false;
    BackupResult result = attempt_backup(flags, file, attempt, should_stop, has_begun);
    if (result || result.error().exit_code != kExitUnavailable) return result;
    if (should_stop()) break;
    if (has_begun) deadline = read_monotonic() + flags.timeout;
    if (!file.can_start_over() || (has_begun && ++interruptions == kInterruptionsMax)) return result;
    if (attempt + 1 >= kBackupAttemptsMin && read_monotonic() > deadline) return result;
    if (std::exchange(last_error, result.error().what) != result.error().what)
      fmt::print(stderr, "pawl: retrying: {}\n", last_error);
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
  return std::nullopt;
}

int run_backup(const Flags& flags, const std::string& target, std::optional<std::uint64_t> keep,
               const RemoteCommands& remote) {
  const bool uploads = !remote.upload.empty();
  auto path = keep ? next_backup_path(target, uploads) : target;
  const auto report = [&](const BackupResult& result) {
    return report_backup(flags.format, uploads ? "saved and uploaded" : "saved", path.value_or(""), result,
                         target == backup::kStandardStream);
  };
  if (!path) return report(std::unexpected(path.error()));
  if (target.empty())
    return report(std::unexpected(Failure{kExitUsage, "backup needs a file name, or - for standard output"}));
  const EndNoted end;
  const SignalHandlers file_size_limit({SIGXFSZ}, [](int) {});
  const std::optional<BackupResult> result = save_backup(flags, *path, EndNoted::is_wanted);
  if (!result) return EndNoted::exit_code();
  if (!*result) return report(*result);
  if (uploads) path = upload_backup(*path, remote.upload, keep.has_value());
  if (!path) return report(std::unexpected(path.error()));
  tell_members_of(flags, **result);
  if (const auto deleted =
          keep ? delete_old_backups(*path, *keep, remote.prune) : std::expected<void, Failure>();
      !deleted)
    return report(std::unexpected(deleted.error()));
  return report(*result);
}

int run_verify_backup(const Flags& flags, const std::string& path) {
  BackupProgress progress;
  const auto show = [&](const v1::BackupPart&, const backup::Contents& contents) {
    progress.update(contents);
    return backup::Checked();
  };
  return report_backup(flags.format, "verified", path, backup::read_backup(path, show));
}

}  // namespace pawl::real::cli
