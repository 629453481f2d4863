#include "sim/linux/debugger/process_views.h"

#include <elf.h>
#include <fmt/format.h>
#include <sys/ptrace.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "sim/linux/call_table.h"
#include "sim/linux/memory/core_file.h"
#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {
namespace {

/// A program may have damaged the lists of its loader, so no walk takes more steps.
constexpr std::uint64_t kLoaderEntriesMax = 4096;

/// The part of `link_map` that all loaders share.
struct LoadedObject {
  std::uint64_t bias, name, dynamic, next;
};

/// The address of the loader's `r_debug`. It is 0 in a static program, and before the loader has run.
std::uint64_t loader_state_of(const Thread& thread) {
  std::uint64_t headers = 0;
  std::uint64_t count = 0;
  for (const Elf64_auxv_t& entry : auxiliary_vector_of(thread)) {
    if (entry.a_type == AT_PHDR) headers = entry.a_un.a_val;
    if (entry.a_type == AT_PHNUM) count = entry.a_un.a_val;
  }
  std::uint64_t bias = 0;
  std::uint64_t dynamic = 0;
  for (std::uint64_t i = 0; i < count; ++i) {
    const auto header = thread.load<Elf64_Phdr>(headers + i * sizeof(Elf64_Phdr));
    if (header.p_type == PT_PHDR) bias = headers - header.p_vaddr;
    if (header.p_type == PT_DYNAMIC) dynamic = header.p_vaddr;
  }
  for (std::uint64_t i = 0; dynamic != 0 && i < kLoaderEntriesMax; ++i) {
    const auto entry = thread.load<Elf64_Dyn>(bias + dynamic + i * sizeof(Elf64_Dyn));
    if (entry.d_tag == DT_NULL) break;
    if (entry.d_tag == DT_DEBUG) return entry.d_un.d_ptr;
  }
  return 0;
}

/// Where gdb can open the library. It is empty for the vDSO, and for others that exist only in memory.
std::string library_path_of(const Thread& thread, const LoadedObject& library,
                            const std::vector<MemoryRegion>& regions) {
  const auto region = std::ranges::find_if(regions, [&](const MemoryRegion& each) {
    return each.begin <= library.dynamic && library.dynamic < each.end;
  });
  if (region == regions.end() || !region->path.starts_with('/') || region->path.ends_with(" (deleted)"))
    return {};
  const std::string name = thread.read_path(library.name).value_or("");
  // Outside a container, a file on the simulated disk has another path than the program knows.
  std::error_code error;
  const bool is_usable = name.starts_with('/') && (thread.group->container != nullptr ||
                                                   std::filesystem::equivalent(name, region->path, error));
  return is_usable ? name : region->path;
}

std::string xml_attribute_text(std::string_view text) {
  std::string escaped;
  for (const char each : text)
    escaped += each == '&' ? "&amp;" : each == '<' ? "&lt;" : each == '"' ? "&quot;" : std::string(1, each);
  return escaped;
}

}  // namespace

std::string gdb_registers_of(const Thread& thread) {
  std::string bytes;
  const auto add = [&](const void* value, std::size_t size) {
    bytes.append(static_cast<const char*>(value), size);
  };
  const user_regs_struct& all = thread.registers;
  for (const std::uint64_t value :
       {all.rax, all.rbx, all.rcx, all.rdx, all.rsi, all.rdi, all.rbp, all.rsp, all.r8, all.r9, all.r10,
        all.r11, all.r12, all.r13, all.r14, all.r15, all.rip})
    add(&value, 8);
  for (const std::uint64_t value : {all.eflags, all.cs, all.ss, all.ds, all.es, all.fs, all.gs})
    add(&value, 4);
  user_fpregs_struct floats{};
  ptrace(PTRACE_GETFPREGS, thread.tid, nullptr, &floats);
  for (std::size_t i = 0; i < 8; ++i) add(&floats.st_space[4 * i], 10);
  // The CPU saves one bit for each of these eight registers. gdb wants two, which are both set if it is
  // empty.
  std::uint64_t tags = 0;
  for (unsigned i = 0; i < 8; ++i) tags |= (floats.ftw >> i & 1U) == 0 ? 3U << 2 * i : 0U;
  for (const std::uint64_t value :
       std::array<std::uint64_t, 8>{floats.cwd, floats.swd, tags, floats.rip >> 32U, floats.rip,
                                    floats.rdp >> 32U, floats.rdp, floats.fop})
    add(&value, 4);
  add(floats.xmm_space, sizeof floats.xmm_space);
  add(&floats.mxcsr, 4);
  for (const std::uint64_t value : {all.orig_rax, all.fs_base, all.gs_base}) add(&value, 8);
  return bytes;
}

std::string gdb_libraries_of(const Thread& thread) {
  const std::uint64_t state = loader_state_of(thread);
  const std::uint64_t program = state == 0 ? 0 : thread.load<std::uint64_t>(state + sizeof state);
  if (program == 0) return R"(<library-list-svr4 version="1.0"/>)";
  const std::vector<MemoryRegion> regions = memory_map_of(thread.tid);
  std::string list = fmt::format(R"(<library-list-svr4 version="1.0" main-lm="{:#x}">)", program);
  std::uint64_t address = thread.load<LoadedObject>(program).next;
  for (std::uint64_t i = 0; address != 0 && i < kLoaderEntriesMax; ++i) {
    const auto library = thread.load<LoadedObject>(address);
    if (const std::string path = library_path_of(thread, library, regions); !path.empty())
      list += fmt::format(R"(<library name="{}" lm="{:#x}" l_addr="{:#x}" l_ld="{:#x}" lmid="{:#x}"/>)",
                          xml_attribute_text(path), address, library.bias, library.dynamic, state);
    address = library.next;
  }
  return list + "</library-list-svr4>";
}

std::string gdb_description_of(const Thread& thread) {
  std::string text = fmt::format("process {}", thread.group->id);
  if (!thread.name.empty()) text += fmt::format(", {:?}", thread.name);
  switch (thread.wait) {
    case Wait::None: return text;
    case Wait::Pause: return text + ", held";
    case Wait::Stall: return text + ", stalled";
    case Wait::Spin: return text + ", spins";
    default: return fmt::format("{}, waits in {}", text, system_call_name(thread.last_call));
  }
}

}  // namespace pawl::sim::external
