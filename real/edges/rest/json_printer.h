#pragma once
// Prints messages in protobuf's JSON mapping. Protobuf's own printer builds a tree to add the default values,
// which takes a hundred times the memory of the text.

#include <google/protobuf/message.h>

#include <string>

#include "real/edges/rest/encoding.h"

namespace pawl::real::rest {

/// One line, with the field names of the .proto file and with default values. The message has no map and no
/// well-known type.
std::string message_json(const google::protobuf::Message& message, Encoding encoding);

}  // namespace pawl::real::rest
