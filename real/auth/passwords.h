#pragma once
// Runs Argon2 on a thread of its own, caches its verdicts and limits guessing. Thread-safe.

#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "core/base/time.h"

namespace pawl::real::auth {

class Passwords {
 public:
  enum class Verdict : std::uint8_t { Correct, Wrong, Throttled };
  using Verified = std::function<void(Verdict)>;

  ~Passwords() { stop(); }

  /// Returns the verdict, or else passes it to `later` on the thread. `user` and `hash` are empty for an
  /// unknown user.
  std::optional<Verdict> verify(const std::string& user, const std::string& hash, const std::string& password,
                                Verified later);
  /// `done` gets nothing if the node is too busy.
  void hash(std::string password, const std::function<void(std::optional<std::string>)>& done);
  /// Answers what is queued without hashing, and joins the thread.
  void stop();

 private:
  /// Passwords appear as digests that are salted with the stored hash.
  struct Account {
    std::string correct;
    /// A client that repeats an outdated password does not use up the guesses.
    std::set<std::string> wrong;
    std::map<std::string, std::vector<Verified>> pending;
    /// When the account has all its guesses again.
    Instant recovered_at;
  };
  using Task = std::function<void(bool is_stopping)>;

  /// Requires the mutex. False if the queue is full.
  bool enqueue(Task task);
  void work();
  void conclude(Account& account, const std::string& digest, std::optional<bool> matches);

  std::mutex mutex_;
  std::condition_variable has_work_;
  std::map<std::string, Account> accounts_;
  std::deque<Task> tasks_;
  bool is_stopping_ = false;
  /// Started by the first task.
  std::thread thread_;
};

}  // namespace pawl::real::auth
