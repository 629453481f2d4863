#include "sim/evidence/timeline.h"

#include <fmt/format.h>

#include <concepts>
#include <functional>
#include <string_view>

#include "checker/history/markup.h"
#include "sim/base/strings.h"
#include "sim/evidence/named_values.h"

namespace pawl::sim {
namespace {

constexpr std::string_view kTemplate =
#include "sim/evidence/timeline.html.inc"
    ;
constexpr std::string_view kDataMark = "/*DATA*/";
/// How a page's row says that something never ended.
constexpr std::int64_t kOpen = -1;

class Json;
/// The page's script names the columns of a row.
using Row = std::vector<Json>;
using Fields = std::vector<std::pair<std::string_view, Json>>;

/// A value as JSON text. The constructors are implicit, so that a row can list its cells.
class Json {
 public:
  Json(std::integral auto number) : text_(std::to_string(static_cast<std::int64_t>(number))) {}
  /// The page counts in microseconds.
  Json(SimTime at) : Json(at == kSimNever ? kOpen : at.ns / 1000) {}
  Json(std::string_view words) : text_(json_quoted(words)) {}
  Json(const std::string& words) : text_(json_quoted(words)) {}
  Json(const Row& cells) {
    for (const Json& cell : cells) text_.append(text_.empty() ? "" : ",").append(cell.text_);
    text_ = '[' + text_ + ']';
  }
  Json(const Fields& fields) {
    for (const auto& [name, value] : fields)
      text_ += fmt::format("{}\"{}\":{}", text_.empty() ? "" : ",", name, value.text_);
    text_ = '{' + text_ + '}';
  }

  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

template <class Things, class RowOf>
Json rows(const Things& things, const RowOf& row_of) {
  Row all;
  for (const auto& thing : things) all.push_back(Json(row_of(thing)));
  return all;
}

std::string_view name_of(Tint tint) {
  switch (tint) {
    case Tint::Grey: return "grey";
    case Tint::Sky: return "sky";
    case Tint::Blue: return "blue";
    case Tint::Orange: return "orange";
    case Tint::Lilac: return "lilac";
    case Tint::Violet: return "violet";
    case Tint::Teal: return "teal";
    case Tint::Green: return "green";
  }
  return "grey";
}

Row row_of_word(const Vocabulary::Word& word) { return {word.name, name_of(word.tint)}; }

Row row_of_value(const Vocabulary::Value& value) {
  return {value.name, value.meaning == Vocabulary::Meaning::PlaceInLog};
}

/// The row has the last index, and then the first index and the number of each run.
Row row_of_log(const LogTold& log) {
  Row row{log.last};
  for (const LogTold::Run& run : log.runs) row.insert(row.end(), {run.first, run.number});
  return row;
}

Row row_of_snapshot(const Story::Snapshot& it) {
  return {rows(it.values, std::identity()), row_of_log(it.log)};
}

Row row_of_step(const Story::Step& it) {
  Row changes;
  for (const Story::Step::Change& change : it.changes)
    changes.insert(changes.end(), {change.value, change.text});
  return {it.host, it.at, it.event, it.is_first, changes, it.log ? row_of_log(*it.log) : Row()};
}

Row row_of_fault(const Story::Fault& it) {
  Row row{it.host, it.from, it.to, it.name, it.label()};
  for (const Story::Link& link : it.cuts) row.emplace_back(Row{link.from, link.to});
  return row;
}

Row row_of_flight(const Story::Flight& it) {
  return {it.from,
          it.to,
          it.sent,
          it.ended,
          it.told.kind,
          std::to_underlying(it.fate),
          it.step_sent,
          it.step_heard,
          it.call,
          it.told.places.first,
          it.told.places.last,
          it.told.text};
}

Row row_of_write(const Story::Write& it) {
  return {it.host,
          it.from,
          it.to,
          it.is_lost,
          it.step,
          it.step_heard,
          it.told.places.first,
          it.told.places.last,
          it.told.text};
}

Row row_of_moment(const Story::Moment& it) { return {it.host, it.at, it.step, it.text}; }

Row row_of_entry(const Story::Entry& it) {
  return {it.step, it.told.index, it.told.number, rows(it.told.requests, std::identity())};
}

Row row_of_point(const CausePoint& it) { return {it.event, it.at, it.failures, it.branches}; }

Fields fields_of_violation(const Violation& it) {
  return {{"oracle", it.oracle},
          {"detail", message_of(it)},
          {"rule", it.rule},
          {"step", it.step},
          {"at", it.at},
          {"node", it.node.value},
          {"isOfAnswer", it.is_of_answer}};
}

/// Returns the indexes of the flights that carry the value.
Row carriers_of(const Story& story, std::string_view value) {
  const std::vector<std::string_view>& names = story.vocabulary().hosts;
  const auto name = [&](HostNumber host) { return host > 0 && host <= names.size() ? names[host - 1] : ""; };
  Row carriers;
  for (std::uint64_t index = 0; const Story::Flight& it : story.flights()) {
    if (!value.empty() && carries_value(name(it.from), name(it.to), it.told.text, value))
      carriers.emplace_back(index);
    ++index;
  }
  return carriers;
}

Fields fields_of_page(const TimelineInput& input) {
  const Story& story = input.story;
  const Vocabulary& words = story.vocabulary();
  // A dead host has the role after the last one.
  const auto row_of_standing = [&](const Story::Standing& it) {
    return Row{it.host, it.from, it.to, it.is_up ? it.role : words.roles.size(), it.epoch};
  };
  const auto row_of_call = [&](const Story::Call& it) {
    return Row{it.process,
               it.from,
               it.to,
               std::to_underlying(it.end),
               input.calls_in_question.contains({it.process, it.from}),
               it.request,
               it.answer};
  };
  return {{"title", input.title},
          {"replay", input.replay},
          {"exec", input.exec_command},
          {"gdb", input.gdb_command},
          {"checker", input.checker_says},
          {"minimised", input.insight.minimised},
          {"named", input.named_value},
          {"hasPlots", input.has_plots},
          {"nodes", story.hosts()},
          {"end", story.end()},
          {"violation", input.violation ? fields_of_violation(*input.violation) : Fields()},
          {"roles", rows(words.roles, row_of_word)},
          {"kinds", rows(words.kinds, row_of_word)},
          {"values", rows(words.values, row_of_value)},
          {"epoch", words.epoch},
          {"clientPrefix", words.client_prefix},
          {"names", rows(words.hosts, std::identity())},
          {"standings", rows(story.standings(), row_of_standing)},
          {"faults", rows(story.faults(), row_of_fault)},
          {"firstStep", story.first_step()},
          {"before", rows(story.snapshots_before(), row_of_snapshot)},
          {"steps", rows(story.steps(), row_of_step)},
          {"flights", rows(story.flights(), row_of_flight)},
          {"writes", rows(story.writes(), row_of_write)},
          {"moments", rows(story.moments(), row_of_moment)},
          {"entries", rows(story.entries(), row_of_entry)},
          {"carriers", carriers_of(story, input.named_value)},
          {"calls", rows(story.calls(), row_of_call)},
          {"cause", rows(input.insight.cause.points, row_of_point)},
          {"jump", input.insight.cause.jump_event}};
}

}  // namespace

std::string timeline_page(const TimelineInput& input) {
  const std::size_t mark = kTemplate.find(kDataMark);
  std::string page(kTemplate.substr(0, mark));
  page += checker::script_escaped(Json(fields_of_page(input)).text());
  page += kTemplate.substr(mark + kDataMark.size());
  return page;
}

}  // namespace pawl::sim
