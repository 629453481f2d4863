#pragma once
// Questions on a terminal before a deletion that cannot be undone.

#include <expected>
#include <string>
#include <string_view>

#include "real/grpc/program_session.h"

namespace pawl::real::cli {

bool can_ask_user();
bool user_agrees(std::string_view question);

/// Fails if the sequence may have issued numbers, and the user can be asked but does not agree.
std::expected<void, Error> confirm_sequence_deletion(api::Session& session, const std::string& name,
                                                     Duration timeout);

}  // namespace pawl::real::cli
