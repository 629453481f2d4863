#pragma once
// The client API's descriptors with their comments, for help texts and the OpenAPI document.

#include <string_view>

namespace pawl::wire {

/// A serialized FileDescriptorSet: store.proto and its imports, each after its own imports.
std::string_view api_descriptor_set();

}  // namespace pawl::wire
