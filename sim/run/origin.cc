#include "sim/run/origin.h"

#include <fmt/format.h>

#include <filesystem>
#include <memory>
#include <mutex>
#include <utility>

#include "core/base/digest.h"
#include "sim/base/strings.h"
#include "sim/base/user_files.h"
#include "sim/oracle/builtin.h"

namespace pawl::sim {
namespace {

constexpr std::size_t kShortDigestSize = 6;

std::string short_digest(const Hasher& hasher) {
  return fmt::format("{:016x}", hasher.finish().low).substr(0, kShortDigestSize);
}

bool is_short_digest(std::string_view text) {
  return text.size() == kShortDigestSize && text.find_first_not_of("0123456789abcdef") == std::string::npos;
}

std::string kind_digest(const Violation& violation) {
  return short_digest(Hasher().add(single_line(violation.about)));
}

}  // namespace

std::function<RunInputs()> inputs_of_scenario(const std::string& path, std::function<RunInputs()> more) {
  struct Memory {
    std::once_flag once;
    RunInputs inputs;
  };
  return [path, more = std::move(more), memory = std::make_shared<Memory>()] {
    std::call_once(memory->once, [&] {
      if (more) memory->inputs = more();
      memory->inputs["the simulator"] = content_hash("/proc/self/exe");
      std::error_code error;
      if (std::filesystem::is_regular_file(path, error)) memory->inputs["the scenario"] = content_hash(path);
    });
    return memory->inputs;
  };
}

bool ExpectedFailure::matches(const Violation& violation) const {
  return violation.oracle == oracle && kind_digest(violation) == kind;
}

std::string ExpectedFailure::text() const { return fmt::format("{}/{}/{}", oracle, kind, inputs); }

std::optional<ExpectedFailure> expectation_of(const Violation& violation, const RunOrigin& origin) {
  if (!origin.inputs || violation.oracle == kDeterminismRule.name) return std::nullopt;
  return ExpectedFailure{violation.oracle, kind_digest(violation), digest_of_inputs(origin.inputs())};
}

std::optional<ExpectedFailure> parse_expectation(std::string_view text) {
  constexpr std::size_t kDigestsSize = 2 * (1 + kShortDigestSize);
  if (text.size() <= kDigestsSize) return std::nullopt;
  const std::size_t end = text.size() - kDigestsSize;
  ExpectedFailure expected{single_line(text.substr(0, end)),
                           std::string(text.substr(end + 1, kShortDigestSize)),
                           std::string(text.substr(text.size() - kShortDigestSize))};
  if (expected.text() != text || !is_short_digest(expected.kind) || !is_short_digest(expected.inputs))
    return std::nullopt;
  return expected;
}

std::string digest_of_inputs(const RunInputs& inputs) {
  Hasher hasher;
  for (const auto& [name, digest] : inputs) hasher.add(name).add(digest);
  return short_digest(hasher);
}

}  // namespace pawl::sim
