#pragma once
// What the workloads need from a key/value store. Callbacks run inside turn(); an error ends the program.

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace pawl::bench {

struct Account {
  std::string key;
  std::int64_t balance = 0;
  std::int64_t revision = 0;
};
using AccountPair = std::array<Account, 2>;

[[noreturn]] void abort_load(const std::string& reason);

class StoreClient {
 public:
  virtual ~StoreClient() = default;

  virtual void put(const std::string& key, const std::string& value, std::function<void()> done) = 0;
  /// A linearizable read.
  virtual void get(const std::string& key, std::function<void(const std::string&)> done) = 0;
  /// Reads both accounts in one transaction.
  virtual void read_pair(AccountPair pair, std::function<void(AccountPair)> done) = 0;
  /// Writes both balances if both revisions are unchanged, and reports whether they were.
  virtual void write_pair(const AccountPair& pair, std::function<void(bool)> done) = 0;
  /// Moves 1 from the first account to the second in one request, if the first can pay.
  virtual void move_one(const AccountPair& pair, std::function<void(bool)> done) = 0;
  /// Opens a stream, and reports the number of events in each response. The first response confirms it.
  virtual void watch(const std::string& key, std::function<void(int)> on_reply) = 0;
  virtual void put_sequential(const std::string& /*prefix*/, const std::string& /*value*/,
                              std::function<void()> /*done*/) {
    abort_load("this system has no sequential keys");
  }
  /// Appends one batch to partition 0.
  virtual void append(const std::string& /*stream*/, const std::vector<std::string>& /*values*/,
                      std::function<void()> /*done*/) {
    abort_load("this system has no streams");
  }
  /// Waits up to a second for responses.
  virtual void turn() = 0;
  /// Unary calls that were refused and repeated.
  virtual std::uint64_t retries() const = 0;
};

std::unique_ptr<StoreClient> make_etcd_client(const std::vector<std::string>& endpoints);
/// `ephemeral` applies to put() and get().
std::unique_ptr<StoreClient> make_pawl_client(const std::vector<std::string>& endpoints, bool uses_exchange,
                                              bool ephemeral);

}  // namespace pawl::bench
