#include "sim/linux/machine/proc_files.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <map>

#include "sim/linux/machine/machine.h"
#include "sim/linux/machine/resource_limits.h"
#include "sim/linux/machine/user_ids.h"
#include "sim/linux/memory/memory_map.h"
#include "sim/linux/sockets/interfaces.h"
#include "sim/linux/sockets/socket_tables.h"
#include "sim/linux/time/cpu_clocks.h"

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kProcPageSize = 4096;
constexpr std::uint64_t kVirtualBytes = 512U << 20U;
constexpr std::int64_t kTicksPerSecond = 100;

struct Mount {
  std::string_view source, place, type, options, device;
};

/// The devices are those of FileStatus.
std::vector<Mount> mounts_of(const ContainerSettings& container) {
  const auto options = [](bool is_read_only) { return is_read_only ? "ro,noatime" : "rw,noatime"; };
  std::vector<Mount> mounts{{"overlay", "/", "overlay", options(container.is_read_only), "8:1"},
                            {"proc", "/proc", "proc", "rw,noatime", "0:20"},
                            {"cgroup", kControlGroupMount, "cgroup2", "ro,noatime", "0:22"}};
  for (const ContainerMount& each : container.mounts)
    mounts.push_back(each.kind != ContainerMount::Kind::Memory
                         ? Mount{"/dev/sdb1", each.place, "ext4", options(each.is_read_only), "8:17"}
                         : Mount{"tmpfs", each.place, "tmpfs", options(each.is_read_only), "0:21"});
  return mounts;
}

std::vector<Mount> mounts_of(const NetworkedHost& host) {
  if (host.container != nullptr) return mounts_of(host.container->settings);
  std::vector<Mount> mounts{{"/dev/sda1", "/", "ext4", "ro,noatime", "8:1"},
                            {"proc", "/proc", "proc", "rw,noatime", "0:20"},
                            {"tmpfs", kMemoryMount, "tmpfs", "rw,noatime", "0:21"},
                            {"tmpfs", kRunMount, "tmpfs", "rw,noatime", "0:21"}};
  for (const std::string& place : host.mounts)
    mounts.push_back({"/dev/sdb1", place, "ext4", "rw,noatime", "8:17"});
  return mounts;
}

std::string mounts_text(const NetworkedHost& host) {
  std::string text;
  for (const Mount& each : mounts_of(host))
    text += fmt::format("{} {} {} {} 0 0\n", each.source, each.place, each.type, each.options);
  return text;
}

std::string mountinfo_text(const NetworkedHost& host) {
  std::string text;
  int number = 0;
  for (const Mount& each : mounts_of(host))
    text += fmt::format("{} 1 {} {} {} {} - {} {} rw\n", ++number, each.device,
                        each.source == "/dev/sdb1" ? each.place : "/", each.place, each.options, each.type,
                        each.source);
  return text;
}

std::string meminfo_text() {
  std::string text;
  for (const char* name : {"MemTotal:", "MemFree:", "MemAvailable:", "CommitLimit:"})
    text += fmt::format("{:<15} {:>8} kB\n", name, kHostMemory >> 10U);
  for (const char* name : {"Buffers:", "Cached:", "SwapCached:", "Active:", "Inactive:", "SwapTotal:",
                           "SwapFree:", "Dirty:", "Shmem:", "Slab:", "SReclaimable:", "Committed_AS:"})
    text += fmt::format("{:<15} {:>8} kB\n", name, 0);
  return text + "HugePages_Total:       0\nHugePages_Free:        0\nHugepagesize:       2048 kB\n";
}

std::string limits_text(const Group& process) {
  constexpr std::array<std::array<const char*, 2>, RLIM_NLIMITS> kNames{{{"cpu time", "seconds"},
                                                                         {"file size", "bytes"},
                                                                         {"data size", "bytes"},
                                                                         {"stack size", "bytes"},
                                                                         {"core file size", "bytes"},
                                                                         {"resident set", "bytes"},
                                                                         {"processes", "processes"},
                                                                         {"open files", "files"},
                                                                         {"locked memory", "bytes"},
                                                                         {"address space", "bytes"},
                                                                         {"file locks", "locks"},
                                                                         {"pending signals", "signals"},
                                                                         {"msgqueue size", "bytes"},
                                                                         {"nice priority", ""},
                                                                         {"realtime priority", ""},
                                                                         {"realtime timeout", "us"}}};
  const auto shown = [](rlim_t value) {
    return value == RLIM_INFINITY ? "unlimited" : std::to_string(value);
  };
  std::string text =
      fmt::format("{:<25} {:<20} {:<20} {:<10}\n", "Limit", "Soft Limit", "Hard Limit", "Units");
  int resource = 0;
  for (const auto& [name, unit] : kNames) {
    const rlimit limit = limit_of(process, resource++);
    text += fmt::format("Max {:<21} {:<20} {:<20} {:<10}\n", name, shown(limit.rlim_cur),
                        shown(limit.rlim_max), unit);
  }
  return text;
}

