// What the conformance suite cannot express. client_test.py starts a node and sets PAWL_TEST_ENDPOINT.

#include "real/clients/cpp/client.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <deque>
#include <future>
#include <thread>

#include "real/clients/cpp/internal/acquisition.h"

namespace pawl {
namespace {

using namespace std::chrono_literals;

template <class T>
std::string_view code_of(const ClientResult<T>& result) {
  return result ? "ok" : name(result.error().code);
}

std::string test_endpoint() {
  const char* endpoint = std::getenv("PAWL_TEST_ENDPOINT");
  return endpoint == nullptr ? "" : endpoint;
}

class CppClient : public testing::Test {
 protected:
  const std::vector<std::string> endpoints{test_endpoint()};
  const Client client = Client::connect({.endpoints = endpoints, .timeout = 60s}).value();
};

TEST_F(CppClient, RefusesBadOptions) {
  const std::vector<ClientOptions> cases{
      {.endpoints = {}},
      {.endpoints = {"127.0.0.1"}},
      {.endpoints = {"127.0.0.1:70000"}},
      {.endpoints = {"http://" + endpoints[0]}},
      {.endpoints = endpoints, .timeout = 0s},
      {.endpoints = endpoints, .tls = ClientTls{.ca = "missing.crt"}},
      {.endpoints = endpoints, .tls = ClientTls{.ca = "."}},
      {.endpoints = endpoints, .user = "app"},
      {.endpoints = endpoints, .token_file = "missing"},
      {.endpoints = endpoints, .token_file = "/dev/null"},
      {.endpoints = endpoints, .proxy = "127.0.0.1:1"},
  };
  for (const ClientOptions& options : cases) EXPECT_EQ(code_of(Client::connect(options)), "invalid-argument");
}

TEST_F(CppClient, RefusesBadRequests) {
  EXPECT_EQ(code_of(client.next("\xff")), "invalid-argument");
  EXPECT_EQ(code_of(client.set("k", "", {.idempotency_key = "\xff"})), "invalid-argument");
  EXPECT_EQ(code_of(client.set("k", "", {.idempotency_key = ""})), "invalid-argument");
  EXPECT_EQ(code_of(client.run_script({std::string(5U << 20U, ' ')})), "invalid-argument");
  EXPECT_EQ(code_of(client.lock("k", {.lease = 0s})), "invalid-argument");
  EXPECT_EQ(code_of(client.watch({.cursor = "damaged"})), "invalid-argument");
  EXPECT_EQ(code_of(BlockAllocator(client, "k", 0).next()), "invalid-argument");
}

TEST_F(CppClient, KeepsBinaryKeysAndLargeValues) {
  const std::string key("\xff\0k", 3);
  const std::string value(store::kValueBytesMax, '\xfe');
  ASSERT_EQ(code_of(client.set(key, value, {.timeout = std::chrono::milliseconds::max()})), "ok");
  EXPECT_TRUE(client.get(key).value().value().value.view() == value);
}

TEST_F(CppClient, CallCancelledBeforehandDidNotHappen) {
  std::stop_source source;
  source.request_stop();
  const auto result = client.set("cancelled", "", {.stop = source.get_token()});
  ASSERT_FALSE(result);
  EXPECT_TRUE(result.error().cancelled);
  EXPECT_EQ(result.error().certainty, Certainty::DidNotHappen);
  EXPECT_FALSE(client.get("cancelled").value());
}

TEST_F(CppClient, ManagesSequences) {
  client.create_sequence("managed").value();
  client.alter_sequence({.name = "managed", .restart = 7}).value();
  EXPECT_EQ(client.next("managed").value(), 7);
  EXPECT_EQ(client.list_sequences({"managed"}).value().sequences.size(), 1U);
  client.delete_sequence("managed").value();
  EXPECT_EQ(code_of(client.get_sequence("managed")), "not-found");
}

TEST_F(CppClient, FailedStepPreventsTheCommit) {
  for (const bool throws : {false, true}) {
    const auto body = [&](const ClientOperations& tx) -> ClientResult<void> {
      tx.set("text", "a").value();
      EXPECT_EQ(code_of(tx.get_sequence("missing")), "not-found");
      if (const auto sum = tx.increment("text", 1); throws) sum.value();
      return {};
    };
    EXPECT_EQ(code_of(client.transact(body)), "wrong-type");
    EXPECT_FALSE(client.get("text").value());
  }
}

TEST_F(CppClient, WatcherContinuesAfterATimeoutAndFromItsCursor) {
  Watcher watcher = client.watch({.key = "watched"}).value();
  EXPECT_EQ(code_of(watcher.next({.timeout = 5ms})), "timed-out");
  client.set("watched", "a").value();
  EXPECT_EQ(watcher.next().value().at(0).entry->value.view(), "a");
  client.set("watched", "b").value();
  watcher = client.watch({.key = "watched", .cursor = watcher.cursor()}).value();
  EXPECT_EQ(watcher.next().value().at(0).entry->value.view(), "b");
}

TEST_F(CppClient, AssignmentAndReleaseEndALock) {
  ScopedLock lock = client.lock("lock-a", {.lease = 60s}).value();
  lock = client.lock("lock-b", {.lease = 60s}).value();
  EXPECT_EQ(code_of(client.get_lock("lock-a")), "not-found");
  EXPECT_EQ(client.get_lock("lock-b").value().lock.token, lock.token());
  for (int i = 0; i < 2; ++i) EXPECT_EQ(code_of(lock.release()), "ok");
  EXPECT_FALSE(lock.is_held());
  EXPECT_FALSE(lock.lost().stop_requested());
  EXPECT_TRUE(client.list_locks({"lock-"}).value().claims.empty());
}

TEST_F(CppClient, CallbackThatBlocksDelaysNoRenewal) {
  std::deque<ScopedLock> kept;
  for (int i = 0; i < 20; ++i)
    kept.push_back(client.lock("kept-" + std::to_string(i), {.lease = 3s}).value());
  ScopedLock broken = client.lock("broken", {.lease = 3s}).value();
  std::promise<bool> has_lasted;
  const std::stop_callback on_loss(broken.lost(), [&] {
    std::this_thread::sleep_for(3s);
    has_lasted.set_value(std::ranges::all_of(kept, &ScopedLock::is_held));
  });
  client::Transport other(client::Endpoints::create({.endpoints = endpoints}).value(), seconds(60),
                          seconds(2));
  client::release_lock(other, {.name = "broken", .token = broken.token()}, other.policy({})).value();
  EXPECT_TRUE(has_lasted.get_future().get());
  EXPECT_FALSE(broken.is_held());
  for (ScopedLock& lock : kept) EXPECT_EQ(code_of(lock.release()), "ok");
}

TEST_F(CppClient, ForkedChildGetsNoIdsAndLeavesTheLock) {
  client.create_sequence("forked").value();
  std::optional<BlockAllocator> allocator(std::in_place, client, "forked");
  std::optional<ScopedLock> lock = client.lock("forked", {.lease = 60s}).value();
  EXPECT_EQ(allocator->next().value(), 1);
  const pid_t child = ::fork();
  if (child == 0) {
    const auto id = allocator->next();
    allocator.reset();
    lock.reset();
    ::_exit(!id && id.error().message.contains("fork") ? 0 : 1);
  }
  int status = -1;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
  EXPECT_EQ(allocator->next().value(), 2);
  EXPECT_EQ(client.get_lock("forked").value().lock.token, lock->token());
}

TEST_F(CppClient, DelayedSetsGiveTheNodesResponses) {
  client.set("stored", "a").value();
  const auto body = [&](const ClientOperations& tx) -> ClientResult<void> {
    EXPECT_FALSE(tx.set("fresh", "1").value().existed);
    EXPECT_TRUE(tx.set("fresh", "2").value().existed);
    EXPECT_EQ(tx.increment("fresh", 1).value(), 3);
    tx.erase("fresh").value();
    EXPECT_FALSE(tx.set("fresh", "4").value().existed);
    const auto answers =
        tx.batch({machine::SequenceGet{"none"}, store::operation({store::GetKeyRequest{.key = "stored"}})})
            .value();
    EXPECT_TRUE(std::holds_alternative<machine::Missing>(answers.at(0)));
    EXPECT_TRUE(tx.set("stored", "b").value().existed);
    return {};
  };
  EXPECT_EQ(code_of(client.transact(body)), "ok");
  EXPECT_EQ(client.get("fresh").value().value().value.view(), "4");
  EXPECT_EQ(client.get("stored").value().value().value.view(), "b");
}

TEST_F(CppClient, StateHookMayCallTheClientAndThrow) {
  std::optional<Client> hooked;
  std::vector<std::string> messages;
  const auto hook = [&](const ConnectionState&) {
    throw std::runtime_error(std::string(code_of(hooked->get("k"))));
  };
  hooked = Client::connect({.endpoints = endpoints,
                            .timeout = 60s,
                            .attempt_timeout = 60s,
                            .on_connection_state = hook,
                            .log = [&](ClientLogLevel, const std::string& it) { messages.push_back(it); }})
               .value();
  EXPECT_EQ(code_of(hooked->get("k")), "ok");
  EXPECT_EQ(messages, (std::vector<std::string>{"connected endpoint=" + endpoints[0],
                                                "the connection-state hook failed: ok"}));
}

TEST_F(CppClient, ThreadsTakeEachIdOnce) {
  constexpr std::int64_t kIds = 200'000;
  client.create_sequence("ids", {.initial = -1, .max = kIds - 1}).value();
  BlockAllocator allocator(client, "ids", 7001);
  std::vector<std::atomic<int>> counts(kIds);
  std::vector<std::jthread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&] {
      while (const auto id = allocator.next()) ++counts.at(static_cast<std::size_t>(*id));
    });
  }
  threads.clear();
  EXPECT_EQ(std::count(counts.begin(), counts.end(), 1), kIds);
}

}  // namespace
}  // namespace pawl
