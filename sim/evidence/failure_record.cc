#include "sim/evidence/failure_record.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <utility>

#include "sim/base/secrets.h"
#include "sim/base/strings.h"
#include "sim/base/user_files.h"
#include "sim/evidence/minimal_story.h"

namespace pawl::sim {
namespace {

namespace fs = std::filesystem;
using RecordJson = nlohmann::ordered_json;

/// Undoes shell_word() for words that are joined by spaces.
std::vector<std::string> words_in(std::string_view text) {
  std::vector<std::string> words(text.empty() ? 0 : 1);
  bool is_quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\'')
      is_quoted = !is_quoted;
    else if (!is_quoted && text[i] == ' ')
      words.emplace_back();
    else
      words.back() += !is_quoted && text[i] == '\\' && i + 1 < text.size() ? text[++i] : text[i];
  }
  return words;
}

/// Returns whether there was a credential.
bool mask_command(std::vector<std::string>& command) {
  const std::vector<std::string> before = command;
  for (std::size_t i = 0; i < command.size(); ++i) {
    const bool follows_name = i > 0 && before[i - 1].starts_with('-') && !before[i - 1].contains('=') &&
                              is_secret_name(before[i - 1]);
    command[i] = follows_name ? std::string(kSecretMask) : Secrets().mask(command[i]);
  }
  return command != before;
}

/// The working directory of the recorded run. It is empty if that is the present one. A checkout may have
/// moved together with its evidence, or the evidence may have been copied on its own.
fs::path find_directory(const fs::path& folder, const RecordJson& file, const FailureRecord& record) {
  std::vector<std::string> names = record.command;
  names.insert(names.end(), record.options.begin(), record.options.end());
  if (!record.scenario.empty()) names = {record.scenario};
  std::error_code error;
  for (const fs::path& directory :
       {folder / file.at("directory_from_here").get<std::string>(), fs::current_path(error),
        fs::path(file.at("directory").get<std::string>())})
    if (std::ranges::any_of(names, [&](const std::string& name) {
          return !name.empty() && !name.starts_with('/') && fs::exists(directory / name, error);
        }))
      return fs::equivalent(directory, ".", error) ? fs::path() : fs::weakly_canonical(directory, error);
  return {};
}

void move_paths(const fs::path& directory, FailureRecord& record) {
  const auto move = [&](std::string& word) {
    std::error_code error;
    if (!word.empty() && fs::exists(directory / word, error)) word = directory / word;
  };
  move(record.scenario);
  std::ranges::for_each(record.command, move);
  for (std::size_t i = 1; i < record.options.size(); ++i)
    if (record.options[i - 1] == "--bin") move(record.options[i]);
}

/// Throws if a field is missing or wrong.
FailureRecord record_of(const RecordJson& file) {
  FailureRecord record;
  file.at("scenario").get_to(record.scenario);
  if (!file.at("seed").is_number_unsigned()) throw std::invalid_argument("invalid value of 'seed'");
  file.at("seed").get_to(record.seed);
  file.at("options").get_to(record.options);
  file.at("command").get_to(record.command);
  record.is_command_masked = file.value("command_is_masked", false);
  if (file.contains("expect") && !(record.expected = parse_expectation(file.at("expect").get<std::string>())))
    throw std::invalid_argument("invalid value of 'expect'");
  file.at("hash").get_to(record.hash);
  file.at("inputs").get_to(record.inputs);
  if (!file.contains("choices")) return record;
  auto choices = list_of(file.at("choices").get<std::string>());
  if (!choices) throw std::invalid_argument("choices: " + choices.error());
  record.choices = std::move(*choices);
  return record;
}

}  // namespace

std::string failure_record_text(const Invocation& invocation, const RunResult& result, const Story& story,
                                const ChoiceList* choices, const fs::path& folder) {
  std::vector<std::string> options = words_in(invocation.arguments);
  const bool has_file = options.empty() || options.front() == invocation.scenario;
  if (has_file && !options.empty()) options.erase(options.begin());
  const auto dashes = std::ranges::find(options, "--");
  std::vector<std::string> command(dashes == options.end() ? dashes : dashes + 1, options.end());
  options.erase(dashes, options.end());
  // It says where the output of one command goes, and nothing about the run.
  if (const auto keep = std::ranges::find(options, "--keep"); options.end() - keep >= 2)
    options.erase(keep, keep + 2);
  if (!invocation.oracles_off.empty())
    options.insert(options.end(), {"--oracles-off", invocation.oracles_off});
  if (!invocation.at_site.empty()) options.insert(options.end(), {"--at-site", invocation.at_site});

  std::error_code error;
  const fs::path directory = fs::current_path(error);
  RecordJson file;
  file["directory"] = directory.string();
  file["directory_from_here"] = fs::relative(directory, folder, error).string();
  file["scenario"] = has_file ? invocation.scenario : "";
  file["seed"] = result.seed;
  file["options"] = options;
  if (mask_command(command)) file["command_is_masked"] = true;
  file["command"] = command;
  if (result.violation) {
    file["violation"] = message_of(*result.violation);
    if (const auto expected = expectation_of(*result.violation, invocation.origin))
      file["expect"] = expected->text();
  }
  file["faults"] = fault_sentences(story);
  file["hash"] = digest_text(result.hash);
  file["inputs"] = invocation.origin.inputs ? invocation.origin.inputs() : RunInputs();
  if (choices != nullptr) file["choices"] = to_text(*choices);
  return file.dump(2, ' ', false, RecordJson::error_handler_t::replace) + '\n';
}

bool has_failure_record(const fs::path& folder) {
  std::error_code error;
  return !folder.empty() && fs::is_regular_file(folder / kFailureRecordName, error);
}

std::expected<FailureRecord, std::string> read_failure_record(const fs::path& folder) {
  const std::string path = folder / kFailureRecordName;
  const auto text = read_text_file(path, {"the record of a failure", 256});
  if (!text) return std::unexpected(text.error());
  try {
    const RecordJson file = RecordJson::parse(*text);
    FailureRecord record = record_of(file);
    if (const fs::path directory = find_directory(folder, file, record); !directory.empty())
      move_paths(directory, record);
    return record;
  } catch (const std::exception& error) {
    return std::unexpected(single_line(fmt::format(
        "{}: {}; name the scenario and the --seed in place of the directory", path, error.what())));
  }
}

}  // namespace pawl::sim
