#include "real/auth/passwords.h"

#include <algorithm>
#include <utility>

#include "real/auth/secrets.h"
#include "real/base/clock.h"

namespace pawl::real::auth {
namespace {

constexpr Duration kGuessInterval = milliseconds(500);
constexpr std::int64_t kGuessBurst = 10;
constexpr std::size_t kWrongPasswordsMax = 64;
constexpr std::size_t kPasswordTasksMax = 128;

}  // namespace

std::optional<Passwords::Verdict> Passwords::verify(const std::string& user, const std::string& hash,
                                                    const std::string& password, Verified later) {
  if (password.size() > kPasswordBytesMax) return Verdict::Wrong;
  const std::string digest = sha256_hex(hash + password);
  const Instant now = read_monotonic();
  const std::lock_guard lock(mutex_);
  Account& account = accounts_[user];
  // This comes before the cache, which would otherwise confirm a correct guess at any rate.
  if (account.recovered_at > now + kGuessInterval * (kGuessBurst - 1)) return Verdict::Throttled;
  if (digest == account.correct) return Verdict::Correct;
  if (account.wrong.contains(digest)) return Verdict::Wrong;
  if (!account.pending.contains(digest)) {
    account.recovered_at = std::max(account.recovered_at, now) + kGuessInterval;
    const auto task = [this, &account, digest, hash, password](bool is_stopping) {
      conclude(account, digest, is_stopping ? std::nullopt : verify_password(hash, password));
    };
    if (!enqueue(task)) return Verdict::Throttled;
  }
  account.pending[digest].push_back(std::move(later));
  return std::nullopt;
}

void Passwords::conclude(Account& account, const std::string& digest, std::optional<bool> matches) {
  Verdict verdict = Verdict::Throttled;
  if (matches) verdict = *matches ? Verdict::Correct : Verdict::Wrong;
  std::unique_lock lock(mutex_);
  if (account.wrong.size() == kWrongPasswordsMax) account.wrong.clear();
  if (verdict == Verdict::Correct) account.correct = digest;
  if (verdict == Verdict::Wrong) account.wrong.insert(digest);
  const auto waiting = account.pending.extract(digest);
  lock.unlock();
  for (const Verified& done : waiting.mapped()) done(verdict);
}

void Passwords::hash(std::string password, const std::function<void(std::optional<std::string>)>& done) {
  std::unique_lock lock(mutex_);
  if (enqueue([password = std::move(password), done](bool is_stopping) {
        done(is_stopping ? std::nullopt : hash_password(password));
      }))
    return;
  lock.unlock();
  done(std::nullopt);
}

bool Passwords::enqueue(Task task) {
  if (is_stopping_ || tasks_.size() == kPasswordTasksMax) return false;
  if (!thread_.joinable()) thread_ = std::thread([this] { work(); });
  tasks_.push_back(std::move(task));
  has_work_.notify_one();
  return true;
}

void Passwords::work() {
  while (true) {
    std::unique_lock lock(mutex_);
    has_work_.wait(lock, [this] { return is_stopping_ || !tasks_.empty(); });
    if (tasks_.empty()) return;
    const Task task = std::move(tasks_.front());
    tasks_.pop_front();
    const bool is_stopping = is_stopping_;
    lock.unlock();
    task(is_stopping);
  }
}

void Passwords::stop() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  has_work_.notify_one();
  if (thread_.joinable()) thread_.join();
}

}  // namespace pawl::real::auth
