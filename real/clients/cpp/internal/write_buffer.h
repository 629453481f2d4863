#pragma once
// Holds back the plain sets of an interactive transaction, to send them with its next request.

#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/machine/store/operations.h"

namespace pawl::client {

class WriteBuffer {
 public:
  /// The step's response; nothing if the step has to be sent. A set is held back only if its response is
  /// known.
  std::optional<machine::Answer> hold(const machine::Step& step);
  const std::vector<machine::Step>& steps() const { return steps_; }
  /// The node has accepted the buffer, followed by these steps.
  void sent(std::span<const machine::Step> steps, std::span<const machine::StepAnswer> answers);

 private:
  void note(const machine::StoreOperation& operation, const machine::StepAnswer& answer);

  std::vector<machine::Step> steps_;
  std::size_t bytes_ = 0;
  /// By space and key: whether a name that the transaction has used exists; nothing if only the node knows. A
  /// plain set of any other key reads nothing, and reports that the key did not exist.
  std::map<std::pair<std::string, std::string>, std::optional<bool>> exists_;
};

}  // namespace pawl::client
