// A Raft node for the lin-kv workload, with bugs that can be switched on. Usage: raft-node [BUG | --list]
// It follows figure 2 of the Raft paper and shares no code with pawl. One thread and few system calls keep
// its simulated runs cheap. Like most implementations it asserts that it never removes a committed entry, and
// it reports its role and term as hints.

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace {

using Json = nlohmann::json;
using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr std::array<std::string_view, 12> kBugs{
    "unsaved-vote",            // The vote is not written to disk.
    "old-term-votes",          // A candidate counts votes of an earlier term.
    "commit-old-term",         // A leader commits an entry of an earlier term by counting replicas.
    "duplicate-votes",         // A candidate counts replies instead of voters.
    "no-log-check",            // A voter does not compare logs.
    "longest-log-wins",        // A voter compares only the lengths of the logs.
    "unsynced-log",            // Entries are acknowledged before they are synced.
    "no-previous-term-check",  // A follower checks only the index of the previous entry.
    "always-truncate",         // A follower removes its later entries although none conflicts.
    "commit-past-match",       // A follower commits entries that the leader's message did not cover.
    "old-term-acks",           // A leader counts acknowledgements of an earlier term.
    "local-reads",             // A leader answers reads without a quorum.
};
std::string_view g_bug;

bool has_bug(std::string_view name) {
  if (std::ranges::count(kBugs, name) == 0) std::abort();
  return g_bug == name;
}

void write_all(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = write(descriptor, text.data(), text.size());
    if (written < 0) std::exit(1);
    text.remove_prefix(static_cast<std::size_t>(written));
  }
}

void hint(const Json& fields) { write_all(STDERR_FILENO, "pawl: " + fields.dump() + '\n'); }

struct Entry {
  std::uint64_t term = 0;
  /// The client's request as JSON, with its name in `client`.
  std::string request;
};

/// The persistent state, in a file of checksummed lines that only grows.
class Storage {
 public:
  Storage() {
    std::ifstream in("journal");
    off_t valid_bytes = 0;
    for (std::string line; std::getline(in, line) && !in.eof(); valid_bytes += std::ssize(line) + 1) {
      const std::string text = line.substr(line.find(' ') + 1);
      if (line != with_checksum(text)) break;
      const Json record = Json::parse(text);
      if (record.size() == 2) {
        term_ = record[0];
        vote_ = record[1];
      } else {
        log_.resize(record[0]);
        log_.push_back({record[1], record[2]});
      }
    }
    // What was just read may be only in the page cache, and so may the file's name.
    file_ = open("journal", O_WRONLY | O_CREAT | O_APPEND, 0600);
    if (ftruncate(file_, valid_bytes) != 0 || fsync(file_) != 0 || fsync(open(".", O_RDONLY)) != 0)
      std::exit(1);
  }

  std::uint64_t term() const { return term_; }
  const std::string& vote() const { return vote_; }
  std::uint64_t last_index() const { return log_.size() - 1; }
  const Entry& at(std::uint64_t index) const { return log_.at(index); }

  void set_term_and_vote(std::uint64_t term, const std::string& vote) {
    term_ = term;
    vote_ = vote;
    add_record(Json::array({term, has_bug("unsaved-vote") ? "" : vote}));
    needs_sync_ = true;
  }
  /// Replaces the entries from `index` on.
  void put(std::uint64_t index, const Entry& entry) {
    log_.resize(index);
    log_.push_back(entry);
    add_record(Json::array({index, entry.term, entry.request}));
    needs_sync_ = needs_sync_ || !has_bug("unsynced-log");
  }
  void truncate_after(std::uint64_t index) { log_.resize(index + 1); }
  void sync() {
    write_all(file_, std::exchange(unwritten_, {}));
    if (std::exchange(needs_sync_, false) && fdatasync(file_) != 0) std::exit(1);
  }

 private:
  static std::string with_checksum(const std::string& text) {
    return std::to_string(std::hash<std::string>{}(text)) + ' ' + text;
  }
  void add_record(const Json& record) { unwritten_ += with_checksum(record.dump()) + '\n'; }