std::string ids_text(const Credentials::Ids& ids) {
  return fmt::format("{0}\t{1}\t{2}\t{1}", ids[0], ids[1], ids[2]);
}

std::string_view state_of(const Group& process) {
  return process.has_ended ? "Z (zombie)" : process.is_stopped ? "T (stopped)" : "R (running)";
}

std::string stat_of(const Group& process, std::size_t thread_count) {
  constexpr std::int64_t kTick = kSecond / kTicksPerSecond;
  // The fields from 26 to 52, which are mostly addresses.
  std::string rest;
  for (int field = 26; field <= 52; ++field) rest += " 0";
  return fmt::format("{} ({}) {} {} {} {} 0 -1 0 0 0 0 0 {} 0 {} 0 20 0 {} 0 {} {} {} {}{}\n", process.id,
                     process.program, state_of(process).front(), shown_parent_of(process), process.job_id,
                     process.session_id, process.cpu_time / kTick, process.children_cpu_time / kTick,
                     thread_count, process.started_at / kTick, kVirtualBytes, kResidentBytes / kProcPageSize,
                     RLIM_INFINITY, rest);
}

}  // namespace

std::optional<ProcessPath> ProcFiles::process_path(const Thread& thread, std::string_view path) const {
  if (!path.starts_with("/proc/")) return std::nullopt;
  path.remove_prefix(std::string_view("/proc/").size());
  const std::string_view owner = path.substr(0, path.find('/'));
  const std::string_view file = path.substr(std::min(path.size(), owner.size() + 1));
  if (owner == "self" || owner == "thread-self") return ProcessPath{thread.group, file, &threads_};
  int id = 0;
  if (owner.empty() ||
      std::from_chars(owner.data(), owner.data() + owner.size(), id).ptr != owner.data() + owner.size())
    return std::nullopt;
  for (ThreadTable* const command : paths_.commands())
    if (const Group* const process = id > 0 ? command->process_for(thread, id) : nullptr)
      return ProcessPath{process, file, command};
  return ProcessPath{nullptr, file};
}

std::optional<std::string> ProcFiles::content_of(const Thread& thread, std::string_view path) const {
  if (path == "/etc/mtab") return mounts_text(*host_);
  if (const auto own = process_path(thread, path))
    return own->process == nullptr ? std::nullopt : process_file(*own);
  if (!path.starts_with("/proc/")) return std::nullopt;
  return machine_file(path.substr(std::string_view("/proc/").size()));
}

