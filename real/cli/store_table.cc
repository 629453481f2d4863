#include "real/cli/store_table.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/descriptor.pb.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/wire/api_descriptors.h"

namespace pawl::real::cli {
namespace {

/// Generated descriptors have no comments, so these come from the embedded descriptor set.
std::string comment_at(const pb::FileDescriptor& file, const std::vector<int>& path) {
  static const pb::FileDescriptorSet sources = [] {
    pb::FileDescriptorSet set;
    const bool parsed = set.ParseFromString(std::string(wire::api_descriptor_set()));
    PAWL_CHECK(parsed);
    return set;
  }();
  std::string text;
  for (const pb::FileDescriptorProto& source : sources.file()) {
    if (source.name() != file.name()) continue;
    for (const auto& location : source.source_code_info().location())
      if (std::ranges::equal(location.path(), path)) text = location.leading_comments();
  }
  std::ranges::replace(text, '\n', ' ');
  absl::RemoveExtraAsciiWhitespace(&text);
  return text;
}

std::string comment_of(const pb::MethodDescriptor& method) {
  return comment_at(*method.file(), {pb::FileDescriptorProto::kServiceFieldNumber, method.service()->index(),
                                     pb::ServiceDescriptorProto::kMethodFieldNumber, method.index()});
}

std::string comment_of(const pb::FieldDescriptor& field) {
  if (field.full_name() == "pawl.v1.ScanKeysRequest.limit")
    return "Stop after this many keys. By default all keys are listed; a transaction step lists 100.";
  if (field.full_name() == "pawl.v1.GetKeyRequest.include_sequence")
    return "If the name is a sequence, show its last number. On by default; with =false it is an error.";
  if (field.full_name() == "pawl.v1.ReadStreamRequest.limit") return "Stop after this many records.";
  if (field.full_name() == "pawl.v1.ReadStreamRequest.partition")
    return "Only this partition. By default all are read.";
  if (field.full_name() == "pawl.v1.AppendStreamRequest.values")
    return "One or more records. By default, the lines of standard input.";
  const std::string comment = comment_at(
      *field.file(), {pb::FileDescriptorProto::kMessageTypeFieldNumber, field.containing_type()->index(),
                      pb::DescriptorProto::kFieldFieldNumber, field.index()});
  // Options take a unit, unlike their fields.
  return absl::StrReplaceAll(comment, {{"after this many milliseconds", "after this time"},
                                       {"this many milliseconds", "this long"},
                                       {"Unix time in milliseconds", "time"}});
}

void add_flags(const pb::FieldDescriptor* field, StoreSyntax& syntax) {
  // All writes share --idempotency-key and --guard.
  if (field->name() == "idempotency_key" || field->name() == "options") return;
  if (field->options().GetExtension(v1::rules).internal()) return;
  const bool is_record_key = field->full_name() == "pawl.v1.AppendStreamRequest.key";
  const std::string name = is_record_key ? "--record-key" : "--" + dashed_name(field->name());
  if (name.ends_with("-ms")) {
    syntax.flags.push_back({name.substr(0, name.size() - 3), field,
                            name.ends_with("-at-ms") ? Notation::UnixMilliseconds : Notation::Duration});
    return;
  }
  // Beside a KEY argument, --key could be mistaken for the idempotency key.
  if (name != "--key" || std::ranges::count(syntax.positionals, field) == 0)
    syntax.flags.push_back({name, field, Notation::Plain});
  if (field->type() != pb::FieldDescriptor::TYPE_BYTES) return;
  syntax.flags.push_back({name + "-file", field, Notation::File});
  syntax.flags.push_back({name + "-base64", field, Notation::Base64});
}

StoreSyntax derive_syntax(const pb::MethodDescriptor& method, const std::string& command) {
  const pb::Descriptor& request = *method.input_type();
  const std::vector<std::string> words = absl::StrSplit(command, ' ');
  StoreSyntax syntax;
  syntax.word = words.front();
  if (words.size() > 1 && absl::ascii_islower(static_cast<unsigned char>(words[1].front())))
    syntax.word += " " + words[1];
  syntax.method = &method;
  syntax.rules = method.options().GetExtension(v1::operation);
  for (const std::string& word : std::span(words).subspan(syntax.word_count())) {
    const bool is_optional = word.starts_with('[');
    const std::string name = is_optional ? word.substr(1, word.size() - 2) : word;
    syntax.positionals.push_back(request.FindFieldByName(absl::AsciiStrToLower(name)));
    PAWL_CHECK(syntax.positionals.back() != nullptr);
    if (!is_optional) ++syntax.required;
    syntax.arguments += word + " ";
  }
  syntax.arguments += "[OPTIONS]";
  for (int i = 0; i < request.field_count(); ++i) add_flags(request.field(i), syntax);
  const pb::Descriptor& step = *v1::Step::descriptor();
  for (int i = 0; i < step.field_count(); ++i)
    if (step.field(i)->message_type() == &request) syntax.step = step.field(i);
  PAWL_CHECK(syntax.step != nullptr || &request == v1::WatchRequest::descriptor());
  syntax.summary = comment_of(method);
  if (syntax.summary.ends_with('.')) syntax.summary.pop_back();
  if (!syntax.summary.empty())
    syntax.summary.front() = absl::ascii_tolower(static_cast<unsigned char>(syntax.summary.front()));
  return syntax;
}

std::string_view placeholder_of(const StoreFlag& flag) {
  switch (flag.notation) {
    case Notation::Duration: return " DURATION";
    case Notation::UnixMilliseconds: return " TIME";
    case Notation::File: return " PATH";
    case Notation::Base64: return " BASE64";
    case Notation::Plain: break;
  }
  if (flag.field->options().GetExtension(v1::rules).timestamp()) return " TIME";
  if (flag.field->message_type() == v1::Guard::descriptor()) return " LOCK[:TOKEN]";
  switch (flag.field->cpp_type()) {
    case pb::FieldDescriptor::CPPTYPE_BOOL: return flag.field->has_presence() ? "[=false]" : "";
    case pb::FieldDescriptor::CPPTYPE_ENUM:
    case pb::FieldDescriptor::CPPTYPE_MESSAGE:
    case pb::FieldDescriptor::CPPTYPE_STRING: return " TEXT";
    default: return " N";
  }
}

}  // namespace

std::span<const StoreSyntax> store_commands() {
  static const std::vector<StoreSyntax> commands = [] {
    std::vector<StoreSyntax> all;
    const pb::ServiceDescriptor& service = *v1::Step::descriptor()->file()->FindServiceByName("Store");
    for (int i = 0; i < service.method_count(); ++i) {
      const std::string& command = service.method(i)->options().GetExtension(v1::operation).command();
      if (!command.empty()) all.push_back(derive_syntax(*service.method(i), command));
    }
    all.push_back(derive_syntax(*service.FindMethodByName("Watch"), "watch [KEY]"));
    return all;
  }();
  return commands;
}

const StoreSyntax* find_store_command(std::string_view word) {
  if (word == "put") word = "set";
  if (word == "del") word = "delete";
  const auto commands = store_commands();
  const auto found = std::ranges::find(commands, word, &StoreSyntax::word);
  return found == commands.end() ? nullptr : &*found;
}

const StoreSyntax* find_store_command(std::span<const std::string> words) {
  if (words.empty() || words.front().contains(' ')) return nullptr;
  const StoreSyntax* syntax = find_store_command(words.front());
  return syntax != nullptr || words.size() < 2 ? syntax : find_store_command(words[0] + " " + words[1]);
}

std::string subcommand_help(std::string_view word) {
  std::string text;
  for (const StoreSyntax& it : store_commands())
    if (it.word.starts_with(std::string(word) + " "))
      text += fmt::format("{} {}\n    {}\n", it.word, it.arguments, it.summary);
  return text;
}

std::string store_help(const StoreSyntax& syntax) {
  std::string text =
      fmt::format("usage: {} {}\n{}\n\n", syntax.word, syntax.arguments, comment_of(*syntax.method));
  const auto describe = [&](std::string_view forms, std::string_view meaning) {
    text += fmt::format("  {}\n", forms);
    if (!meaning.empty()) text += fmt::format("        {}\n", meaning);
  };
  const pb::Descriptor& request = *syntax.method->input_type();
  for (int i = 0; i < request.field_count(); ++i) {
    const pb::FieldDescriptor* field = request.field(i);
    std::vector<std::string> forms;
    if (std::ranges::count(syntax.positionals, field) > 0)
      forms.push_back(absl::AsciiStrToUpper(field->name()));
    for (const StoreFlag& flag : syntax.flags)
      if (flag.field == field) forms.push_back(flag.name + std::string(placeholder_of(flag)));
    if (!forms.empty()) describe(fmt::format("{}", fmt::join(forms, ", ")), comment_of(*field));
  }
  if (syntax.step == nullptr) describe("--times N", "Exit after this many events.");
  if (&request == v1::ReadStreamRequest::descriptor()) describe("--follow", "Keep waiting for new records.");
  if (&request == v1::DeleteRangeRequest::descriptor())
    describe("--yes", "Delete even if the keys exceed the history, so that it cannot be undone.");
  if (&request == v1::AppendStreamRequest::descriptor())
    describe("--raw", "Split standard input at line feeds only, and keep every other byte.");
  if (syntax.rules.writes()) {
    describe("--guard LOCK:TOKEN", "Only while this lock is held under this token.");
    describe("--idempotency-key TEXT",
             "A retry with the same text has no second effect. Generated by default.");
  }
  text += "\n";
  if (text.contains(" PATH")) text += "PATH is a file, or - for standard input.\n";
  if (text.contains(" DURATION")) text += "DURATION has a unit, as in 500ms, 10s, 1h30m or 7d.\n";
  if (text.contains(" TIME"))
    text += fmt::format("TIME is {} since 1970, or RFC 3339 as in 2030-01-31T12:00:00Z.\n",
                        text.contains("--expire-at TIME") ? "milliseconds" : "microseconds");
  return text +
         "Write -- before arguments that start with a dash. Global options: --endpoints, --format, "
         "--timeout.\n";
}

std::string dashed_name(std::string_view name) {
  std::string text = absl::AsciiStrToLower(std::string(name));
  std::ranges::replace(text, '_', '-');
  return text;
}

}  // namespace pawl::real::cli
