#pragma once
// The messages of the store and of atomic commit as single lines of protobuf text.

#include <string>

#include "core/machine/store/boxes.h"

namespace pawl::sim {

std::string message_text(const machine::StoreOperation& operation);
std::string message_text(const machine::StoreCondition& condition);
std::string message_text(const machine::StoreResult& result);
std::string message_text(const machine::CommitOperation& operation);
std::string message_text(const machine::CommitResult& result);

}  // namespace pawl::sim
