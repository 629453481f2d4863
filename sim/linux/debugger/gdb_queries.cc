#include "sim/linux/debugger/gdb_queries.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <algorithm>

#include "sim/linux/debugger/gdb_connection.h"
#include "sim/linux/debugger/process_views.h"
#include "sim/linux/memory/core_file.h"
#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {
namespace {

// The protocol has its own numbers for these errors.
constexpr const char* kGdbNoSuchFile = "F-1,2";
constexpr const char* kGdbBadDescriptor = "F-1,9";
constexpr const char* kGdbInvalidRequest = "F-1,16";
constexpr const char* kGdbReadOnly = "F-1,1e";

/// Without any features in it, gdb assumes the registers of gdb_registers_of().
constexpr const char* kGdbTargetDescription =
    "<target><architecture>i386:x86-64</architecture><osabi>GNU/Linux</osabi></target>";

/// Returns nothing after an error.
std::optional<std::string> read_for_gdb(const FileDescriptor& file, std::uint64_t offset,
                                        std::uint64_t size) {
  std::string bytes(std::min(size, kGdbPacketSizeMax), '\0');
  const ssize_t count = pread(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
  if (count < 0) return std::nullopt;
  bytes.resize(static_cast<std::size_t>(count));
  return bytes;
}

/// The protocol's `struct stat`, whose numbers are big-endian. gdb needs only the kind and the size.
std::string gdb_file_status(const struct stat& status) {
  constexpr std::size_t kModeEnd = 12;
  constexpr std::size_t kSizeEnd = 36;
  std::string bytes(64, '\0');
  const auto put = [&](std::size_t end, std::uint64_t value) {
    for (; value != 0; value >>= 8U) bytes[--end] = static_cast<char>(value);
  };
  put(kModeEnd, status.st_mode);
  put(kSizeEnd, static_cast<std::uint64_t>(status.st_size));
  return bytes;
}

}  // namespace

std::string GdbQueries::answer(std::string_view packet) {
  if (packet == "g") return to_hex_digits(gdb_registers_of(*selected_));
  if (packet == "qC") return fmt::format("QC{:x}", selected_->id);
  if (packet == "qfThreadInfo") return list_threads();
  if (packet == "qsThreadInfo") return "l";
  if (consume_prefix(packet, "m")) return read_memory(packet);
  if (consume_prefix(packet, "Hg")) return select_by_id(packet);
  if (consume_prefix(packet, "Hc")) return "OK";
  if (consume_prefix(packet, "qXfer:")) return read_object(packet);
  if (consume_prefix(packet, "vFile:")) return answer_about_file(packet);
  if (const bool asks_for_text = consume_prefix(packet, "qThreadExtraInfo,");
      asks_for_text || consume_prefix(packet, "T")) {
    const std::vector<std::uint64_t> id = parse_hex_numbers(packet, 1);
    const Thread* const thread = id.empty() ? nullptr : program_.find(id.front());
    if (thread == nullptr) return asks_for_text ? "" : kGdbError;
    return asks_for_text ? to_hex_digits(gdb_description_of(*thread)) : "OK";
  }
  // These would write registers or memory.
  return packet.find_first_of("GPMX") == 0 ? kGdbError : "";
}

std::string GdbQueries::select_by_id(std::string_view id) {
  if (id == "0" || id == "-1") return "OK";
  const std::vector<std::uint64_t> number = parse_hex_numbers(id, 1);
  Thread* const thread = number.empty() ? nullptr : program_.find(number.front());
  if (thread == nullptr) return kGdbError;
  selected_ = thread;
  return "OK";
}

std::string GdbQueries::list_threads() const {
  std::string list;
  for (const Thread* const thread : program_.threads())
    list += fmt::format("{}{:x}", list.empty() ? 'm' : ',', thread->id);
  return list;
}

std::string GdbQueries::read_memory(std::string_view range) const {
  const std::vector<std::uint64_t> numbers = parse_hex_numbers(range, 2);
  const auto bytes =
      numbers.empty() ? std::nullopt : read_for_gdb(open_memory_of(selected_->tid), numbers[0], numbers[1]);
  return bytes && !bytes->empty() ? to_hex_digits(*bytes) : kGdbError;
}

/// The request is OBJECT:read:ANNEX:OFFSET,SIZE.
std::string GdbQueries::read_object(std::string_view request) const {
  std::string content;
  if (request.starts_with("features:read:target.xml:")) {
    content = kGdbTargetDescription;
  } else if (request.starts_with("exec-file:read:")) {
    content = executable_of(selected_->tid);
  } else if (request.starts_with("libraries-svr4:read:")) {
    content = gdb_libraries_of(*selected_);
  } else if (request.starts_with("auxv:read:")) {
    const std::vector<Elf64_auxv_t> entries = auxiliary_vector_of(*selected_);
    content.assign(reinterpret_cast<const char*>(entries.data()), entries.size() * sizeof(Elf64_auxv_t));
  } else {
    return {};
  }
  const std::vector<std::uint64_t> range = parse_hex_numbers(request.substr(request.rfind(':') + 1), 2);
  if (range.empty() || range[0] > content.size()) return kGdbError;
  return (range[1] < content.size() - range[0] ? 'm' : 'l') + content.substr(range[0], range[1]);
}

std::string GdbQueries::answer_about_file(std::string_view request) {
  if (consume_prefix(request, "open:")) return open_file(request);
  const bool reads = consume_prefix(request, "pread:");
  const bool closes = !reads && consume_prefix(request, "close:");
  if (!reads && !closes && !consume_prefix(request, "fstat:")) return {};
  const std::vector<std::uint64_t> numbers = parse_hex_numbers(request, reads ? 3 : 1);
  if (numbers.empty()) return kGdbInvalidRequest;
  const auto file = files_.find(numbers[0]);
  if (file == files_.end()) return kGdbBadDescriptor;
  if (closes) {
    files_.erase(file);
    return "F0";
  }
  std::optional<std::string> bytes;
  if (reads)
    bytes = read_for_gdb(file->second, numbers[2], numbers[1]);
  else if (struct stat status{}; fstat(file->second.get(), &status) == 0)
    bytes = gdb_file_status(status);
  return bytes ? fmt::format("F{:x};{}", bytes->size(), *bytes) : kGdbInvalidRequest;
}

/// The request is PATH,FLAGS,MODE. The path and its links are resolved below the root of the process.
std::string GdbQueries::open_file(std::string_view request) {
  const std::size_t comma = request.find(',');
  const std::optional<std::string> path = from_hex_digits(request.substr(0, comma));
  const std::vector<std::uint64_t> numbers = parse_hex_numbers(request.substr(comma + 1), 2);
  if (!path || numbers.empty()) return kGdbInvalidRequest;
  if (numbers[0] != 0) return kGdbReadOnly;
  // The real /proc knows none of the program's IDs.
  if (lies_in(*path, "/proc")) return kGdbNoSuchFile;
  const FileDescriptor root(open(fmt::format("/proc/{}/root", selected_->tid).c_str(), O_PATH | O_CLOEXEC));
  const auto open_in_root = [&](std::uint64_t flags) {
    const open_how how{.flags = flags | O_CLOEXEC, .mode = 0, .resolve = RESOLVE_IN_ROOT};
    return FileDescriptor(
        static_cast<int>(syscall(SYS_openat2, root.get(), path->c_str(), &how, sizeof how)));
  };
  // Opening a named pipe would wake the program at its other end.
  if (struct stat status{}; fstat(open_in_root(O_PATH).get(), &status) != 0 || !S_ISREG(status.st_mode))
    return kGdbNoSuchFile;
  FileDescriptor file = open_in_root(O_RDONLY);
  if (!file.is_open()) return kGdbNoSuchFile;
  const auto number = static_cast<std::uint64_t>(file.get());
  files_.emplace(number, std::move(file));
  return fmt::format("F{:x}", number);
}

}  // namespace pawl::sim::external