  std::uint64_t term_ = 0;
  std::string vote_;
  std::vector<Entry> log_{1};
  int file_ = -1;
  std::string unwritten_;
  bool needs_sync_ = false;
};

Json error_body(int code) { return {{"type", "error"}, {"code", code}}; }

/// The state machine.
class Registers {
 public:
  /// Null for a request that is repeated or was overtaken.
  Json apply(const Json& request) {
    std::int64_t& last = last_request_[request.at("client")];
    if (request.at("msg_id") <= last) return nullptr;
    last = request.at("msg_id");
    if (request.at("type") == "read") return read(request);
    const std::int64_t key = request.at("key");
    const bool is_write = request.at("type") == "write";
    if (!is_write && !values_.contains(key)) return error_body(20);
    if (!is_write && request.at("from") != values_[key]) return error_body(22);
    values_[key] = request.at(is_write ? "value" : "to");
    return {{"type", is_write ? "write_ok" : "cas_ok"}};
  }
  Json read(const Json& request) const {
    const auto found = values_.find(request.at("key"));
    return found == values_.end() ? error_body(20) : Json{{"type", "read_ok"}, {"value", found->second}};
  }

 private:
  std::map<std::int64_t, std::int64_t> values_;
  std::map<std::string, std::int64_t> last_request_;
};

class Node {
 public:
  Clock::time_point deadline() const { return deadline_; }

  void receive(const std::string& from, Json body) {
    const std::string type = body.at("type");
    if (type == "init") return initialise(from, body);
    if (type == "forward") return serve(body.at("request"), false);
    if (from.starts_with('c')) {
      body["client"] = from;
      return serve(body, true);
    }
    if (body.at("term") > storage_.term()) {
      storage_.set_term_and_vote(body.at("term"), "");
      leader_.clear();
      become(Role::Follower);
    }
    const bool is_current = body.at("term") == storage_.term();
    if (type == "request_vote") vote(from, body, is_current);
    if (type == "vote" && (is_current || has_bug("old-term-votes"))) count_vote(from, body.at("granted"));
    if (type == "append") append(from, body, is_current);
    if (type == "append_result" && (is_current || has_bug("old-term-acks"))) count_append(from, body);
  }

  void on_timeout() {
    if (role_ == Role::Leader) return replicate_to_all();
    storage_.set_term_and_vote(storage_.term() + 1, name_);
    leader_.clear();
    become(Role::Candidate);
    reset_election_timer();
    voters_.clear();
    const std::uint64_t last = storage_.last_index();
    for (const auto& [peer, progress] : peers_)
      send_to_peer(peer,
                   {{"type", "request_vote"}, {"last_index", last}, {"last_term", storage_.at(last).term}});
    count_vote(name_, true);
  }

  /// Nothing leaves the node before its state is durable.
  void flush() {
    storage_.sync();
    write_all(STDOUT_FILENO, std::exchange(output_, {}));
  }

 private:
  enum class Role : std::uint8_t { Follower, Candidate, Leader };
  struct Progress {
    std::uint64_t next = 1;
    std::uint64_t match = 0;
  };
  static constexpr milliseconds kHeartbeat{100};
  static constexpr milliseconds kElectionTimeout{300};
  static constexpr std::uint64_t kBatchMax = 16;

  void send(const std::string& to, const Json& body) {
    output_ += R"({"src":")" + name_ + R"(","dest":")" + to + R"(","body":)" + body.dump() + "}\n";
  }
  void send_to_peer(const std::string& to, Json body) {
    body["term"] = storage_.term();
    send(to, body);
  }
  void reply(const Json& request, Json body) {
    body["in_reply_to"] = request.at("msg_id");
    send(request.at("client"), body);
  }
  bool is_majority(std::size_t count) const { return count * 2 > peers_.size() + 1; }
  void reset_election_timer() {
    deadline_ = Clock::now() + kElectionTimeout + milliseconds(random_() % kElectionTimeout.count());
  }
  void become(Role role) {
    const bool was_leader = std::exchange(role_, role) == Role::Leader;
    if (was_leader) reset_election_timer();
    if (was_leader || role == Role::Leader)
      hint({{"leader", role == Role::Leader}, {"term", storage_.term()}});
  }

