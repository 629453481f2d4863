// Goal: docs/reference names every command, and every error with its codes and its
// certainty. Method: the lines of its tables are made from the tables of the code and looked for.

#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <grpcpp/support/status.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "core/wire/pawl.pb.h"
#include "real/edges/grpc/status.h"
#include "real/redis/commands.h"
#include "real/redis/reply.h"

namespace pawl::real {
namespace {

std::string document(const std::string& page) {
  std::ifstream file(PAWL_SOURCE_DIR "/docs/reference/" + page);
  return {std::istreambuf_iterator<char>(file), {}};
}

/// A bar would end the table's cell.
std::string in_cell(std::string_view text) {
  std::string cell;
  for (const char c : text) cell += c == '|' ? "\\|" : std::string(1, c);
  return cell;
}

std::string_view status_name(grpc::StatusCode code) {
  switch (code) {
    case grpc::StatusCode::INVALID_ARGUMENT: return "INVALID_ARGUMENT";
    case grpc::StatusCode::NOT_FOUND: return "NOT_FOUND";
    case grpc::StatusCode::ALREADY_EXISTS: return "ALREADY_EXISTS";
    case grpc::StatusCode::OUT_OF_RANGE: return "OUT_OF_RANGE";
    case grpc::StatusCode::FAILED_PRECONDITION: return "FAILED_PRECONDITION";
    case grpc::StatusCode::ABORTED: return "ABORTED";
    case grpc::StatusCode::RESOURCE_EXHAUSTED: return "RESOURCE_EXHAUSTED";
    case grpc::StatusCode::UNAVAILABLE: return "UNAVAILABLE";
    case grpc::StatusCode::UNKNOWN: return "UNKNOWN";
    case grpc::StatusCode::DEADLINE_EXCEEDED: return "DEADLINE_EXCEEDED";
    case grpc::StatusCode::UNAUTHENTICATED: return "UNAUTHENTICATED";
    case grpc::StatusCode::PERMISSION_DENIED: return "PERMISSION_DENIED";
    default: return "?";
  }
}

TEST(Protocols, TheDocumentNamesEveryCommand) {
  const std::string text = document("redis.md");
  for (const resp::CommandFacts& command : resp::commands()) {
    const std::string name = resp::upper(command.name);
    // Only pawl's own commands have their syntax there.
    const std::string words = name.contains('.') ? name + " " + in_cell(command.arguments) : name;
    EXPECT_TRUE(text.contains("`" + words + "`")) << "missing: " << words;
  }
  for (const resp::Advice& advice : resp::advices()) {
    const std::string line = fmt::format("| `{}` | {} |", resp::upper(advice.name), in_cell(advice.text));
    EXPECT_NE(text.find(line), std::string::npos) << "missing: " << line;
  }
}

TEST(Protocols, TheDocumentSaysWhatEveryErrorMeans) {
  const std::string text = document("errors.md");
  for (int i = 0; i < kErrorCodeCount; ++i) {
    const auto code = static_cast<ErrorCode>(i);
    std::string redis;
    resp::add_error(redis, Error{code, "x"});
    const std::string line = fmt::format("| `{}` | `{}` | `{}` | {} |", redis.substr(1, redis.find(' ') - 1),
                                         status_name(static_cast<grpc::StatusCode>(api::grpc_code(code))),
                                         v1::ErrorCode_Name(static_cast<v1::ErrorCode>(i + 1)),
                                         std::array{"did not happen", "may have happened", "happened"}.at(
                                             static_cast<std::size_t>(certainty(code))));
    EXPECT_NE(text.find(line), std::string::npos) << "missing: " << line;
  }
}

TEST(Protocols, ARedisErrorSaysByItsCodeAloneThatItMayHaveHappened) {
  for (int i = 0; i < kErrorCodeCount; ++i) {
    const auto code = static_cast<ErrorCode>(i);
    std::string redis;
    resp::add_error(redis, Error{code, "x"});
    EXPECT_EQ(redis.contains("may have happened"), certainty(code) == Certainty::MayHaveHappened) << redis;
  }
}

TEST(Protocols, TheDocumentNamesEveryCallOfTheApi) {
  const std::string text = document("grpc.md");
  for (const char* name : {"Sequencer", "Locks", "Leases", "Elections", "Cluster"}) {
    const auto* service = v1::Call::descriptor()->file()->FindServiceByName(name);
    ASSERT_NE(service, nullptr);
    for (int i = 0; i < service->method_count(); ++i)
      EXPECT_NE(text.find("`" + std::string(service->method(i)->name()) + "`"), std::string::npos);
  }
}

}  // namespace
}  // namespace pawl::real
