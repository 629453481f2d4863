#pragma once
// `pawl takeover`: declares that a restored cluster replaces its source (core/identity/takeover.cc).

#include <string>

#include "real/cli/flags.h"
#include "real/cli/members.h"
#include "real/cli/status.h"

namespace pawl::real::cli {

MemberAnswer run_takeover(const Flags& flags, const MemberCommand& command);

/// For `pawl health`. It is empty if no node of an earlier cluster can serve.
std::string takeover_warning(const v1::StatusReply& status);

}  // namespace pawl::real::cli