  void initialise(const std::string& client, const Json& body) {
    name_ = body.at("node_id");
    for (const Json& node : body.at("node_ids"))
      if (node != name_) peers_[node] = {};
    std::uint32_t seed = 0;
    if (getentropy(&seed, sizeof seed) != 0) std::exit(1);
    random_.seed(seed);
    reset_election_timer();
    send(client, {{"type", "init_ok"}, {"in_reply_to", body.at("msg_id")}});
  }

  void serve(const Json& request, bool is_from_client) {
    // The network may repeat a forwarded request, so its refusal would prove nothing.
    if (role_ != Role::Leader && !is_from_client) return;
    if (leader_.empty()) return reply(request, error_body(11));
    if (role_ != Role::Leader) return send(leader_, {{"type", "forward"}, {"request", request}});
    if (has_bug("local-reads") && request.at("type") == "read" &&
        storage_.at(commit_).term == storage_.term())
      return reply(request, registers_.read(request));
    storage_.put(storage_.last_index() + 1, {storage_.term(), request.dump()});
    waiting_.insert(storage_.last_index());
    replicate_to_all();
    advance_commit();
  }

  void vote(const std::string& candidate, const Json& body, bool is_current) {
    const std::pair<std::uint64_t, std::uint64_t> theirs{body.at("last_term"), body.at("last_index")};
    const std::pair ours{storage_.at(storage_.last_index()).term, storage_.last_index()};
    const bool is_up_to_date = has_bug("no-log-check") ||
                               (has_bug("longest-log-wins") ? theirs.second >= ours.second : theirs >= ours);
    const bool grants =
        is_current && is_up_to_date && (storage_.vote().empty() || storage_.vote() == candidate);
    if (grants) {
      storage_.set_term_and_vote(storage_.term(), candidate);
      reset_election_timer();
    }
    send_to_peer(candidate, {{"type", "vote"}, {"granted", grants}});
  }

  void count_vote(const std::string& voter, bool is_granted) {
    if (role_ != Role::Candidate || !is_granted) return;
    if (has_bug("duplicate-votes") || !voters_.contains(voter)) voters_.insert(voter);
    if (!is_majority(voters_.size())) return;
    become(Role::Leader);
    leader_ = name_;
    for (auto& [peer, progress] : peers_) progress = {.next = storage_.last_index() + 1};
    replicate_to_all();
  }

  void replicate_to_all() {
    for (auto& [peer, progress] : peers_) replicate(peer, progress);
    deadline_ = Clock::now() + kHeartbeat;
  }

  void replicate(const std::string& peer, Progress& progress) {
    const std::uint64_t previous = std::min(progress.next - 1, storage_.last_index());
    const std::uint64_t last = std::min(storage_.last_index(), previous + kBatchMax);
    Json entries = Json::array();
    for (std::uint64_t index = previous + 1; index <= last; ++index)
      entries.push_back(Json::array({storage_.at(index).term, storage_.at(index).request}));
    progress.next = last + 1;
    send_to_peer(peer, {{"type", "append"},
                        {"previous", previous},
                        {"previous_term", storage_.at(previous).term},
                        {"entries", std::move(entries)},
                        {"commit", commit_}});
  }

