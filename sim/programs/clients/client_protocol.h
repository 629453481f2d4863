#pragma once
// The lines between the simulator and a client program (docs/simulator/workloads.md). The workloads speak
// Maelstrom's messages and use small numbers as values; a client gets each number as a text of some length.

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "sim/choice/stream.h"
#include "sim/programs/workloads/message.h"

namespace pawl::sim::external {

/// The texts that stand for the numbers of one run.
class ValueTexts {
 public:
  explicit ValueTexts(std::uint64_t size_max) : size_max_(size_max) {}

  /// The same whenever it is asked for again.
  const std::string& text_of(std::int64_t key, std::int64_t number, Stream& choices);
  /// Absent unless it is exactly a text that was made for this key.
  std::optional<std::int64_t> number_of(std::int64_t key, std::string_view text) const;

 private:
  std::uint64_t size_max_;
  /// By key and number.
  std::map<std::pair<std::int64_t, std::int64_t>, std::string> texts_;
};

class ClientProtocol {
 public:
  /// `workload` is the WorkloadKind::name of a workload for servers.
  ClientProtocol(std::string_view workload, std::uint64_t value_size_max);

  /// Without a line feed.
  std::string line_of(const Message& request, const std::string& server, Stream& choices);
  /// The error says what is wrong with the line.
  std::expected<Message, std::string> answer_of(const Message& request, std::string_view line) const;

 private:
  std::string_view workload_;
  ValueTexts values_;
};

inline constexpr std::uint64_t kBulkWriteSize = 256U << 10U;
/// A write of so many bytes to a register that no workload reads.
std::string bulk_write_line(std::uint64_t number, const std::string& server, std::uint64_t size);
/// Asks a shipped client whether this server itself serves.
std::string member_question_line(const std::string& server);

}  // namespace pawl::sim::external
