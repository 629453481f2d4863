#include "sim/linux/holds/address_space.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>

#include "sim/linux/files/container_paths.h"
#include "sim/linux/tracing/shared_image.h"

namespace pawl::sim::external {
namespace {

constexpr char kBreakpoint = '\xcc';
/// Breakpoints that lie this close are written in one call.
constexpr std::uint64_t kGapMax = 2048;
/// A library may have been unmapped, or the program may have changed it. So this many bytes are compared.
constexpr std::size_t kComparedBytes = 8;

std::shared_ptr<FileDescriptor> open_memory(pid_t process) {
  auto memory = std::make_shared<FileDescriptor>(open_memory_of(process));
  require_success(memory->is_open(), "opening a program's memory, without which a run needs --holds 0");
  return memory;
}

}  // namespace

AddressSpace::AddressSpace(pid_t process, const Breakpoints& breakpoints, std::string disk)
    : breakpoints_(breakpoints),
      disk_(std::move(disk)),
      memory_(open_memory(process)),
      seen_changes_(breakpoints.changes().size()) {}

AddressSpace::AddressSpace(pid_t process, const AddressSpace& parent) : AddressSpace(parent) {
  memory_ = open_memory(process);
}

std::vector<CodeFile*> AddressSpace::read_mappings(pid_t tid, const ContainerView* container) {
  is_stale = false;
  const std::vector<Image> before = std::exchange(images_, {});
  std::vector<CodeFile*> added;
  shared_regions_.clear();
  for (const MemoryRegion& region : memory_map_of(tid)) {
    if (region.permissions == "rw-s") shared_regions_.push_back(region);
    if (!region.permissions.ends_with("xp") || region.inode == 0) continue;
    // A file that was replaced since it was mapped can no longer be read by its path.
    if (region.path.ends_with(" (deleted)")) {
      if (const auto known = std::ranges::find(before, region.begin, &Image::begin); known != before.end())
        images_.push_back(*known);
      continue;
    }
    const std::string path = readable_path(container, region.path);
    CodeFile& file = CodeFile::at(
        path, container != nullptr ? !lies_in(path, container->files.image) : lies_in(path, disk_));
    const auto bias = file.elf().bias_of_code(region.begin, region.offset);
    if (!bias) continue;
    images_.push_back({&file, region.begin, region.end, *bias});
    if (std::ranges::count(before, images_.back()) > 0) continue;
    added.push_back(&file);
    std::ranges::copy(breakpoints_.all_in(&file), std::back_inserter(outdated_));
  }
  return added;
}

std::vector<CodeFile*> AddressSpace::files() const {
  std::vector<CodeFile*> files;
  for (const Image& image : images_) files.push_back(image.file);
  return files;
}

std::optional<CodeAddress> AddressSpace::locate(std::uint64_t address) const {
  for (const Image& image : images_)
    if (image.begin <= address && address < image.end) return CodeAddress{image.file, address - image.bias};
  return std::nullopt;
}

std::uint64_t AddressSpace::address_of(const std::string& file, std::uint64_t offset) const {
  for (const Image& image : images_)
    if (image.file->name() == file && image.begin <= offset + image.bias && offset + image.bias < image.end)
      return offset + image.bias;
  return 0;
}

const MemoryRegion* AddressSpace::shared_region_at(std::uint64_t address) const {
  for (const MemoryRegion& region : shared_regions_)
    if (region.begin <= address && address < region.end) return &region;
  return nullptr;
}

std::optional<std::uint64_t> AddressSpace::address_of_shared(const MemoryRegion& region,
                                                             std::uint64_t address) const {
  const std::uint64_t offset = address - region.begin + region.offset;
  for (const MemoryRegion& own : shared_regions_)
    if (own.device == region.device && own.inode == region.inode && offset - own.offset < own.end - own.begin)
      return own.begin + (offset - own.offset);
  return std::nullopt;
}

void AddressSpace::add_reasons(unsigned reasons) {
  reasons_ |= reasons;
  for (const Image& image : images_)
    std::ranges::copy(breakpoints_.all_in(image.file), std::back_inserter(outdated_));
}

void AddressSpace::exempt(std::optional<CodeAddress> where) {
  if (exempt_) outdated_.push_back(*exempt_);
  exempt_ = where;
  if (exempt_) outdated_.push_back(*exempt_);
}

unsigned AddressSpace::reasons_at(CodeAddress where) const {
  return breakpoints_.reasons_at(where) & reasons_ & ~(where == exempt_ ? unsigned{Breakpoints::kPoint} : 0U);
}

bool AddressSpace::has_breakpoint(CodeAddress where) const {
  // No point is a breakpoint, but a function may begin with one.
  const unsigned reasons = reasons_at(where);
  return (reasons & Breakpoints::kPoint) != 0 ||
         (reasons != 0 && !where.file->elf().bytes_at(where.address, 1).starts_with(kBreakpoint));
}

void AddressSpace::update() {
  const std::span<const CodeAddress> changes = breakpoints_.changes();
  std::ranges::copy(changes.subspan(std::exchange(seen_changes_, changes.size())),
                    std::back_inserter(outdated_));
  if (outdated_.empty()) return;
  std::ranges::sort(outdated_);
  for (const Image& image : images_) {
    auto first = std::ranges::lower_bound(outdated_, CodeAddress{image.file, image.begin - image.bias});
    const auto end = std::ranges::lower_bound(outdated_, CodeAddress{image.file, image.end - image.bias});
    while (first < end) {
      auto last = first + 1;
      while (last < end && last->address - (last - 1)->address <= kGapMax) ++last;
      write(image, {std::exchange(first, last), last});
    }
  }
  outdated_.clear();
}

void AddressSpace::write(const Image& image, std::span<const CodeAddress> nearby) {
  const std::uint64_t first = nearby.front().address;
  const std::string original =
      image.file->elf().bytes_at(first, nearby.back().address - first + kComparedBytes);
  std::string code(original.size(), '\0');
  const auto position = static_cast<off_t>(first + image.bias);
  if (pread(memory_->get(), code.data(), code.size(), position) != std::ssize(code)) return;
  const auto agrees = [](char found, char wanted) { return found == wanted || found == kBreakpoint; };
  bool is_changed = false;
  for (const CodeAddress& where : nearby) {
    const std::size_t at = where.address - first;
    if (at >= code.size() ||
        !std::ranges::equal(std::string_view(code).substr(at, kComparedBytes),
                            std::string_view(original).substr(at, kComparedBytes), agrees))
      continue;
    const char wanted = reasons_at(where) != 0 ? kBreakpoint : original[at];
    is_changed = std::exchange(code[at], wanted) != wanted || is_changed;
  }
  if (!is_changed) return;
  has_changed_code_ = true;
  require_success(pwrite(memory_->get(), code.data(), code.size(), position) == std::ssize(code),
                  "setting a breakpoint, without which a run needs --holds 0");
}

}  // namespace pawl::sim::external
