#include "sim/programs/clients/client_pipe.h"

#include <fmt/format.h>

namespace pawl::sim::external {

void ClientPipe::give_up(RequestId request) {
  if (next_ && next_->request == request) next_.reset();
  is_given_up_ = is_given_up_ || current_ == request;
}

std::optional<std::string> ClientPipe::take_input() {
  if (current_ || !next_) return std::nullopt;
  Line operation = *std::exchange(next_, std::nullopt);
  current_ = operation.request;
  is_given_up_ = false;
  return std::move(operation.text) + '\n';
}

bool ClientPipe::on_output(std::string line) {
  if (!current_) return false;
  if (!is_given_up_) answers_.push_back({*current_, std::move(line)});
  current_.reset();
  return true;
}

void ClientPipe::on_end(const std::string& reason) {
  on_output(fmt::format(R"({{"type": "unknown", "error": {:?}}})", reason));
}

}  // namespace pawl::sim::external
