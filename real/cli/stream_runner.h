#pragma once
// The stream commands that take several requests.

#include "real/cli/store_runner.h"

namespace pawl::real::cli {

/// Prints the records of one partition or of all.
std::expected<int, Error> run_stream_read(const Execute& execute, const Flags& flags,
                                          const StoreCommand& command);
/// Appends each line of standard input as a record, all to one partition.
std::expected<int, Error> run_append_lines(api::Session& session, const Execute& execute, const Flags& flags,
                                           const Command& command);
std::expected<int, Error> run_stream_list(const Execute& execute, const Flags& flags,
                                          const StoreCommand& command);

}  // namespace pawl::real::cli
