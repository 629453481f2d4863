#include "real/edges/etcd/snapshot/bolt_file.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "core/base/check.h"
#include "core/wire/fixed_width.h"

namespace pawl::real::etcd {
namespace {

using wire::append_little;

enum class PageKind : std::uint8_t { Branch = 1, Leaf = 2, Meta = 4, FreeList = 16 };
constexpr std::size_t kPageHeaderBytes = 16;
constexpr std::size_t kElementBytes = 16;
/// Several pages, so that little of the last one is wasted.
constexpr std::size_t kLeafBytes = 4 * kBoltPageBytes;
/// So many of etcd's keys fit into one page.
constexpr std::size_t kChildrenMax = 100;

std::uint64_t pages_for(std::size_t bytes) { return (bytes + kBoltPageBytes - 1) / kBoltPageBytes; }

std::string page_of(std::uint64_t id, PageKind kind, std::size_t count, std::string_view body) {
  const std::uint64_t pages = pages_for(kPageHeaderBytes + body.size());
  std::string page;
  page.reserve(pages * kBoltPageBytes);
  append_little(page, id, 8);
  append_little(page, std::to_underlying(kind), 2);
  append_little(page, count, 2);
  append_little(page, pages - 1, 4);
  page.append(body).resize(pages * kBoltPageBytes);
  return page;
}

/// An element gives the distance from itself to its key.
std::string leaf_body(std::span<const BoltEntry> entries, bool are_buckets) {
  std::string body;
  std::size_t data_at = entries.size() * kElementBytes;
  for (const BoltEntry& entry : entries) {
    const std::size_t distance = data_at - body.size();
    for (const std::size_t field : {std::size_t{are_buckets}, distance, entry.key.size(), entry.value.size()})
      append_little(body, field, 4);
    data_at += entry.key.size() + entry.value.size();
  }
  for (const BoltEntry& entry : entries) body.append(entry.key).append(entry.value);
  return body;
}

struct Child {
  std::string_view key;
  std::uint64_t page = 0;
};

std::string branch_page(std::uint64_t id, std::span<const Child> children) {
  std::string body;
  std::size_t data_at = children.size() * kElementBytes;
  for (const Child& child : children) {
    append_little(body, data_at - body.size(), 4);
    append_little(body, child.key.size(), 4);
    append_little(body, child.page, 8);
    data_at += child.key.size();
  }
  for (const Child& child : children) body.append(child.key);
  PAWL_CHECK(children.size() >= 2 && kPageHeaderBytes + body.size() <= kBoltPageBytes);
  return page_of(id, PageKind::Branch, children.size(), body);
}

std::size_t parents_of(std::size_t children) { return (children + kChildrenMax - 1) / kChildrenMax; }

std::uint64_t fnv1a(std::string_view bytes) {
  std::uint64_t hash = 0xcbf2'9ce4'8422'2325;
  for (const char byte : bytes) hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100'0000'01b3;
  return hash;
}

}  // namespace

BoltBucket::BoltBucket(std::string name)
    : name_(std::move(name)), leaves_{{.first_key = {}, .bytes = kPageHeaderBytes}} {}

void BoltBucket::add(std::string_view key, std::size_t value_size) {
  const std::size_t bytes = kElementBytes + key.size() + value_size;
  if (const Leaf& last = leaves_.back(); last.count != 0 && last.bytes + bytes > kLeafBytes)
    leaves_.push_back({.first_key = {}, .first = last.first + last.count, .bytes = kPageHeaderBytes});
  Leaf& leaf = leaves_.back();
  if (leaf.count++ == 0) leaf.first_key = key;
  leaf.bytes += bytes;
}

std::uint64_t BoltBucket::place(std::uint64_t page) {
  std::uint64_t next_branch = page;
  for (std::size_t count = leaves_.size(); count > 1; count = parents_of(count)) page += parents_of(count);
  for (Leaf& leaf : std::views::reverse(leaves_))
    leaf.page = std::exchange(page, page + pages_for(leaf.bytes));
  std::vector<Child> level;
  level.reserve(leaves_.size());
  for (const Leaf& leaf : leaves_) level.push_back({leaf.first_key, leaf.page});
  while (level.size() > 1) {
    std::vector<Child> parents;
    // Spread evenly, because bbolt needs two children in every branch.
    for (std::size_t at = 0, count = parents_of(level.size()); at < count; ++at) {
      const std::size_t first = level.size() * at / count;
      branch_pages_ +=
          branch_page(next_branch, std::span(level).subspan(first, level.size() * (at + 1) / count - first));
      parents.push_back({level[first].key, next_branch++});
    }
    level = std::move(parents);
  }
  root_ = level.front().page;
  return page;
}

std::string bolt_head(std::span<const BoltBucket> buckets, std::uint64_t page_count) {
  constexpr std::uint64_t kMagic = 0xed0c'daed;
  constexpr std::uint64_t kVersion = 2;
  constexpr std::uint64_t kFreeListPage = 2;
  constexpr std::uint64_t kRootPage = 3;
  std::string head;
  for (const std::uint64_t transaction : {0U, 1U}) {
    std::string meta;
    for (const std::uint64_t field : {kMagic, kVersion, std::uint64_t{kBoltPageBytes}, std::uint64_t{0}})
      append_little(meta, field, 4);
    for (const std::uint64_t field : {kRootPage, std::uint64_t{0}, kFreeListPage, page_count, transaction})
      append_little(meta, field, 8);
    append_little(meta, fnv1a(meta), 8);
    head += page_of(transaction, PageKind::Meta, 0, meta);
  }
  head += page_of(kFreeListPage, PageKind::FreeList, 0, {});
  std::vector<BoltEntry> entries;
  for (const BoltBucket& bucket : buckets) {
    BoltEntry& entry = entries.emplace_back(BoltEntry{bucket.name(), {}});
    for (const std::uint64_t field : {bucket.root(), std::uint64_t{0}}) append_little(entry.value, field, 8);
  }
  head += page_of(kRootPage, PageKind::Leaf, entries.size(), leaf_body(entries, true));
  PAWL_CHECK(head.size() == kBoltHeadPages * kBoltPageBytes &&
             std::ranges::is_sorted(entries, {}, &BoltEntry::key));
  return head;
}

std::string bolt_leaf(const BoltBucket::Leaf& leaf, std::span<const BoltEntry> entries) {
  const std::string body = leaf_body(entries, false);
  PAWL_CHECK(entries.size() == leaf.count && kPageHeaderBytes + body.size() == leaf.bytes);
  return page_of(leaf.page, PageKind::Leaf, entries.size(), body);
}

}  // namespace pawl::real::etcd
