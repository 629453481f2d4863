#pragma once
// The real files that a command has looked at, or has looked for in vain, each with its state at that time.

#include <map>
#include <string>
#include <utility>

#include "sim/linux/process.h"

namespace pawl::sim::external {

struct RealInput {
  /// A directory that the command may have listed.
  bool is_listed = false;
  /// Differs once the file, the link or the listing has changed.
  std::string state{};
  // Of a regular file. The same file has the same identity. A copy that another job of a CI system has
  // installed has only the same content.
  std::string identity{};
  std::string content{};
};

/// By absolute path. Only the last part of a path can be a symbolic link.
using RealInputs = std::map<std::string, RealInput>;

bool are_unchanged(const RealInputs& inputs);

class InputRecorder final : public PathObserver {
 public:
  /// What lies in `scratch` is simulated, and no input.
  explicit InputRecorder(std::string scratch) : scratch_(std::move(scratch)) {}

  void on_path(int thread, const std::string& path, bool is_opened) override;

  const RealInputs& inputs() const { return inputs_; }
  /// An input was so new that a further change might have left its times as they are.
  bool has_fresh_input() const { return has_fresh_input_; }

 private:
  void note(const std::string& path, bool is_listed);

  std::string scratch_;
  RealInputs inputs_;
  bool has_fresh_input_ = false;
};

}  // namespace pawl::sim::external
