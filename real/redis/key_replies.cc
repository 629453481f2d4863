#include "real/redis/key_replies.h"

#include <algorithm>
#include <utility>

#include "core/machine/store/operations.h"

namespace pawl::real::resp::replies {
namespace {

const store::WriteReply& written(const machine::StepAnswer& answer) {
  return *store::reply_as<store::WriteReply>(std::get<machine::StoreResult>(answer));
}

const std::optional<store::KeyValue>& entry_of(const machine::StepAnswer& answer) {
  return store::reply_as<store::GetKeyReply>(std::get<machine::StoreResult>(answer))->entry;
}

std::string_view value_or_empty(const machine::StepAnswer& answer) {
  const auto& entry = entry_of(answer);
  return entry ? entry->value.view() : std::string_view();
}

void add_entry(std::string& out, const std::optional<store::KeyValue>& entry, Protocol protocol) {
  entry ? add_bulk(out, entry->value.view()) : add_nil(out, protocol);
}

}  // namespace

void ok(std::string& out, const StepResults& /*results*/) { add_simple(out, "OK"); }

void ok_if_applied(std::string& out, const StepResults& results) {
  written(results.answers[0]).applied ? add_simple(out, "OK") : add_nil(out, results.protocol);
}

void applied_count(std::string& out, const StepResults& results) {
  add_integer(out,
              std::ranges::count_if(results.answers, [](const auto& it) { return written(it).applied; }));
}

void conditions_held(std::string& out, const StepResults& results) {
  add_integer(out, results.answers.empty() ? 0 : 1);
}

void previous(std::string& out, const StepResults& results) {
  add_entry(out, written(results.answers[0]).previous, results.protocol);
}

void new_length(std::string& out, const StepResults& results) {
  add_integer(out, static_cast<std::int64_t>(written(results.answers[0]).size));
}

void new_integer(std::string& out, const StepResults& results) {
  out += ":" + written(results.answers[0]).number + "\r\n";
}

void new_decimal(std::string& out, const StepResults& results) {
  add_bulk(out, written(results.answers[0]).number);
}

void last_reserved(std::string& out, const StepResults& results) {
  add_integer(out, std::get<machine::Reserved>(results.answers.back()).last);
}

ReplyWriter unless_skipped(ReplyWriter reply, std::optional<std::string> instead) {
  return
      [reply = std::move(reply), instead = std::move(instead)](std::string& out, const StepResults& results) {
        if (!results.answers.empty()) return reply(out, results);
        instead ? add_bulk(out, *instead) : add_nil(out, results.protocol);
      };
}

void value(std::string& out, const StepResults& results) {
  add_entry(out, entry_of(results.answers[0]), results.protocol);
}

void values(std::string& out, const StepResults& results) {
  add_array(out, results.answers.size());
  for (const auto& answer : results.answers) add_entry(out, entry_of(answer), results.protocol);
}

void length(std::string& out, const StepResults& results) {
  const auto& entry = entry_of(results.answers[0]);
  add_integer(out, entry ? static_cast<std::int64_t>(entry->size) : 0);
}

void existing_count(std::string& out, const StepResults& results) {
  add_integer(
      out, std::ranges::count_if(results.answers, [](const auto& it) { return entry_of(it).has_value(); }));
}

void type(std::string& out, const StepResults& results) {
  add_simple(out, entry_of(results.answers[0]) ? "string" : "none");
}

void key_count(std::string& out, const StepResults& results) {
  add_integer(out, static_cast<std::int64_t>(store::reply_as<store::SpaceReply>(results.answers[0])->keys));
}

ReplyWriter expiry(TimeForm form) {
  return [form](std::string& out, const StepResults& results) {
    const auto& entry = entry_of(results.answers[0]);
    if (!entry || entry->ttl_ms == 0) return add_integer(out, entry ? -1 : -2);
    const std::int64_t ms =
        static_cast<std::int64_t>(entry->ttl_ms) + (is_unix_time(form) ? results.now_ms : 0);
    add_integer(out, (ms + unit_ms(form) / 2) / unit_ms(form));
  };
}

ReplyWriter substring(std::int64_t first, std::int64_t last) {
  return [first, last](std::string& out, const StepResults& results) {
    const std::string_view text = value_or_empty(results.answers[0]);
    const auto position = [&](std::int64_t index) {
      return static_cast<std::size_t>(index >= 0 ? index
                                                 : std::max<std::int64_t>(index + std::ssize(text), 0));
    };
    const std::size_t begin = position(first);
    const std::size_t end = std::min(position(last) + 1, text.size());
    const bool is_empty = begin >= end || (first < 0 && last < first);
    add_bulk(out, is_empty ? "" : text.substr(begin, end - begin));
  };
}

ReplyWriter lcs(const LcsOptions& options) {
  return [options](std::string& out, const StepResults& results) {
    add_lcs(out, value_or_empty(results.answers[0]), value_or_empty(results.answers[1]), options,
            results.protocol);
  };
}

}  // namespace pawl::real::resp::replies
