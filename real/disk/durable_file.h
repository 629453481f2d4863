#pragma once
// Names in folders that a power cut does not take back.

#include <expected>
#include <string>
#include <string_view>

#include "real/base/failure.h"

namespace pawl::real {

/// That a call of the system's failed just now (errno): "cannot VERB PATH: why".
Failure cannot(std::string_view verb, const std::string& path, int exit_code = kExitCannotCreate);

/// What was created, renamed or removed in the folder is durable. Error: `exit_code`.
std::expected<void, Failure> sync_folder(const std::string& path, int exit_code);

/// Makes the name of the new directory `path` durable, and those of its ancestors, which may be new too.
/// Error: kExitCannotCreate.
std::expected<void, Failure> sync_parents(const std::string& path);

/// Replaces `path`, a file in `folder`, by `text` so that after a crash either the old or the new content is
/// there, whole. Error: kExitCannotCreate.
std::expected<void, Failure> write_durably(const std::string& folder, const std::string& path,
                                           const std::string& text);

/// If root runs this process, the files that it creates from now on get the owner of the directory, so that
/// the node can read them. Changing the owner afterwards would make the directory look like a copy.
std::expected<void, Failure> act_as_owner_of(const std::string& path);

}  // namespace pawl::real
