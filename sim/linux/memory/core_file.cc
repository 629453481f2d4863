#include "sim/linux/memory/core_file.h"

#include <elf.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/procfs.h>
#include <sys/ptrace.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <vector>

#include "sim/linux/base/file_descriptor.h"
#include "sim/linux/descriptors/transfer_call.h"
#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kCorePageSize = 4096;
/// Larger mappings are left out: those of files, and the address ranges that sanitizers reserve.
constexpr std::uint64_t kDumpedFileBytesMax = std::uint64_t{256} << 20U;
constexpr std::uint64_t kDumpedMemoryBytesMax = std::uint64_t{4} << 30U;

void add_note(std::string& notes, std::uint32_t type, std::string_view content) {
  constexpr std::string_view kOwner{"CORE\0\0\0\0", 8};
  notes += raw_bytes(Elf64_Nhdr{sizeof "CORE", static_cast<std::uint32_t>(content.size()), type});
  notes += kOwner;
  notes += content;
  notes.resize((notes.size() + 3) / 4 * 4);
}

void add_thread_notes(std::string& notes, const Thread& thread, int signal) {
  // A thread that has not run yet has its registers only in the kernel.
  user_regs_struct registers = thread.registers;
  if (registers.rip == 0) ptrace(PTRACE_GETREGS, thread.tid, nullptr, &registers);
  elf_prstatus status{};
  status.pr_info.si_signo = signal;
  status.pr_cursig = static_cast<short>(signal);
  status.pr_pid = thread.id;
  std::memcpy(&status.pr_reg, &registers, sizeof registers);
  add_note(notes, NT_PRSTATUS, raw_bytes(status));
  user_fpregs_struct floats{};
  if (ptrace(PTRACE_GETFPREGS, thread.tid, nullptr, &floats) == 0)
    add_note(notes, NT_FPREGSET, raw_bytes(floats));
}

std::string notes_of(ThreadTable& threads, const Thread& first, int signal) {
  std::string notes;
  elf_prpsinfo process{};
  process.pr_pid = first.group->id;
  first.group->program.copy(process.pr_fname, sizeof process.pr_fname - 1);
  first.group->program.copy(process.pr_psargs, sizeof process.pr_psargs - 1);
  add_note(notes, NT_PRPSINFO, raw_bytes(process));
  const std::vector<Elf64_auxv_t> entries = auxiliary_vector_of(first);
  add_note(notes, NT_AUXV,
           {reinterpret_cast<const char*>(entries.data()), entries.size() * sizeof(Elf64_auxv_t)});
  add_thread_notes(notes, first, signal);
  for (const Thread& thread : threads)
    if (thread.group == first.group && &thread != &first) add_thread_notes(notes, thread, 0);
  return notes;
}

/// gdb reads code from the program and its libraries.
bool is_dumped(const MemoryRegion& region) {
  const bool is_file = region.inode != 0;
  return region.permissions.starts_with('r') && !region.path.starts_with("[v") &&
         !(is_file && region.permissions.contains('x') && !region.permissions.contains('w') &&
           region.offset != 0) &&
         region.end - region.begin <= (is_file ? kDumpedFileBytesMax : kDumpedMemoryBytesMax);
}

Elf64_Ehdr core_header(std::size_t segment_count) {
  Elf64_Ehdr header{};
  std::memcpy(header.e_ident, ELFMAG, SELFMAG);
  header.e_ident[EI_CLASS] = ELFCLASS64;
  header.e_ident[EI_DATA] = ELFDATA2LSB;
  header.e_ident[EI_VERSION] = EV_CURRENT;
  header.e_type = ET_CORE;
  header.e_machine = EM_X86_64;
  header.e_version = EV_CURRENT;
  header.e_phoff = header.e_ehsize = sizeof(Elf64_Ehdr);
  header.e_phentsize = sizeof(Elf64_Phdr);
  header.e_phnum = static_cast<std::uint16_t>(segment_count);
  return header;
}

