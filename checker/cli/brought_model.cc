#include "checker/cli/brought_model.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <utility>

#include "checker/cli/complain.h"
#include "checker/own/table.h"

namespace pawl::checker {
namespace {

// What a single answer of a program may take: the start of the slowest languages, and never all of the
// deadline.
constexpr std::chrono::milliseconds kPatience = std::chrono::seconds(20);

std::expected<OwnModel, int> read_file(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  // read_table() refuses what is longer.
  std::string text;
  std::array<char, 1U << 16U> piece{};
  while (text.size() <= kTableBytesMax && file.read(piece.data(), piece.size()).gcount() > 0)
    text.append(piece.data(), static_cast<std::size_t>(file.gcount()));
  if (!file.is_open() || file.bad()) {
    complain(fmt::format("pawl-check: cannot read the model {}", path));
    return std::unexpected(kExitDamaged);
  }
  auto model = read_table(text, std::filesystem::path(path).stem());
  if (model) return std::move(*model);
  const Damage& damage = model.error();
  const std::string place =
      damage.place.line == 0 ? "" : fmt::format(":{}:{}", damage.place.line, damage.place.column);
  complain(fmt::format("{}{}: {}", path, place, damage.what));
  return std::unexpected(kExitDamaged);
}

}  // namespace

std::expected<BroughtModel, int> BroughtModel::read(const Arguments& arguments) {
  BroughtModel brought;
  if (!arguments.model_file.empty()) {
    auto model = read_file(arguments.model_file);
    if (!model) return std::unexpected(model.error());
    brought.model_ = std::make_shared<OwnModel>(std::move(*model));
  } else if (!arguments.model_command.empty()) {
    const auto half = std::chrono::ceil<std::chrono::milliseconds>(*arguments.options.deadline / 2);
    auto program = ModelProgram::start(arguments.model_command, std::min(kPatience, half));
    if (!program) {
      complain(fmt::format("pawl-check: {}", program.error()));
      return std::unexpected(kExitDamaged);
    }
    brought.program_ = std::move(*program);
    brought.model_ = std::make_shared<OwnModel>(brought.program_->model());
  }
  return brought;
}

std::expected<Result, Damage> BroughtModel::check(History& history, const CheckOptions& options) const {
  return model_ ? check_own(history, model_, options) : checker::check(history, options);
}

std::expected<Result, Damage> BroughtModel::check_and_confirm(History& history,
                                                              const CheckOptions& options) const {
  auto result = check(history, options);
  if (!result || !program_) return result;
  if (auto same = program_->confirm(); !same)
    return std::unexpected(Damage{.place = {}, .what = std::move(same.error())});
  return result;
}

std::optional<MachineFactory> BroughtModel::machines(const History& history) const {
  if (!model_) return std::nullopt;
  return own_machine(history, model_, std::make_shared<Fault>());
}

}  // namespace pawl::checker
