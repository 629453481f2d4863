#pragma once
// `pawl certs`: creates a CA and certificates in a directory, without contacting a node.

namespace pawl::real::cli {

/// `argv` starts with the word "certs". Returns the exit code.
int run_certs(int argc, const char* const* argv);

}  // namespace pawl::real::cli
