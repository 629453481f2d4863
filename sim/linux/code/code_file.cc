#include "sim/linux/code/code_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <map>
#include <tuple>

#include "core/base/digest.h"
#include "sim/linux/code/frame_rules.h"
#include "sim/linux/tracing/shared_image.h"

namespace pawl::sim::external {
namespace {

constexpr std::size_t kFramesShownMax = 3;

bool starts_with_any(std::string_view text, std::initializer_list<std::string_view> starts) {
  return std::ranges::any_of(starts, [&](std::string_view start) { return text.starts_with(start); });
}

bool is_runtime_library(std::string_view name) {
  return starts_with_any(name, {"ld-", "libc.so", "libc-", "libm.so", "libpthread", "libdl.so", "librt.so",
                                "libstdc++", "libc++", "libgcc_s", "libjemalloc", "libtcmalloc", "libasan",
                                "libtsan", "libubsan", "libclang_rt", "libcrypto.so"});
}

/// That includes what the compiler generates for types. Go detects a race on a map only while a thread is
/// inside the map's code.
bool is_go_runtime(std::string_view symbol) {
  return starts_with_any(symbol, {"runtime.", "runtime/internal/", "internal/runtime/", "runtime/cgo",
                                  "type.", "type:"}) &&
         !starts_with_any(symbol, {"runtime.map", "internal/runtime/maps"});
}

bool is_own_go_package(std::string_view package) {
  return package == "main" || package == "command-line-arguments" ||
         package.substr(0, package.find('/')).contains('.');
}

/// The headers and libraries of a language, whose lines tell a user little.
bool is_installed_source(std::string_view path) {
  return starts_with_any(path, {"/usr/include/", "/usr/lib/", "/usr/share/go", "/usr/local/go/", "/rustc/"});
}

std::string read_whole(const std::string& path, std::size_t size) {
  const FileDescriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string content(size, '\0');
  content.resize(static_cast<std::size_t>(std::max<ssize_t>(0, read(file.get(), content.data(), size))));
  return content;
}

}  // namespace

CodeFile& CodeFile::at(const std::string& path, bool is_temporary) {
  thread_local std::map<std::pair<std::string, Digest>, CodeFile> files;
  thread_local std::map<std::array<std::int64_t, 4>, CodeFile*> by_inode;
  struct stat status{};
  stat(path.c_str(), &status);
  const std::array<std::int64_t, 4> inode{static_cast<std::int64_t>(status.st_dev),
                                          static_cast<std::int64_t>(status.st_ino), status.st_ctim.tv_sec,
                                          status.st_ctim.tv_nsec};
  CodeFile*& file = by_inode[inode];
  const std::string name = code_file_name(path);
  if (file != nullptr && file->name() == name) return *file;
  if (!is_temporary) {
    const Digest key = Hasher().add(inode[0]).add(inode[1]).add(inode[2]).add(inode[3]).finish();
    return *(file = &files.try_emplace({name, key}, name, path).first->second);
  }
  const std::string content = read_whole(path, static_cast<std::size_t>(status.st_size));
  const std::pair key{name, Hasher().add(std::string_view(content)).finish()};
  if (const auto known = files.find(key); known != files.end()) return *(file = &known->second);
  // A fault may change the original.
  const FileDescriptor copy(memfd_create("pawl-code", MFD_CLOEXEC));
  require_success(write(copy.get(), content.data(), content.size()) == std::ssize(content),
                  "copying a program's code");
  return *(file = &files.try_emplace(key, name, fmt::format("/proc/self/fd/{}", copy.get())).first->second);
}

CodeFile::CodeFile(std::string name, const std::string& path) : name_(std::move(name)), elf_(path) {}

std::vector<CodeFile::Function>& CodeFile::functions() {
  if (functions_) return *functions_;
  std::vector<Function> found;
  for (const auto& [begin, end] : functions_with_frames(elf_))
    found.push_back({.begin = begin, .end = end, .is_runtime = is_runtime_library(name_)});
  if (found.empty() || is_go_program(elf_)) {
    for (const FunctionNames::Function& each : names().functions()) {
      const std::string_view symbol = names().symbol_of(each);
      found.push_back({.begin = each.begin,
                       .end = each.end,
                       .is_runtime = is_runtime_library(name_) || is_go_runtime(symbol),
                       .is_own = is_go_program(elf_) && is_own_go_package(go_package_of(symbol))});
    }
  }
  std::ranges::sort(found, {}, [](const Function& each) {
    return std::tuple(each.begin, each.end, each.is_runtime, each.is_own);
  });
  std::vector<Function>& functions = functions_.emplace();
  for (Function& function : found)
    if (function.begin < function.end && (functions.empty() || functions.back().end <= function.begin))
      functions.push_back(std::move(function));
  return functions;
}

CodeFile::Function* CodeFile::function_at(std::uint64_t address) {
  const auto found = std::ranges::upper_bound(functions(), address, {}, &Function::end);
  return found == functions().end() || address < found->begin ? nullptr : &*found;
}

const std::vector<CodePoint>& CodeFile::points_of(Function& function) {
  if (!function.points)
    function.points = points_in(elf_.bytes_at(function.begin, function.end - function.begin), function.begin);
  return *function.points;
}

const CodePoint* CodeFile::point_at(std::uint64_t address) {
  Function* const function = function_at(address);
  if (function == nullptr) return nullptr;
  const std::vector<CodePoint>& points = points_of(*function);
  const auto found = std::ranges::lower_bound(points, address, {}, &CodePoint::address);
  return found == points.end() || found->address != address ? nullptr : &*found;
}

const FunctionNames& CodeFile::names() { return names_ ? *names_ : names_.emplace(elf_); }

const SourceLines& CodeFile::source() { return source_ ? *source_ : source_.emplace(elf_.descriptor()); }

std::string code_file_name(const std::string& path) {
  std::string name = path.substr(path.rfind('/') + 1);
  std::ranges::replace_if(
      name, [](char letter) { return letter <= ' ' || letter > '~' || letter == '#'; }, '_');
  return name;
}

std::string code_text(const std::vector<CodeAddress>& stack, bool with_source) {
  std::vector<SourceLines::Frame> frames;
  for (const auto& [file, address] : stack) {
    const CodeFile::Function* const function = file->function_at(address);
    if (!frames.empty() && function != nullptr && function->is_runtime) continue;
    auto inlined = with_source ? file->source().frames_at(address) : std::vector<SourceLines::Frame>();
    if (inlined.empty()) inlined.emplace_back();
    // A symbol has the class and the namespace even where DWARF has only the bare name.
    if (std::string symbol = file->names().at(address); !symbol.empty()) inlined.back().function = symbol;
    if (inlined.back().function.empty() && frames.empty())
      inlined.back().function = fmt::format("{}+{:#x}", file->name(), address);
    for (SourceLines::Frame& frame : inlined)
      if (!frame.function.empty() && frame.function != "_start") frames.push_back(std::move(frame));
  }
  const auto is_installed = [](const SourceLines::Frame& frame) { return is_installed_source(frame.path); };
  if (!std::ranges::all_of(frames, is_installed)) std::erase_if(frames, is_installed);
  std::string text;
  for (const SourceLines::Frame& frame : std::span(frames).first(std::min(frames.size(), kFramesShownMax))) {
    text += (text.empty() ? "" : " < ") + frame.function;
    if (frame.line > 0)
      text += fmt::format(" ({}:{})", frame.path.substr(frame.path.rfind('/') + 1), frame.line);
  }
  return text;
}

}  // namespace pawl::sim::external