  void append(const std::string& leader, const Json& body, bool is_current) {
    const auto answer = [&](bool is_accepted, std::uint64_t index) {
      send_to_peer(leader, {{"type", "append_result"}, {"accepted", is_accepted}, {"index", index}});
    };
    if (!is_current) return answer(false, storage_.last_index());
    become(Role::Follower);
    leader_ = leader;
    reset_election_timer();
    std::uint64_t index = body.at("previous");
    if (index > storage_.last_index()) return answer(false, storage_.last_index());
    if (body.at("previous_term") != storage_.at(index).term && !has_bug("no-previous-term-check")) {
      // Skips the whole term that conflicts.
      const std::uint64_t conflict = storage_.at(index).term;
      while (index > 0 && storage_.at(index).term == conflict) --index;
      return answer(false, index);
    }
    for (const Json& entry : body.at("entries")) {
      if (++index <= storage_.last_index() && entry[0] == storage_.at(index).term) continue;
      require_uncommitted(index);
      storage_.put(index, {entry[0], entry[1]});
    }
    if (has_bug("always-truncate") && index >= commit_) storage_.truncate_after(index);
    const std::uint64_t known = has_bug("commit-past-match") ? storage_.last_index() : index;
    commit_up_to(std::min(body.at("commit").get<std::uint64_t>(), known));
    answer(true, index);
  }

  void require_uncommitted(std::uint64_t index) const {
    if (index <= commit_) hint({{"violation", "committed entry " + std::to_string(index) + " is replaced"}});
  }

  void count_append(const std::string& peer, const Json& body) {
    if (role_ != Role::Leader) return;
    Progress& progress = peers_.at(peer);
    const std::uint64_t index = body.at("index");
    if (body.at("accepted")) {
      if (index <= progress.match) return;
      progress.match = index;
      advance_commit();
    } else if (index + 1 < progress.next) {
      progress.next = index + 1;
    } else {
      return;
    }
    if (progress.next <= storage_.last_index()) replicate(peer, progress);
  }

  void advance_commit() {
    for (std::uint64_t index = storage_.last_index(); index > commit_; --index) {
      // Raft paper 5.4.2: only entries of the current term are committed by counting replicas.
      if (storage_.at(index).term != storage_.term() && !has_bug("commit-old-term")) return;
      const auto has_entry = [&](const auto& peer) { return peer.second.match >= index; };
      if (is_majority(1 + static_cast<std::size_t>(std::ranges::count_if(peers_, has_entry))))
        return commit_up_to(index);
    }
  }

  void commit_up_to(std::uint64_t index) {
    while (commit_ < index) {
      const Json request = Json::parse(storage_.at(++commit_).request);
      const Json result = registers_.apply(request);
      if (waiting_.erase(commit_) != 0 && !result.is_null()) reply(request, result);
    }
  }

  Storage storage_;
  Registers registers_;
  std::string name_;
  std::map<std::string, Progress> peers_;
  Role role_ = Role::Follower;
  /// Empty if this term's leader is not known.
  std::string leader_;
  std::multiset<std::string> voters_;
  std::uint64_t commit_ = 0;
  /// The indexes at which this node has added requests as a leader.
  std::set<std::uint64_t> waiting_;
  std::minstd_rand random_;
  Clock::time_point deadline_ = Clock::now() + std::chrono::hours(1);
  std::string output_;
};

}  // namespace

int main(int argc, char** argv) {
  g_bug = argc > 1 ? argv[1] : "";
  if (!g_bug.empty() && std::ranges::count(kBugs, g_bug) == 0) {
    for (const std::string_view bug : kBugs) write_all(STDOUT_FILENO, std::string(bug) + '\n');
    return g_bug == "--list" ? 0 : 64;
  }
  Node node;
  std::string input;
  std::vector<char> buffer(1 << 16);
  while (true) {
    pollfd standard_input{STDIN_FILENO, POLLIN, 0};
    const auto timeout = std::chrono::ceil<milliseconds>(node.deadline() - Clock::now()).count();
    if (timeout <= 0 || poll(&standard_input, 1, static_cast<int>(timeout)) == 0) {
      node.on_timeout();
    } else {
      const ssize_t size = read(STDIN_FILENO, buffer.data(), buffer.size());
      if (size <= 0) return 0;
      input.append(buffer.data(), static_cast<std::size_t>(size));
    }
    for (std::size_t end = 0; (end = input.find('\n')) != std::string::npos; input.erase(0, end + 1)) {
      Json message = Json::parse(std::string_view(input).substr(0, end));
      node.receive(message.at("src"), std::move(message.at("body")));
    }
    node.flush();
  }
}
