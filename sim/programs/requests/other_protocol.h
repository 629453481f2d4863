#pragma once
// What the readers of protocols throw.

namespace pawl::sim::external {

/// The bytes do not belong to the protocol, or it has changed to another, such as TLS.
struct OtherProtocol {};

}  // namespace pawl::sim::external
