#pragma once
// What a person asks pawl to do, read from a line of the shell or from the command line's flags.

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/machine/operation.h"
#include "real/cli/backup_upload.h"
#include "real/cli/lock_command.h"
#include "real/cli/member_command.h"
#include "real/cli/words.h"

namespace pawl::real::cli {

enum class Verb : std::uint8_t {
  Create,
  Next,
  Reserve,
  Batch,
  Transact,
  Get,
  Delete,
  Alter,
  List,
  Lock,
  ExtendLock,
  Unlock,
  GetLock,
  WatchLock,
  ListLocks,
  ListSpaces,
  Timestamp,
  Status,
  Member,
  Leader,
  Group,
  Access,
  Health,
  Top,
  Upgrade,
  Init,
  Takeover,
  Inspect,
  Backup,
  VerifyBackup,
  Resume,
  Export,
  Import,
  Etcd,
  Store,
  Watch,
  Begin,
  Commit,
  Rollback,
  Run,
  Help,
  Quit
};

struct AccessCommand;
struct EtcdCommand;
struct ExportCommand;
struct ImportCommand;
struct ScriptCommand;
struct StoreCommand;

/// What standard input carries: the shell's commands, or data that a command may read.
enum class StandardInput : std::uint8_t { Commands, Data };

struct Command {
  Verb verb = Verb::Help;
  /// Of the sequence or lock; List: the prefix; Inspect: the folder.
  std::string name;
  /// Create.
  machine::SequenceParameters parameters;
  /// Alter; its name stands above.
  machine::SequenceAlter alter;
  /// Reserve; Top: the lines of each list.
  std::int64_t count = 1;
  /// Of all that changes something; none: the program makes one.
  std::optional<std::string> key;
  /// Of all that changes a sequence.
  std::optional<machine::Guard> guard{};
  /// Member, Leader.
  MemberCommand member{};
  /// Lock, ExtendLock, Unlock.
  LockCommand lock{};
  /// Next, Reserve: a missing sequence is made; with `initial` so that this is the value before its first.
  bool creates = false;
  std::optional<std::int64_t> initial{};
  /// Batch, Transact.
  machine::Transaction transaction{};
  /// Store, Watch.
  std::shared_ptr<const StoreCommand> store{};
  /// Run.
  std::shared_ptr<const ScriptCommand> script{};
  /// Access.
  std::shared_ptr<const AccessCommand> access{};
  /// Export.
  std::shared_ptr<const ExportCommand> to_export{};
  /// Import.
  std::shared_ptr<const ImportCommand> to_import{};
  std::shared_ptr<const EtcdCommand> etcd{};
  /// Resume: how many values each suspended sequence skips.
  std::optional<std::int64_t> skip{};
  /// Backup: how many remain in the directory.
  std::optional<std::uint64_t> keep{};
  RemoteCommands remote{};
  /// Backup: how long an archive keeps its moments; none without --follow.
  std::optional<Duration> retention{};
  /// For standard error: how words that may have been meant otherwise were read.
  std::vector<std::string> notes{};
  /// Delete: --yes.
  bool is_confirmed = false;
  /// `create-sequence --expirable`.
  bool is_expirable = false;
};

/// How a command is called, with which arguments, and what it does: for help and completion.
struct Usage {
  Verb verb;
  std::string_view word;
  std::string_view arguments;
  std::string_view meaning;
};
std::span<const Usage> usages();

/// Reads the words of one command; there is at least one. The error says what to write instead.
std::expected<Command, std::string> parse_command(std::span<const std::string> words,
                                                  StandardInput input = StandardInput::Commands);

/// What a command that changes sequences asks for.
machine::Operation operation_of(const Command& command);

}  // namespace pawl::real::cli
