#include "real/edges/resp/listing.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/machine/requests/request_key.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/budget.h"
#include "real/edges/resp/commands.h"
#include "real/edges/resp/topology.h"

namespace pawl::real::resp {

std::uint64_t Cursors::add(std::string after) {
  if (names_.size() == kCountMax) names_.pop_front();
  names_.push_back(std::move(after));
  return next_++;
}

const std::string* Cursors::find(std::uint64_t cursor) const {
  if (cursor >= next_ || cursor + names_.size() < next_) return nullptr;
  return &names_[cursor + names_.size() - next_];
}

machine::Query NamePages::query(std::optional<std::string> after) const {
  return machine::SequenceList{.prefix = pattern_.substr(0, pattern_.find_first_of("*?[\\")),
                               .after = std::move(after),
                               .limit = page_};
}

bool NamePages::answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) {
  if (!outcome) {
    add_error(out, outcome.error());
    return true;
  }
  const auto& page = std::get<machine::Listed>(*outcome);
  for (const machine::Sequence& sequence : page.sequences) {
    const GroupId group =
        group_of_slot(machine::slot_of_root(machine::root_of(sequence.name)), groups_.size());
    if (!groups_[group.value] || !is_like(sequence.name, pattern_)) continue;
    add_bulk(found_, sequence.name);
    ++count_;
  }
  const bool goes_on = page.more && !page.sequences.empty();
  if (until_ == Until::PageEnd) {
    add_array(out, 2);
    add_bulk(out, goes_on ? std::to_string(asks.cursors().add(page.sequences.back().name)) : "0");
  } else if (goes_on) {
    if (found_.size() < asks.budget().each_max()) {
      asks.ask(single, query(page.sequences.back().name), node::WhenNotLeader::Forward);
      return false;
    }
    add_error(out, "ERR too many matching names for one response: use SCAN");
    return true;
  }
  add_array(out, count_);
  out += found_;
  return true;
}

machine::Query SlotNames::query(std::optional<std::string> after) {
  return machine::SequenceList{.prefix = "", .after = std::move(after), .limit = kListPageMax};
}

bool SlotNames::answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) {
  if (!outcome) {
    add_error(out, outcome.error());
    return true;
  }
  const auto& page = std::get<machine::Listed>(*outcome);
  for (const machine::Sequence& sequence : page.sequences) {
    if (count_ == count_max_) break;
    if (slot_of(sequence.name) != slot_) continue;
    if (tell_ == Tell::Names) add_bulk(found_, sequence.name);
    ++count_;
  }
  if (found_.size() >= asks.budget().each_max()) {
    add_error(out, "ERR the names exceed the response size limit: request fewer");
    return true;
  }
  if (count_ < count_max_ && page.more && !page.sequences.empty()) {
    asks.ask(single, query(page.sequences.back().name), node::WhenNotLeader::Forward);
    return false;
  }
  tell_ == Tell::Names ? add_array(out, count_) : add_integer(out, static_cast<std::int64_t>(count_));
  out += found_;
  return true;
}

std::optional<ScanOptions> read_scan_options(const Command& command) {
  ScanOptions options;
  for (std::size_t i = 2; i < command.size(); i += 2) {
    if (i + 1 == command.size()) return std::nullopt;
    const std::string_view value = command[i + 1];
    if (is_word(command[i], "MATCH")) {
      options.pattern = value;
    } else if (is_word(command[i], "TYPE")) {
      options.is_of_other_type = !is_word(value, "STRING");
    } else if (is_word(command[i], "COUNT")) {
      const auto count = read_integer(value);
      if (!count || *count < 1) return std::nullopt;
      options.page = std::min(static_cast<std::uint64_t>(*count), kListPageMax);
    } else {
      return std::nullopt;
    }
  }
  return options;
}

}  // namespace pawl::real::resp