std::optional<std::string> ProcFiles::machine_file(std::string_view name) const {
  static const std::map<std::string_view, std::string_view> fixed{
      {"cgroups",
       "#subsys_name\thierarchy\tnum_cgroups\tenabled\ncpuset\t0\t1\t1\ncpu\t0\t1\t1\ncpuacct\t0\t1\t1\n"
       "blkio\t0\t1\t1\nmemory\t0\t1\t1\npids\t0\t1\t1\n"},
      {"cmdline", "ro\n"},
      {"filesystems", "nodev\ttmpfs\nnodev\tproc\n\text4\n"},
      {"loadavg", "0.00 0.00 0.00 1/1 1\n"},
      {"swaps", "Filename\tType\tSize\tUsed\tPriority\n"},
      {"version", "Linux version 6.1.0 (pawl) #1\n"},
      {"net/route",
       "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n"
       "eth0\t00000000\tFE00000A\t0003\t0\t0\t0\t00000000\t0\t0\t0\n"
       "eth0\t0000000A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0\n"},
      {"sys/fs/file-max", "1048576\n"},
      {"sys/fs/nr_open", "1048576\n"},
      {"sys/kernel/cap_last_cap", "40\n"},
      {"sys/kernel/osrelease", "6.1.0\n"},
      {"sys/kernel/ostype", "Linux\n"},
      {"sys/kernel/pid_max", "2147483647\n"},
      {"sys/kernel/ngroups_max", "65536\n"},
      {"sys/kernel/random/entropy_avail", "256\n"},
      {"sys/kernel/random/poolsize", "256\n"},
      {"sys/kernel/threads-max", "32768\n"},
      {"sys/net/core/somaxconn", "4096\n"},
      {"sys/net/ipv4/ip_local_port_range", "32768\t60999\n"},
      {"sys/net/ipv6/bindv6only", "0\n"},
      {"sys/vm/max_map_count", "262144\n"},
      {"sys/vm/overcommit_memory", "1\n"}};
  if (const auto found = fixed.find(name); found != fixed.end()) return std::string(found->second);
  if (name == "mounts") return mounts_text(*host_);
  if (name == "meminfo") return meminfo_text();
  if (name == "net/if_inet6") return ipv6_interface_list(host_->network);
  if (name == "uptime")
    return fmt::format("{}.{:02} 0.00\n", clock_.now() / kSecond, clock_.now() % kSecond * 100 / kSecond);
  return socket_table(name, host_->network, status_);
}

std::optional<std::string> ProcFiles::process_file(const ProcessPath& path) const {
  const Group& process = *path.process;
  const std::string_view name = path.file;
  if (name == "stat") return stat_of(process, process.threads.size());
  if (name == "status") return status_of(process, process.threads.size());
  // No process has a terminal.
  if (name == "ctty") return "";
  if (name == "statm")
    return fmt::format("{0} {1} 0 1 0 {1} 0\n", kVirtualBytes / kProcPageSize,
                       kResidentBytes / kProcPageSize);
  if (name == "maps") return process.has_ended ? "" : maps_of(process);
  if (name == "limits") return limits_text(process);
  if (name == "comm") return process.program + '\n';
  if (name == "cgroup") return "0::/\n";
  if (name == "oom_score_adj") return "0\n";
  if (name == "io")
    return "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\ncancelled_write_bytes: "
           "0\n";
  if (name == "mountinfo") return mountinfo_text(*host_);
  return name == "mounts" || name.starts_with("net/") ? machine_file(name) : std::nullopt;
}

std::string ProcFiles::status_of(const Group& process, std::size_t thread_count) const {
  return fmt::format(
      "Name:\t{0}\nState:\t{1}\nTgid:\t{2}\nPid:\t{2}\nPPid:\t{3}\nTracerPid:\t0\nUid:\t{4}\n"
      "Gid:\t{9}\nFDSize:\t64\nVmPeak:\t{5:>8} kB\nVmSize:\t{5:>8} kB\nVmHWM:\t{6:>8} kB\n"
      "VmRSS:\t{6:>8} kB\nRssAnon:\t{6:>8} kB\nVmData:\t{6:>8} kB\nVmSwap:\t       0 kB\nThreads:\t{7}\n"
      "CapEff:\t{10:016x}\nCpus_allowed_list:\t0-{8}\nvoluntary_ctxt_switches:\t0\n"
      "nonvoluntary_ctxt_switches:\t0\n",
      process.program, state_of(process), process.id, shown_parent_of(process), ids_text(process.user.users),
      kVirtualBytes >> 10U, kResidentBytes >> 10U, thread_count, cpu_count_ - 1,
      ids_text(process.user.groups), capabilities_of(process));
}

/// The addresses are the real ones. Each file gets a number of its own in place of its inode.
std::string ProcFiles::maps_of(const Group& process) const {
  std::map<std::string, std::size_t> numbers;
  std::string text;
  for (const MemoryRegion& region : memory_map_of(process.pid)) {
    const std::size_t number =
        region.inode == 0 ? 0 : numbers.try_emplace(region.path, numbers.size() + 1).first->second;
    const std::string head =
        fmt::format("{:08x}-{:08x} {} {:08x} {} {} ", region.begin, region.end, region.permissions,
                    region.offset, number == 0 ? "00:00" : "08:01", number);
    text +=
        region.path.empty() ? head + '\n' : fmt::format("{:<73}{}\n", head, paths_.visible_path(region.path));
  }
  return text;
}

}  // namespace pawl::sim::external
