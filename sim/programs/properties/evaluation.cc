#include "sim/programs/properties/evaluation.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/base/text.h"
#include "sim/programs/base/json.h"

namespace pawl::sim::external {
namespace {

using EvaluationResult = Evaluation::Result;

constexpr std::size_t kEvidenceSizeMax = 500;

Evaluation evaluation_of_command(const StatedProperty& property, const Json& answer) {
  const std::int64_t status = integer_of(member(answer, "status")).value_or(-1);
  const std::string output = excerpt(text_of(member(answer, "output")), kEvidenceSizeMax);
  const std::string errors = excerpt(text_of(member(answer, "errors")), kEvidenceSizeMax);
  if (status == 0) return {EvaluationResult::Holds, output};
  // The shell could not run it.
  if (status == 126 || status == 127)
    throw CannotSimulate(fmt::format("the command of the property {:?} exited with status {}: {}",
                                     property.name, status, errors));
  if (status == 1 && !output.empty() && errors.empty()) return {EvaluationResult::DoesNotHold, output};
  const bool says_no =
      status == 1 && (!output.empty() || errors.empty() || member(answer, "has_failed_assertion") == true);
  return {says_no ? EvaluationResult::SaysNo : EvaluationResult::Failed,
          fmt::format("its command exited with status {}{}{}{}{}", status, output.empty() ? "" : ": ", output,
                      errors.empty() ? "" : ": ", errors)};
}

std::string rows_text(const Json& answer) {
  const Json& columns = member(answer, "columns");
  std::string text;
  for (const Json& row : member(answer, "rows")) {
    for (std::size_t i = 0; i < std::min(row.size(), columns.size()); ++i)
      text += fmt::format("{}{} = {}",
                          i > 0          ? ", "
                          : text.empty() ? ""
                                         : "; ",
                          text_of(columns[i]), text_of(row[i]));
  }
  const std::int64_t rest = integer_of(member(answer, "count")).value_or(0) -
                            static_cast<std::int64_t>(member(answer, "rows").size());
  return excerpt(text, kEvidenceSizeMax) + (rest > 0 ? fmt::format(" (and {} more)", rest) : "");
}

Evaluation evaluation_of_query(const StatedProperty& property, const Json& answer) {
  if (answer.contains("error"))
    return {EvaluationResult::Failed,
            "its query failed: " + excerpt(text_of(member(answer, "error")), kEvidenceSizeMax)};
  const Json& rows = member(answer, "rows");
  const bool seeks_example = property.kind == StatedProperty::Kind::Sometimes;
  if (const Json& kind = member(answer, "only_column"); kind.is_string())
    throw CannotSimulate(
        fmt::format("the query of the property {:?} returns only a {}, which could mean either result; "
                    "return the rows that {} the property, as in `select id from orders where {}`, or "
                    "`select count(*) from orders having count(*) {}`",
                    property.name, text_of(kind), seeks_example ? "show" : "break",
                    seeks_example ? "attempts > 1" : "total < 0", seeks_example ? "> 3" : "<> 100"));
  // An aggregate, such as a sum, returns a row whatever it finds.
  const bool is_empty_aggregate =
      rows.size() == 1 && rows[0].size() == 1 && (rows[0][0].is_null() || rows[0][0] == 0);
  const bool holds = seeks_example ? !rows.empty() && !is_empty_aggregate : rows.empty();
  return {holds ? EvaluationResult::Holds : EvaluationResult::DoesNotHold, rows_text(answer)};
}

}  // namespace

std::string evaluation_request(const StatedProperty& property, std::span<const ToldCall> new_calls,
                               bool has_hidden_calls) {
  Json calls = Json::array();
  for (const ToldCall& call : new_calls) {
    Json hidden = Json::object();
    if (call.is_body_hidden) hidden["body"] = call.body;
    if (call.is_reply_hidden) hidden["reply"] = call.reply;
    calls.push_back({{"client", call.client},
                     {"request", call.request},
                     {"body", call.is_body_hidden ? Json() : Json(call.body)},
                     {"outcome", call.end == CallEnd::Done      ? "ok"
                                 : call.end == CallEnd::Refused ? "fail"
                                                                : "unknown"},
                     {"status", call.status ? Json(*call.status) : Json()},
                     {"grpc_status", call.grpc_status ? Json(*call.grpc_status) : Json()},
                     {"reply", call.is_reply_hidden ? Json() : Json(call.reply)},
                     {"hidden", std::move(hidden)},
                     {"at_ms", call.ended.ns / milliseconds(1).ns}});
  }
  const Json request{{"command", property.command},          {"query", property.query},
                     {"database", property.database},        {"environment", property.environment},
                     {"has_hidden_calls", has_hidden_calls}, {"calls", std::move(calls)}};
  return request.dump(-1, ' ', true, Json::error_handler_t::replace) + '\n';
}

Evaluation read_evaluation(const StatedProperty& property, const std::string& line) {
  const auto answer = parse_object(line);
  if (!answer)
    throw CannotSimulate(fmt::format("the runner of the properties printed a line that {}: {}",
                                     answer.error(), excerpt(line, 200)));
  if (answer->contains("needs")) return {EvaluationResult::Hidden, text_of(member(*answer, "needs"))};
  return property.command.empty() ? evaluation_of_query(property, *answer)
                                  : evaluation_of_command(property, *answer);
}

}  // namespace pawl::sim::external
