#pragma once
// The key/value commands, derived from the `command` options and the comments of store.proto.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/wire/store.pb.h"

namespace pawl::real::cli {

namespace pb = google::protobuf;

/// How a field's value is written on the command line.
enum class Notation : std::uint8_t { Plain, Duration, UnixMilliseconds, File, Base64 };

struct StoreFlag {
  std::string name;
  const pb::FieldDescriptor* field = nullptr;
  Notation notation = Notation::Plain;
};

struct StoreSyntax {
  /// One word, or two as in "stream create".
  std::string word;
  const pb::MethodDescriptor* method = nullptr;
  /// The operation's field in v1::Step; null for `watch`.
  const pb::FieldDescriptor* step = nullptr;
  v1::OperationRules rules;
  std::vector<const pb::FieldDescriptor*> positionals;
  /// How many of the positional fields are mandatory.
  std::size_t required = 0;
  std::vector<StoreFlag> flags;
  /// For help, as in "KEY VALUE [OPTIONS]".
  std::string arguments;
  std::string summary;

  std::size_t word_count() const { return word.contains(' ') ? 2 : 1; }
};

std::span<const StoreSyntax> store_commands();

/// Null if there is no such command. `put` and `del` stand for `set` and `delete`.
const StoreSyntax* find_store_command(std::string_view word);
/// The command with which the words begin.
const StoreSyntax* find_store_command(std::span<const std::string> words);
/// Lists the two-word commands that begin with this word; empty if there are none.
std::string subcommand_help(std::string_view word);

/// The usage line and every option.
std::string store_help(const StoreSyntax& syntax);

/// A protobuf name as the command line spells it: CREATE_REVISION becomes create-revision.
std::string dashed_name(std::string_view name);

}  // namespace pawl::real::cli
