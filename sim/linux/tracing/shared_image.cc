#include "sim/linux/tracing/shared_image.h"

#include <elf.h>
#include <fmt/format.h>
#include <sys/mman.h>

#include <cerrno>
#include <cstring>
#include <string_view>
#include <system_error>

#include "sim/linux/process.h"

// This code runs only in the program, 0x800 bytes before SharedData. It is written in assembly so that no
// compiler flag or sanitizer can change it.
asm(R"(
  .pushsection .rodata
pawl_image_begin:
.Lpawl_begin:
.Lpawl_read_clock:                      # edi: clock. Returns seconds in rax and nanoseconds in rdx.
  lea .Lpawl_begin+0x800(%rip), %r8
  mov 24(%r8), %rax
  add %rax, (%r8)
  shr $5, %rax
  add %rax, 24(%r8)
  mov (%r8), %rax
  cmp 16(%r8), %rax
  jle 1f
  mov $24, %eax                         # sched_yield
  syscall
  mov (%r8), %rax
1:
  cmp $11, %edi
  ja 2f
  mov $0x921, %ecx                      # kWallClocks
  bt %edi, %ecx
  jnc 2f
  add 8(%r8), %rax
2:
  xor %edx, %edx
  mov $1000000000, %ecx
  div %rcx
  ret
pawl_image_clock_gettime:
  cmp $11, %edi
  ja 5f
  mov $0xbf3, %ecx                      # kSystemClocks
  bt %edi, %ecx
  jc 6f
5:
  mov $228, %eax                        # clock_gettime
  syscall
  ret
6:
  call .Lpawl_read_clock
  mov %rax, (%rsi)
  mov %rdx, 8(%rsi)
  xor %eax, %eax
  ret
pawl_image_gettimeofday:
  mov %rdi, %rsi
  xor %edi, %edi
  call .Lpawl_read_clock
  test %rsi, %rsi
  jz 3f
  mov %rax, (%rsi)
  mov %edx, %eax
  xor %edx, %edx
  mov $1000, %ecx
  div %ecx
  mov %rax, 8(%rsi)
3:
  xor %eax, %eax
  ret
pawl_image_time:
  mov %rdi, %rsi
  xor %edi, %edi
  call .Lpawl_read_clock
  test %rsi, %rsi
  jz 4f
  mov %rax, (%rsi)
4:
  ret
pawl_image_stub:
  syscall
  mov %rax, %rdi
  mov $0x7777, %eax                     # kReportCall
  syscall
pawl_image_end:
  .globl pawl_image_begin, pawl_image_clock_gettime, pawl_image_gettimeofday, pawl_image_time
  .globl pawl_image_stub, pawl_image_end
  .popsection
)");

extern "C" const char pawl_image_begin[], pawl_image_clock_gettime[], pawl_image_gettimeofday[],
    pawl_image_time[], pawl_image_stub[], pawl_image_end[];

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kCodeOffset = kImageCodeSize - 0x800;
/// CLOCK_REALTIME, its coarse and alarm forms, and CLOCK_TAI, as bits.
constexpr std::uint64_t kWallClocks = 0x921;
static_assert(kImageCodeSize + sizeof(SharedData) <= kImageSize);

std::uint64_t offset_of_label(const char* label) {
  return kCodeOffset + reinterpret_cast<std::uintptr_t>(label) -
         reinterpret_cast<std::uintptr_t>(pawl_image_begin);
}

/// The least that the loaders of glibc, musl and Go accept as a vDSO.
struct ElfHeaders {
  static constexpr std::uint32_t kSymbols = 4;
  Elf64_Ehdr file;
  std::array<Elf64_Phdr, 2> segments;
  std::array<Elf64_Dyn, 10> dynamic;
  std::array<Elf64_Sym, kSymbols> symbols;
  /// The number of buckets and of symbols, one bucket, and its chain.
  std::array<Elf64_Word, 3 + kSymbols> hash;
  std::array<Elf64_Versym, kSymbols> symbol_versions;
  Elf64_Verdef version;
  Elf64_Verdaux version_name;
  std::array<char, 128> strings;
};
static_assert(sizeof(ElfHeaders) <= kCodeOffset);

