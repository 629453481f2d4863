#include "sim/linux/code/elf_file.h"

#include <fcntl.h>
#include <sys/stat.h>

namespace pawl::sim::external {

ElfFile::ElfFile(const std::string& path) : file_(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)) {
  struct stat status{};
  if (fstat(file_.get(), &status) != 0 || !S_ISREG(status.st_mode)) return;
  size_ = static_cast<std::uint64_t>(status.st_size);
  const std::string start = read(0, sizeof(Elf64_Ehdr));
  const auto header = value_in<Elf64_Ehdr>(start, 0);
  if (!start.starts_with(ELFMAG) || header.e_ident[EI_CLASS] != ELFCLASS64) return;
  const std::string segments = read(header.e_phoff, header.e_phnum * sizeof(Elf64_Phdr));
  for (std::size_t at = 0; at < segments.size(); at += sizeof(Elf64_Phdr))
    segments_.push_back(value_in<Elf64_Phdr>(segments, at));
  const std::string sections = read(header.e_shoff, header.e_shnum * sizeof(Elf64_Shdr));
  const auto names_section = value_in<Elf64_Shdr>(sections, header.e_shstrndx * sizeof(Elf64_Shdr));
  const std::string names = read(names_section.sh_offset, names_section.sh_size);
  for (std::size_t at = 0; at < sections.size(); at += sizeof(Elf64_Shdr)) {
    const auto section = value_in<Elf64_Shdr>(sections, at);
    if (section.sh_type != SHT_NOBITS) sections_.emplace(text_in(names, section.sh_name), section);
  }
}

std::optional<std::uint64_t> ElfFile::address_of_offset(std::uint64_t offset) const {
  for (const Elf64_Phdr& segment : segments_)
    if (segment.p_type == PT_LOAD && offset - segment.p_offset < segment.p_filesz)
      return segment.p_vaddr + (offset - segment.p_offset);
  return std::nullopt;
}

std::optional<std::uint64_t> ElfFile::bias_of_code(std::uint64_t address, std::uint64_t offset) const {
  constexpr std::uint64_t kPageMask = 4095;
  for (const Elf64_Phdr& segment : segments_)
    if (segment.p_type == PT_LOAD && (segment.p_flags & PF_X) != 0 &&
        (segment.p_offset & ~kPageMask) <= offset && offset < segment.p_offset + segment.p_filesz)
      return address - offset + segment.p_offset - segment.p_vaddr;
  return std::nullopt;
}

std::string ElfFile::bytes_at(std::uint64_t address, std::uint64_t size) const {
  for (const Elf64_Phdr& segment : segments_)
    if (const std::uint64_t within = address - segment.p_vaddr;
        segment.p_type == PT_LOAD && within < segment.p_filesz)
      return read(segment.p_offset + within, std::min(size, segment.p_filesz - within));
  return {};
}

std::optional<std::uint64_t> ElfFile::frame_index() const {
  const auto found = std::ranges::find(segments_, Elf64_Word{PT_GNU_EH_FRAME}, &Elf64_Phdr::p_type);
  return found == segments_.end() ? std::nullopt : std::optional(found->p_vaddr);
}

std::string ElfFile::section(const std::string& name) const {
  const auto found = sections_.find(name);
  return found == sections_.end() ? "" : read(found->second.sh_offset, found->second.sh_size);
}

std::string ElfFile::read(std::uint64_t offset, std::uint64_t size) const {
  if (offset >= size_) return {};
  std::string bytes(std::min(size, size_ - offset), '\0');
  const ssize_t count = pread(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
  bytes.resize(count < 0 ? 0 : static_cast<std::size_t>(count));
  return bytes;
}

}  // namespace pawl::sim::external