/// Memory that is zero or cannot be read stays a hole in the file.
void copy_memory(const Thread& thread, const MemoryRegion& region, std::uint64_t offset, std::ofstream& out) {
  constexpr std::uint64_t kPieceSize = 16 * kCorePageSize;
  std::string piece;
  for (std::uint64_t at = region.begin; at < region.end; at += kPieceSize) {
    piece.assign(std::min(kPieceSize, region.end - at), '\0');
    thread.read(at, piece.data(), piece.size());
    if (piece.find_first_not_of('\0') == std::string::npos) continue;
    out.seekp(static_cast<std::streamoff>(offset + (at - region.begin))) << piece;
  }
}

void keep_program(const std::string& link, const std::string& program, const std::string& target,
                  const CoreFileRequest& request) {
  namespace fs = std::filesystem;
  std::error_code error;
  fs::remove(target, error);
  if (program.starts_with(request.disk + '/') || !fs::exists(program, error))
    fs::copy_file(link, target, error);
  else
    fs::create_symlink(program, target, error);
  if (error) throw CannotSimulate(fmt::format("cannot write {}: {}", target, error.message()));
}

}  // namespace

std::vector<Elf64_auxv_t> auxiliary_vector_of(const Thread& thread) {
  const std::string program = executable_of(thread.tid);
  std::vector<Elf64_auxv_t> entries;
  for (const MemoryRegion& region : memory_map_of(thread.tid)) {
    if (region.offset != 0 || region.inode == 0) continue;
    const auto header = thread.load<Elf64_Ehdr>(region.begin);
    if (std::memcmp(header.e_ident, ELFMAG, SELFMAG) != 0) continue;
    const std::string name = std::filesystem::path(region.path).filename();
    if (region.path == program) {
      entries.push_back({AT_ENTRY, {header.e_entry + (header.e_type == ET_DYN ? region.begin : 0)}});
      entries.push_back({AT_PHDR, {region.begin + header.e_phoff}});
      entries.push_back({AT_PHENT, {header.e_phentsize}});
      entries.push_back({AT_PHNUM, {header.e_phnum}});
    } else if (name.starts_with("ld-")) {
      entries.push_back({AT_BASE, {region.begin}});
    }
  }
  entries.push_back({AT_NULL, {0}});
  return entries;
}

void write_core_file(ThreadTable& threads, const Thread& first, const CoreFileRequest& request) {
  const std::string name = fmt::format("{}-{}-{}", request.prefix, first.group->program, first.group->id);
  const std::string link = fmt::format("/proc/{}/exe", first.tid);
  // A path in a container means nothing outside it.
  keep_program(link, first.group->container != nullptr ? "" : executable_of(first.tid), name + ".exe",
               request);
  std::vector<MemoryRegion> regions = memory_map_of(first.tid);
  const std::string notes = notes_of(threads, first, request.signal);
  std::erase_if(regions, [](const MemoryRegion& region) { return !is_dumped(region); });
  regions.resize(std::min<std::size_t>(regions.size(), PN_XNUM - 2));

  std::string head(raw_bytes(core_header(regions.size() + 1)));
  std::uint64_t offset = head.size() + (regions.size() + 1) * sizeof(Elf64_Phdr);
  head += raw_bytes(Elf64_Phdr{PT_NOTE, 0, offset, 0, 0, notes.size(), 0, 4});
  offset = (offset + notes.size() + kCorePageSize - 1) / kCorePageSize * kCorePageSize;
  // It holds the program's memory, with any secrets, so it is private before it has any content.
  unlink((name + ".core").c_str());
  if (!FileDescriptor(open((name + ".core").c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600))
           .is_open())
    throw CannotSimulate(fmt::format("cannot write {}.core", name));
  std::ofstream out(name + ".core", std::ios::binary | std::ios::trunc);
  for (const MemoryRegion& region : regions) {
    const std::uint64_t size = region.end - region.begin;
    const std::uint32_t flags = PF_R | (region.permissions.contains('w') ? PF_W : 0U) |
                                (region.permissions.contains('x') ? PF_X : 0U);
    head += raw_bytes(Elf64_Phdr{PT_LOAD, flags, offset, region.begin, 0, size, size, kCorePageSize});
    copy_memory(first, region, offset, out);
    offset += size;
  }
  out.seekp(static_cast<std::streamoff>(offset)) << '\0';
  if (!(out.seekp(0) << head << notes).flush())
    throw CannotSimulate(fmt::format("cannot write {}.core", name));
}

}  // namespace pawl::sim::external
