#pragma once
// How a cluster begins: its members' folders agree, once, on who they are. Only then does anybody vote.
//
//   New -> Promised -> Accepted -> Born -> Open        a folder that takes part
//                          '--------> Guest            a folder that was made after the cluster was
//
// The founder, the lowest id of the list, gathers promises of all others, proposes the first configuration,
// and is born when all have accepted it. Open is who knows that every member knows. Silence founds nothing: a
// member that is never heard is waited for. So a wiped folder cannot take the place of the one that it
// replaces, and a number that was acknowledged cannot be handed out again by those who never heard of it.
//
// A Birth is a value: hear() what others say, then write down what next() returns before adopt(), then speak.
// Words may be lost, late or repeated.

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/ids.h"

namespace pawl::birth {

/// One data folder: whose it is, and a random number that was drawn when it was made. A node whose folder was
/// wiped comes back as another incarnation.
struct Incarnation {
  NodeId node;
  std::uint64_t number = 0;
  auto operator<=>(const Incarnation&) const = default;
};

enum class Stage : std::uint8_t { New, Promised, Accepted, Born, Open, Guest };

/// Whether an operator has asked for the cluster (core/identity/founding.cc).
enum class Order : std::uint8_t { None, Given, Forced };

/// What a folder must never forget of its cluster's birth.
struct Record {
  /// Counts the records that this folder has had: of two words of one folder the later one holds.
  std::uint64_t version = 0;
  Stage stage = Stage::New;
  /// Promised and Accepted: the one founder whose proposals are taken.
  Incarnation founder;
  /// Accepted: of the proposal; each is higher than the founder's last.
  std::uint64_t ballot = 0;
  /// Accepted: as proposed. Born, Open: the first members, ascending. Guest: those of the cluster that this
  /// folder came too late for.
  std::vector<Incarnation> members;
  bool operator==(const Record&) const = default;
};

/// What a member says of itself to another.
struct Word {
  Incarnation from;
  /// The receiver's number as the sender knows it; 0: it does not know it yet, and the word is but a
  /// greeting.
  std::uint64_t to = 0;
  /// The members that the sender was told to look for, ascending.
  std::vector<NodeId> list;
  Record record;
  bool operator==(const Word&) const = default;
};

class Birth {
 public:
  /// `list` names all members, ascending, `self` among them. `record` is what the folder holds.
  Birth(Incarnation self, std::vector<NodeId> list, Record record);

  /// Another member speaks. Words of strangers and for another incarnation are ignored.
  void hear(const Word& word);

  /// The next record, if there is one: it must be durable before adopt() is called. Ask again until none
  /// comes.
  std::optional<Record> next() const;
  void adopt(Record record);

  /// What to say to `node` now.
  Word word_to(NodeId node) const;

  const Record& record() const { return record_; }
  /// The last word of `node` that was meant for this folder; null if there is none.
  const Word* heard_from(NodeId node) const;
  bool is_open() const { return record_.stage == Stage::Open; }

  /// Why a member is waited for.
  enum class Reason : std::uint8_t { Silent, OtherList, NotReady };
  struct Awaited {
    NodeId node;
    Reason reason;
  };
  /// Whom this folder's birth waits for; empty once it is open.
  std::vector<Awaited> awaited() const;

 private:
  struct Heard {
    /// The sender of the last word; its `from.number` is 0 before there is one.
    Incarnation from;
    /// The last word that was meant for this incarnation.
    std::optional<Word> word;
  };

  const Heard* of(NodeId node) const;
  bool is_founder() const { return list_.front() == self_.node; }
  std::optional<Record> decide() const;
  std::optional<Record> told_by(const Word& word) const;
  std::optional<Record> as_founder() const;
  std::optional<Record> as_follower() const;
  std::optional<Record> when_born() const;

  Incarnation self_;
  std::vector<NodeId> list_;
  Record record_;
  /// One for each place of `list_`.
  std::vector<Heard> heard_;
};

}  // namespace pawl::birth
