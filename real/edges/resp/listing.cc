#include "real/edges/resp/listing.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/store/operations.h"
#include "real/edges/resp/asks.h"
#include "real/edges/resp/budget.h"
#include "real/edges/resp/topology.h"
#include "real/redis/commands.h"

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

machine::Query NameReader::query(std::optional<std::string> after) {
  after_ = after;
  if (!database_.is_default()) {
    names_.clear();
    more_ = false;
    return key_query();
  }
  // No sequence name sorts between a long key and its first bytes.
  if (after && after->size() > kNameBytesMax) after->resize(kNameBytesMax);
  return machine::SequenceList{.prefix = prefix_, .after = std::move(after), .limit = page_};
}

/// The keys within the range that the page of sequences covers.
machine::Query NameReader::key_query() const {
  store::ScanKeysRequest scan;
  scan.space = database_.space();
  scan.prefix = prefix_;
  if (after_) scan.start = *after_ + '\0';
  if (more_) scan.end = names_.back();
  scan.limit = static_cast<std::uint32_t>(page_);
  scan.omit_values = true;
  return store::operation({std::move(scan)});
}

void NameReader::merge_keys(const machine::Answer& answer) {
  const auto& page = *store::reply_as<store::ScanKeysReply>(answer);
  if (!page.next.empty()) {
    std::erase_if(names_, [&](const std::string& name) { return name >= page.next; });
    more_ = true;
  }
  for (const store::KeyValue& entry : page.entries) names_.push_back(entry.key);
  std::ranges::sort(names_);
  // A sequence can be replaced by a key between the two reads.
  names_.erase(std::ranges::unique(names_).begin(), names_.end());
}

bool NameReader::answer(const machine::Outcome& outcome, const Single& single, Asks& asks, std::string& out) {
  if (!outcome) {
    add_error(out, outcome.error());
    return true;
  }
  if (const auto* page = std::get_if<machine::Listed>(&*outcome)) {
    names_.clear();
    for (const machine::Sequence& sequence : page->sequences) names_.push_back(sequence.name);
    more_ = page->more && !names_.empty();
    asks.ask(single, key_query(), node::WhenNotLeader::Forward);
    return false;
  }
  merge_keys(*outcome);
  if (take_page(names_, more_ && !names_.empty(), asks, out)) return true;
  asks.ask(single, query(names_.back()), node::WhenNotLeader::Forward);
  return false;
}

bool NamePages::take_page(const std::vector<std::string>& names, bool more, Asks& asks, std::string& out) {
  for (const std::string& name : names) {
    const GroupId group = group_of_slot(machine::slot_of_root(machine::root_of(name)), groups_.size());
    if (!groups_[group.value] || !is_like(name, pattern_)) continue;
    add_bulk(found_, name);
    ++count_;
  }
  if (until_ == Until::PageEnd) {
    add_array(out, 2);
    add_bulk(out, more ? std::to_string(asks.cursors().add(names.back())) : "0");
  } else if (more) {
    if (found_.size() < asks.budget().each_max()) return false;
    add_error(out, "ERR too many matching names for one response: use SCAN");
    return true;
  }
  add_array(out, count_);
  out += found_;
  return true;
}

bool SlotNames::take_page(const std::vector<std::string>& names, bool more, Asks& asks, std::string& out) {
  for (const std::string& name : names) {
    if (count_ == count_max_) break;
    if (slot_of(name) != slot_) continue;
    if (tell_ == Tell::Names) add_bulk(found_, name);
    ++count_;
  }
  if (found_.size() >= asks.budget().each_max()) {
    add_error(out, "ERR the names exceed the response size limit: request fewer");
    return true;
  }
  if (count_ < count_max_ && more) return false;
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