void write_headers(ElfHeaders& elf) {
  std::memcpy(elf.file.e_ident, ELFMAG, SELFMAG);
  elf.file.e_ident[EI_CLASS] = ELFCLASS64;
  elf.file.e_ident[EI_DATA] = ELFDATA2LSB;
  elf.file.e_ident[EI_VERSION] = EV_CURRENT;
  elf.file.e_type = ET_DYN;
  elf.file.e_machine = EM_X86_64;
  elf.file.e_version = EV_CURRENT;
  elf.file.e_phoff = offsetof(ElfHeaders, segments);
  elf.file.e_ehsize = sizeof(Elf64_Ehdr);
  elf.file.e_phentsize = sizeof(Elf64_Phdr);
  elf.file.e_phnum = 2;
  constexpr std::uint64_t kDynamic = offsetof(ElfHeaders, dynamic);
  elf.segments[0] = {PT_LOAD, PF_R | PF_X, 0, 0, 0, kImageCodeSize, kImageCodeSize, kImageCodeSize};
  elf.segments[1] = {PT_DYNAMIC,         PF_R, kDynamic, kDynamic, kDynamic, sizeof elf.dynamic,
                     sizeof elf.dynamic, 8};

  Elf64_Word used = 1;
  const auto add_string = [&](std::string_view text) {
    text.copy(&elf.strings[used], text.size());
    return std::exchange(used, used + static_cast<Elf64_Word>(text.size()) + 1);
  };
  const auto function = [&](std::string_view name, const char* label) {
    return Elf64_Sym{add_string(name), ELF64_ST_INFO(STB_GLOBAL, STT_FUNC), 0, 1, offset_of_label(label), 0};
  };
  elf.symbols[1] = function("__vdso_clock_gettime", pawl_image_clock_gettime);
  elf.symbols[2] = function("__vdso_gettimeofday", pawl_image_gettimeofday);
  elf.symbols[3] = function("__vdso_time", pawl_image_time);
  elf.hash = {1, ElfHeaders::kSymbols, 1, 0, 2, 3, 0};
  constexpr Elf64_Half kVersion = 2;
  constexpr Elf64_Word kHashOfVersionName = 0x3ae75f6;
  elf.symbol_versions = {0, kVersion, kVersion, kVersion};
  elf.version = {VER_DEF_CURRENT, 0, kVersion, 1, kHashOfVersionName, sizeof(Elf64_Verdef), 0};
  elf.version_name = {add_string("LINUX_2.6"), 0};
  elf.dynamic = {{{DT_SONAME, {add_string("linux-vdso.so.1")}},
                  {DT_HASH, {offsetof(ElfHeaders, hash)}},
                  {DT_SYMTAB, {offsetof(ElfHeaders, symbols)}},
                  {DT_SYMENT, {sizeof(Elf64_Sym)}},
                  {DT_STRTAB, {offsetof(ElfHeaders, strings)}},
                  {DT_STRSZ, {sizeof elf.strings}},
                  {DT_VERSYM, {offsetof(ElfHeaders, symbol_versions)}},
                  {DT_VERDEF, {offsetof(ElfHeaders, version)}},
                  {DT_VERDEFNUM, {1}},
                  {DT_NULL, {0}}}};
}

}  // namespace

SharedImage::SharedImage() : file_(memfd_create("pawl-clock", MFD_CLOEXEC)) {
  require_success(file_.is_open() && ftruncate(file_.get(), kImageSize) == 0, "memfd_create");
  void* address = mmap(nullptr, kImageSize, PROT_READ | PROT_WRITE, MAP_SHARED, file_.get(), 0);
  require_success(address != MAP_FAILED, "mmap");
  bytes_ = static_cast<char*>(address);
  write_headers(*static_cast<ElfHeaders*>(address));
  std::memcpy(bytes_ + kCodeOffset, pawl_image_begin, offset_of_label(pawl_image_end) - kCodeOffset);
}

SharedImage::~SharedImage() { munmap(bytes_, kImageSize); }

std::span<const char> SharedImage::stub_code() {
  return {pawl_image_stub, offset_of_label(pawl_image_end) - offset_of_label(pawl_image_stub)};
}

std::uint64_t SharedImage::stub_address() { return kImageAddress + offset_of_label(pawl_image_stub); }

bool is_wall_clock(std::int64_t clock) {
  return clock >= 0 && clock < 64 && (kWallClocks >> clock & 1U) != 0;
}

void require_success(bool is_ok, const char* what) {
  if (is_ok) return;
  const std::string reason = std::generic_category().message(errno);
  throw CannotSimulate(fmt::format("cannot run the node: {}: {}", what, reason));
}

}  // namespace pawl::sim::external
