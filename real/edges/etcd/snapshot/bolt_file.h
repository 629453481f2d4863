#pragma once
// Lays out a bbolt database, the format of etcd's snapshots, so that it can be written as a stream. The sizes
// of all entries come first; their values are needed only when their leaf is written.
//
// The file has two meta pages, an empty free list and the page that lists the buckets. Then follow, for each
// bucket, its branches and its leaves from the last to the first.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace pawl::real::etcd {

struct BoltEntry {
  std::string key;
  std::string value;
};

class BoltBucket {
 public:
  struct Leaf {
    std::string first_key;
    /// Its entries, by the order in which they were added.
    std::size_t first = 0;
    std::size_t count = 0;
    std::size_t bytes = 0;
    std::uint64_t page = 0;
  };

  explicit BoltBucket(std::string name);

  /// In ascending order of the keys.
  void add(std::string_view key, std::size_t value_size);
  /// After the last add(): puts the bucket at this page, and returns the first page after it.
  std::uint64_t place(std::uint64_t page);

  const std::string& name() const { return name_; }
  std::uint64_t root() const { return root_; }
  const std::string& branch_pages() const { return branch_pages_; }
  const std::vector<Leaf>& leaves() const { return leaves_; }

 private:
  std::string name_;
  /// Never empty.
  std::vector<Leaf> leaves_;
  std::string branch_pages_;
  std::uint64_t root_ = 0;
};

inline constexpr std::size_t kBoltPageBytes = 4096;
/// Where the first bucket begins.
inline constexpr std::uint64_t kBoltHeadPages = 4;

/// The buckets are placed, and in the order of their names.
std::string bolt_head(std::span<const BoltBucket> buckets, std::uint64_t page_count);
/// The entries have the sizes that the leaf was planned with.
std::string bolt_leaf(const BoltBucket::Leaf& leaf, std::span<const BoltEntry> entries);

}  // namespace pawl::real::etcd
