#include "sim/linux/code/random_sites.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <map>
#include <string_view>

#include "sim/linux/base/file_descriptor.h"
#include "sim/linux/code/decoder.h"

namespace pawl::sim::external {
namespace {

/// Decoding that starts inside an instruction finds the true boundaries within far fewer bytes.
constexpr std::size_t kLeadIn = 256;
/// Real code tests the carry flag at the latest so many instructions later, to learn whether it got a number.
constexpr int kCarryDistanceMax = 8;

constexpr std::array kCarryReaders{X86_INS_JB,    X86_INS_JAE,  X86_INS_JA,    X86_INS_JBE,    X86_INS_SETB,
                                   X86_INS_SETAE, X86_INS_SETA, X86_INS_SETBE, X86_INS_CMOVB,  X86_INS_CMOVAE,
                                   X86_INS_ADC,   X86_INS_ADCX, X86_INS_CMOVA, X86_INS_CMOVBE, X86_INS_SBB,
                                   X86_INS_RCL,   X86_INS_RCR,  X86_INS_CMC,   X86_INS_PUSHFQ, X86_INS_LAHF};

const cs_insn* decode_at(std::string_view code, std::size_t at) {
  return decode_instruction(code.substr(std::min(at, code.size())), 0);
}

bool is_carry_tested(std::string_view code, std::size_t at) {
  for (int i = 0; i < kCarryDistanceMax; ++i) {
    const cs_insn* const instruction = decode_at(code, at);
    if (instruction == nullptr) return false;
    if (std::ranges::count(kCarryReaders, static_cast<x86_insn>(instruction->id)) != 0) return true;
    at += instruction->size;
  }
  return false;
}

/// The same bytes also occur inside other instructions, and in tables between functions.
bool is_random_instruction(std::string_view code, std::size_t opcode) {
  for (std::size_t at = opcode - std::min(opcode, kLeadIn); at <= opcode;) {
    const cs_insn* const instruction = decode_at(code, at);
    at += instruction != nullptr ? instruction->size : 1U;
    if (instruction != nullptr && at == opcode + 3 &&
        (instruction->id == X86_INS_RDRAND || instruction->id == X86_INS_RDSEED))
      return is_carry_tested(code, at);
  }
  return false;
}

std::vector<std::uint64_t> sites_in(std::string_view code) {
  constexpr std::string_view kOpcode = "\x0f\xc7";
  std::vector<std::uint64_t> sites;
  for (std::size_t at = code.find(kOpcode); at != std::string_view::npos; at = code.find(kOpcode, at + 1))
    if (at + 2 < code.size() && static_cast<unsigned char>(code[at + 2]) >= 0xf0 &&
        is_random_instruction(code, at))
      sites.push_back(at);
  return sites;
}

}  // namespace

std::vector<std::uint64_t> random_sites(const std::string& path, std::uint64_t offset, std::uint64_t size) {
  const FileDescriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status{};
  if (fstat(file.get(), &status) != 0 || offset >= static_cast<std::uint64_t>(status.st_size)) return {};
  thread_local std::map<std::array<std::uint64_t, 6>, std::vector<std::uint64_t>> known;
  const auto [entry, is_new] =
      known.try_emplace({status.st_dev, status.st_ino, static_cast<std::uint64_t>(status.st_ctim.tv_sec),
                         static_cast<std::uint64_t>(status.st_ctim.tv_nsec), offset, size});
  if (!is_new) return entry->second;
  std::string code(std::min(size, static_cast<std::uint64_t>(status.st_size) - offset), '\0');
  if (pread(file.get(), code.data(), code.size(), static_cast<off_t>(offset)) > 0)
    entry->second = sites_in(code);
  return entry->second;
}

}  // namespace pawl::sim::external
