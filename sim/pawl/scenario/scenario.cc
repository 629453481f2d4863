#include "sim/pawl/scenario/scenario.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>

#include "sim/pawl/client/session.h"
#include "sim/pawl/scenario.pb.h"
#include "sim/pawl/scenario/validate.h"
#include "sim/pawl/system.h"
#include "sim/run/world.h"
#include "sim/scenario/text.h"

namespace pawl::sim {
namespace {

std::expected<void, std::string> add_base(const std::string& file_name, proto::Scenario& scenario) {
  const std::string path = std::filesystem::path(file_name).parent_path() / scenario.base();
  const auto text = read_text(path);
  if (!text) return std::unexpected(fmt::format("{}: base: {}", file_name, text.error()));
  proto::Scenario base;
  google::protobuf::TextFormat::ParseInfoTree places;
  if (auto parsed = parse_text(path, *text, base, places); !parsed) return parsed;
  if (base.has_base()) return std::unexpected(fmt::format("{}: base: {} has a base itself", file_name, path));
  if (auto sound = validate(base, places); !sound)
    return std::unexpected(fmt::format("{}:{}", path, sound.error()));
  if (!scenario.has_network()) *scenario.mutable_network() = base.network();
  if (!scenario.has_disk()) *scenario.mutable_disk() = base.disk();
  if (!scenario.has_clocks()) *scenario.mutable_clocks() = base.clocks();
  if (scenario.fault().empty()) *scenario.mutable_fault() = base.fault();
  if (!scenario.has_span()) *scenario.mutable_span() = base.span();
  return {};
}

/// A saved run must not depend on another file.
std::string standalone_text(proto::Scenario scenario) {
  scenario.clear_base();
  scenario.clear_choices();
  std::string text;
  google::protobuf::TextFormat::PrintToString(scenario, &text);
  return text;
}

}  // namespace

std::expected<Scenario, std::string> Scenario::read(const std::string& path) {
  const auto text = read_text(path);
  if (!text) return std::unexpected(text.error());
  return parse(path, *text);
}

std::expected<Scenario, std::string> Scenario::parse(const std::string& file_name, const std::string& text) {
  auto message = std::make_shared<proto::Scenario>();
  google::protobuf::TextFormat::ParseInfoTree places;
  if (auto parsed = parse_text(file_name, text, *message, places); !parsed)
    return std::unexpected(parsed.error());
  if (message->has_base())
    if (auto added = add_base(file_name, *message); !added) return std::unexpected(added.error());
  if (auto sound = validate(*message, places); !sound)
    return std::unexpected(fmt::format("{}:{}", file_name, sound.error()));
  Scenario scenario;
  scenario.file_ = file_name;
  scenario.text_ = message->has_base() ? standalone_text(*message) : text;
  if (message->has_choices()) {
    auto choices = choices_in(file_name, message->choices());
    if (!choices) return std::unexpected(choices.error());
    scenario.choices_ = std::move(*choices);
  }
  scenario.message_ = std::move(message);
  return scenario;
}

std::string Scenario::text_with(const ChoiceList& choices) const { return sim::text_with(text_, choices); }

RunResult Scenario::run(const RunSettings& settings, const StackPool& stacks) const {
  return World<Pawl>([this](Stream& choices) { return draw(choices); }, settings, stacks).run();
}

const std::string& Scenario::title() const { return message_->title(); }

RunnerSource runs_of(const Scenario& scenario) {
  return [scenario]() -> Runner {
    return [scenario, stacks = std::make_shared<const StackPool>()](RunSettings settings) {
      if (settings.choices == nullptr) settings.choices = scenario.choices();
      return scenario.run(settings, *stacks);
    };
  };
}

std::expected<ScenarioFile, std::string> read_scenario(const std::string& path,
                                                       void (*store_client)(PawlSession&)) {
  auto scenario = Scenario::read(path);
  if (!scenario) return std::unexpected(scenario.error());
  scenario->add_store_client(store_client);
  return scenario_file(path, runs_of(*scenario), *scenario);
}

}  // namespace pawl::sim
