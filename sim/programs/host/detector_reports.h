#pragma once
// Recognises the reports that race detectors, sanitizers and runtimes write to standard error.

#include <string_view>

namespace pawl::sim::external {

/// The tool whose report starts with this line, such as "AddressSanitizer". Empty for any other line.
std::string_view detector_of(std::string_view line);
/// The memory fault or deadlock that a runtime reports with this line, such as "a deadlock". Empty for any
/// other line.
std::string_view runtime_fault_of(std::string_view line);

}  // namespace pawl::sim::external
