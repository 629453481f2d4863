#pragma once
// The reply writers of the key commands. Pure.

#include <cstdint>
#include <optional>
#include <string>

#include "real/redis/key_command.h"
#include "real/redis/lcs.h"

namespace pawl::real::resp::replies {

// For steps that write.
void ok(std::string& out, const StepResults& results);
void ok_if_applied(std::string& out, const StepResults& results);
void applied_count(std::string& out, const StepResults& results);
void conditions_held(std::string& out, const StepResults& results);
void previous(std::string& out, const StepResults& results);
void new_length(std::string& out, const StepResults& results);
void new_integer(std::string& out, const StepResults& results);
void new_decimal(std::string& out, const StepResults& results);
void last_reserved(std::string& out, const StepResults& results);
/// If the precondition kept the steps from running, replies `instead`, or nil.
ReplyWriter unless_skipped(ReplyWriter reply, std::optional<std::string> instead);

// For steps that read.
void value(std::string& out, const StepResults& results);
void values(std::string& out, const StepResults& results);
void length(std::string& out, const StepResults& results);
void existing_count(std::string& out, const StepResults& results);
void type(std::string& out, const StepResults& results);
void key_count(std::string& out, const StepResults& results);
ReplyWriter expiry(TimeForm form);
/// Both ends are included; a negative one counts from the end of the value.
ReplyWriter substring(std::int64_t first, std::int64_t last);
ReplyWriter lcs(const LcsOptions& options);

}  // namespace pawl::real::resp::replies
