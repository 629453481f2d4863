#include "sim/pawl/render_store.h"

#include <google/protobuf/text_format.h>

#include "core/wire/commit.pb.h"
#include "core/wire/store.pb.h"
#include "core/wire/store_codec.h"

namespace pawl::sim {
namespace {

std::string one_line(google::protobuf::Message&& message, const std::string& bytes) {
  google::protobuf::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  std::string text;
  if (!message.ParseFromString(bytes) || !printer.PrintToString(message, &text)) return "invalid message";
  if (text.ends_with(' ')) text.pop_back();
  return text;
}

}  // namespace

std::string message_text(const machine::StoreOperation& operation) {
  return one_line(v1::Step(), wire::encode(operation));
}

std::string message_text(const machine::StoreCondition& condition) {
  return one_line(v1::KeyCompare(), wire::encode(condition));
}

std::string message_text(const machine::StoreResult& result) {
  return one_line(v1::StepResult(), wire::encode(result));
}

std::string message_text(const machine::CommitOperation& operation) {
  return one_line(wire::commit_proto::CommitRequest(), wire::encode(operation));
}

std::string message_text(const machine::CommitResult& result) {
  return one_line(wire::commit_proto::CommitReply(), wire::encode(result));
}

}  // namespace pawl::sim
