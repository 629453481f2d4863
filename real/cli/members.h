#pragma once
// Does what `pawl member`, `leader` and `group` say: asks the leader for the next step and looks at how the
// members stand until it is done. So a step that got lost with a leader is asked for again, and a command
// that was interrupted can simply be repeated.

#include <string>

#include "real/cli/flags.h"
#include "real/cli/member_command.h"

namespace pawl::real::cli {

struct MemberAnswer {
  /// 0 done, 1 refused, 2 begun and not done in time, 69 no node leads.
  int exit_code = 0;
  /// With line ends.
  std::string text;
};

/// A one-line result or error.
MemberAnswer answer_of(Format format, int exit_code, const std::string& text);

MemberAnswer manage_members(const Flags& flags, const MemberCommand& command);

}  // namespace pawl::real::cli
