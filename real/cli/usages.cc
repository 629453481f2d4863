#include "real/cli/usages.h"

#include <algorithm>
#include <array>
#include <vector>

#include "real/cli/store_command.h"

namespace pawl::real::cli {
namespace {

constexpr std::array<Usage, 44> kUsages{{
    {Verb::ListSpaces, "list-spaces", "[PREFIX]",
     "list the named spaces in which you have any right, or those that start with PREFIX"},
    {Verb::Create, "create-sequence",
     "NAME [INITIAL [INCREMENT [MAX]]] [--min N] [--max N] [--cycle] [--clock] [--expirable] "
     "[--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "create a sequence whose first value is INITIAL (0) + INCREMENT (1); --clock, without other parameters, "
     "creates a timestamp sequence. It refuses a time to live, unless --expirable is given"},
    {Verb::Next, "next-sequence",
     "NAME [IDEMPOTENCY-KEY] [--create [--initial N]] [--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "allocate the next value; --create atomically creates a missing sequence, with first value N (0) + 1; "
     "--guard requires that LOCK is held under TOKEN"},
    {Verb::Reserve, "reserve-sequence",
     "NAME COUNT [IDEMPOTENCY-KEY] [--create [--initial N]] [--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "allocate a range of COUNT values"},
    {Verb::Batch, "batch-sequences",
     "NAME COUNT [NAME COUNT ...] [--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "allocate values from several sequences atomically"},
    {Verb::Transact, "transact",
     "[if CONDITION [and ...] then] STEP [and ...] [else [STEP [and ...]]] [--guard LOCK:TOKEN] "
     "[--idempotency-key TEXT]",
     "run the steps of one branch atomically; without else, a failed condition is an error. CONDITION is "
     "'SEQUENCE value|revision|incarnation RELATION N', 'key KEY exists|missing', 'key KEY unchanged-since "
     "TIME' or "
     "'key KEY value|number|revision|create-revision|version|session RELATION X'. RELATION is = "
     "!= < <= > >=, or eq ne lt le gt ge; STEP is a key command such as set or get, or create-, next-, "
     "reserve-, get-, delete- or alter-sequence, "
     "or timestamp, followed by a NAME"},
    {Verb::Begin, "begin", "",
     "in the shell: start a transaction; key and sequence commands then read a snapshot and buffer their "
     "writes"},
    {Verb::Commit, "commit", "[--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "apply the transaction's writes, unless something that it read has changed"},
    {Verb::Rollback, "rollback", "", "discard the transaction"},
    {Verb::Run, "run",
     "FILE [--script-key KEY]... [ARG]... [--space SPACE] [--ephemeral] [--guard LOCK:TOKEN] "
     "[--idempotency-key TEXT]",
     "run a Lua script as one transaction; each --script-key adds to its KEYS, and each ARG to its ARGV"},
    {Verb::Timestamp, "timestamp", "[NAME [IDEMPOTENCY-KEY]] [--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "allocate a strictly increasing timestamp, in microseconds since 1970; NAME defaults to 'timestamps'"},
    {Verb::Get, "get-sequence", "NAME", "show a sequence"},
    {Verb::Delete, "delete-sequence",
     "NAME [IDEMPOTENCY-KEY] [--yes] [--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "delete a sequence; on a terminal, asks first if it has issued numbers, unless --yes is given"},
    {Verb::Alter, "alter-sequence",
     "NAME [--restart N] [--increment N] [--min N] [--max N] [--cycle] [--no-cycle] [--rewind] "
     "[--guard LOCK:TOKEN] [--idempotency-key TEXT]",
     "change a sequence's parameters; --restart N makes N the next value. A change after which values could "
     "repeat needs --rewind"},
    {Verb::List, "list-sequences", "[PREFIX]", "list all sequences, or those that start with PREFIX"},
    {Verb::Lock, "lock",
     "NAME [LEASE] [--wait DURATION] [--slots N] [--shared] [--owner OWNER] [--guard LOCK:TOKEN] "
     "[--idempotency-key TEXT] "
     "[--in-memory] [-- COMMAND...]",
     "acquire a lock (default lease 30s); --wait queues for it; --slots allows N holders; --shared "
     "shares it with other --shared holders; --guard attaches it to a session lock, and without LEASE it "
     "lasts as long as that lock; with COMMAND, hold the lock while COMMAND runs, then release it; "
     "--in-memory takes a lock that only the leader's memory holds (lease at most 10s), and that a leader "
     "change ends"},
    {Verb::Lock, kElect, "NAME [LEASE] [--owner OWNER] [--in-memory] -- COMMAND...",
     "wait without a timeout to win the election NAME, then run COMMAND; watch-lock shows the winner"},
    {Verb::ExtendLock, "extend-lock",
     "NAME LEASE [--token N] [--owner OWNER] [--in-memory] [--idempotency-key TEXT]",
     "renew a lock's lease, starting now; --owner changes the owner name"},
    {Verb::Unlock, "unlock", "NAME [--token N] [--in-memory] [--idempotency-key TEXT]", "release a lock"},
    {Verb::GetLock, "get-lock", "NAME [--in-memory]",
     "show the first holder of a lock; list-locks shows all holders"},
    {Verb::WatchLock, "watch-lock", "NAME [--times N] [--in-memory]",
     "show the holder of a lock, then every change of holder or owner name"},
    {Verb::ListLocks, "list-locks", "[PREFIX] [--in-memory]",
     "list lock holders and waiters; `unlock NAME --token N` removes one"},
    {Verb::Status, "status", "", "show the status of each node"},
    {Verb::Access, "user",
     "list | add|passwd|delete NAME | grant|revoke NAME ROLE | add-token|delete-token NAME LABEL",
     "manage users; add and passwd prompt, or take --new-password-file FILE or --no-password"},
    {Verb::Access, "role", "list | add|delete NAME | grant|revoke NAME RIGHTS PREFIX [--space SPACE]",
     "manage roles; RIGHTS is a list from read,write,allocate,lock,admin,backup"},
    {Verb::Access, "auth", "status|enable|disable", "show or switch access control"},
    {Verb::Init, "init", "[--force]",
     "create a cluster, once, from nodes with empty data directories; with TLS, it needs the client "
     "certificate of the nodes' --init-user, who becomes its administrator. --force goes on although a node "
     "has heard "
     "another cluster, lets a node that has yielded serve again, and confirms that copies of data "
     "directories "
     "lack no write"},
    {Verb::Takeover, "takeover", "[HOST:PORT...] [--force] [--forget]",
     "on a restored cluster: declare the old cluster replaced, so that its nodes stop serving whenever they "
     "return. The backup has their peer addresses; give any others. --force goes on although the old cluster "
     "serves, and --forget says that its nodes are gone for good"},
    {Verb::Health, "health", "[ID ...] [--zone NAME]",
     "show whether every group serves and which nodes can be stopped; exits with 0 if the cluster is healthy "
     "or, with IDs or a zone, if those nodes can be stopped together"},
    {Verb::Top, "top", "[COUNT]",
     "show the COUNT (10) busiest names, users and clients of the last ten seconds, and the latest slow "
     "requests"},
    {Verb::Member, "member",
     "list | add ID | remove ID | promote ID | replace ID NEW-ID | set-address ID HOST:PORT",
     "list or change the cluster's members; start a new node with --join before adding it"},
    {Verb::Leader, "leader", "transfer [--to ID] | priority ID N",
     "transfer leadership, or set a node's priority (default 1); an available voter with the highest "
     "priority becomes leader"},
    {Verb::Group, "group", "list | move GROUP FROM-ID TO-ID | replicas N",
     "list Raft groups with their slots, nodes and leaders, move a replica, or set the replica count"},
    {Verb::Upgrade, "upgrade", "status | finalize",
     "show each node's feature level, or raise the cluster's level, which rules out a rollback"},
    {Verb::Inspect, "inspect", "DATA-DIR", "verify the data directory of a stopped node (read-only)"},
    {Verb::Backup, "backup", "FILE [--follow] [--keep N] [--upload COMMAND] [--prune COMMAND]",
     "save a consistent backup of the running cluster, for pawld restore. With --follow, FILE is a "
     "directory, in "
     "which the command archives every write until it is stopped; --keep is then a time [48h]. With --keep "
     "alone, "
     "FILE is a directory in which the newest N backups remain. The shell command of --upload copies "
     "$PAWL_BACKUP_FILE elsewhere, and that of --prune deletes the copy of $PAWL_BACKUP_NAME when it has "
     "expired"},
    {Verb::VerifyBackup, "verify-backup", "FILE", "check that a backup file is complete and undamaged"},
    {Verb::Resume, "resume",
     "sequence NAME NEXT | sequences --skip COUNT | [new-sequences] [new-spaces] [locks] [sequential-keys] "
     "[streams]",
     "after a restore: set a sequence's next value, or end suspensions and list those that remain"},
    {Verb::Export, "export", "PREFIX [--space SPACE] [--as-of TIME] [--from BACKUP]",
     "write the keys and sequences that start with PREFIX to standard output, as JSON lines; --from reads a "
     "backup file or an archive instead of the cluster"},
    {Verb::Import, "import", "FILE [--dry-run] [--overwrite] [--skip COUNT]",
     "write the keys of an export, or of - for standard input; --overwrite replaces existing keys; --skip "
     "also "
     "imports sequences, which continue COUNT values after their exported ones"},
    {Verb::Etcd, "etcd",
     "import SOURCE [--follow] [--dry-run] [--source-ca FILE] [--source-cert FILE] [--source-key FILE] "
     "[--source-user NAME] [--source-password-file FILE] | import --abandon",
     "copy the keys, revisions and leases of the etcd at the addresses SOURCE into the space etcd, or resume "
     "doing so; "
     "--follow applies etcd's changes until Enter or SIGUSR1; --dry-run only checks that the data fits; "
     "--abandon deletes an unfinished import"},
    {Verb::Help, "help", "[COMMAND]", "list the commands, or show the options of one"},
    {Verb::Quit, "quit", "", "exit the shell (also: exit, Ctrl-D)"},
    {Verb::Quit, "exit", "", ""},
}};

}  // namespace

const Usage* usage_of(std::string_view word) {
  const auto at = std::ranges::find(kUsages, word, &Usage::word);
  return at == kUsages.end() ? nullptr : &*at;
}

std::span<const Usage> usages() {
  static const std::vector<Usage> all = [] {
    std::vector<Usage> list;
    for (const StoreSyntax& it : store_commands())
      list.push_back({it.step == nullptr ? Verb::Watch : Verb::Store, it.word, it.arguments, it.summary});
    list.insert(list.end(), kUsages.begin(), kUsages.end());
    return list;
  }();
  return all;
}

}  // namespace pawl::real::cli
