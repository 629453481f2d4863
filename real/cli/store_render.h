#pragma once
// Key/value responses as text or JSON. A response type without a form of its own is printed field by field.

#include <string>
#include <string_view>

#include "core/machine/operation.h"
#include "core/wire/store.pb.h"
#include "real/cli/flags.h"

namespace pawl::real::cli {

v1::StepResult step_result_of(const machine::Answer& answer);

/// True for a missing key and for a write that was not applied.
bool is_negative(const v1::StepResult& result);

/// Complete lines. In text, keys and values are escaped so that each entry takes one line.
std::string render_store_result(Format format, const v1::StepResult& result);
std::string render_entry(Format format, const v1::KeyValue& entry);
std::string render_record(Format format, const v1::StreamRecord& record);
/// `cursor` resumes the watch after this event; it may be empty.
std::string render_event(Format format, const v1::Event& event, const std::string& cursor);
/// The fields that are set, as `name value` pairs on one line.
std::string render_fields(const google::protobuf::Message& message);

/// Escapes invalid UTF-8, and control characters other than line feed and tab.
std::string escape_for_terminal(std::string_view bytes);

}  // namespace pawl::real::cli
