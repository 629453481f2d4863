#pragma once
// SCAN, KEYS, and the names of a slot: page by page, as Redis's clients ask for them.

#include <cstdint>
#include <deque>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "real/edges/resp/continuation.h"
#include "real/redis/database.h"
#include "real/redis/sequence_command.h"

namespace pawl::real::resp {

/// Redis's cursors are numbers, while a listing goes on behind a name: the newest cursors are remembered, for
/// all connections alike.
class Cursors {
 public:
  /// The number by which `after` is found again; never 0.
  std::uint64_t add(std::string after);
  const std::string* find(std::uint64_t cursor) const;

 private:
  static constexpr std::size_t kCountMax = 4096;
  std::deque<std::string> names_;
  std::uint64_t next_ = 1;
};

/// Reads the names of sequences and keys as one list in byte order.
class NameReader : public Continuation {
 public:
  NameReader(Database database, std::string prefix, std::uint64_t page)
      : database_(database), prefix_(std::move(prefix)), page_(page) {}

  /// Begins a page; `after` is where the previous one ended.
  machine::Query query(std::optional<std::string> after);
  bool answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) final;

 private:
  /// Appends the reply and returns true, or returns false to get the next page, which requires `more`.
  virtual bool take_page(const std::vector<std::string>& names, bool more, Asks& asks, std::string& out) = 0;
  machine::Query key_query() const;
  void merge_keys(const machine::Answer& answer);

  Database database_;
  std::string prefix_;
  std::uint64_t page_;
  std::optional<std::string> after_;
  std::vector<std::string> names_;
  bool more_ = false;
};

/// A page of names that fit a pattern.
class NamePages final : public NameReader {
 public:
  enum class Until : std::uint8_t { PageEnd, End };

  /// `groups` says for each group whether its names are included.
  NamePages(Database database, std::string pattern, std::uint64_t page, Until until, std::vector<bool> groups)
      : NameReader(database, pattern.substr(0, pattern.find_first_of("*?[\\")), page),
        pattern_(std::move(pattern)),
        until_(until),
        groups_(std::move(groups)) {}

 private:
  bool take_page(const std::vector<std::string>& names, bool more, Asks& asks, std::string& out) override;

  std::string pattern_;
  Until until_;
  std::vector<bool> groups_;
  std::string found_;
  std::size_t count_ = 0;
};

/// The names of one slot, or how many there are. Nothing knows names by their slots, so all are looked at, a
/// page at a time.
class SlotNames final : public NameReader {
 public:
  enum class Tell : std::uint8_t { Count, Names };

  SlotNames(Database database, std::uint16_t slot, std::uint64_t count_max, Tell tell)
      : NameReader(database, "", kListPageMax), slot_(slot), count_max_(count_max), tell_(tell) {}

 private:
  bool take_page(const std::vector<std::string>& names, bool more, Asks& asks, std::string& out) override;

  std::uint16_t slot_;
  std::uint64_t count_max_;
  Tell tell_;
  std::string found_;
  std::uint64_t count_ = 0;
};

/// SCAN's words behind its cursor; none: they are wrong.
struct ScanOptions {
  std::string pattern = "*";
  std::uint64_t page = 10;
  /// Only names of another type are asked for, and there are none.
  bool is_of_other_type = false;
};
std::optional<ScanOptions> read_scan_options(const Command& command);

}  // namespace pawl::real::resp
