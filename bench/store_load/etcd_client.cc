#include "bench/store_load/channels.h"
#include "bench/store_load/client.h"
#include "bench/store_load/etcd_subset.pb.h"

namespace pawl::bench {
namespace {

const etcd::Entry& only_entry(const etcd::RangeReply& reply) {
  if (reply.entries_size() != 1) abort_load("a key is missing");
  return reply.entries(0);
}

class EtcdClient final : public StoreClient {
 public:
  explicit EtcdClient(const std::vector<std::string>& endpoints) : channels_(endpoints) {}

  void put(const std::string& key, const std::string& value, std::function<void()> done) override {
    etcd::Put request;
    request.set_key(key);
    request.set_value(value);
    channels_.call<etcd::PutReply>("/etcdserverpb.KV/Put", request, [done](const auto&) { done(); });
  }

  void get(const std::string& key, std::function<void(const std::string&)> done) override {
    etcd::Key request;
    request.set_key(key);
    channels_.call<etcd::RangeReply>("/etcdserverpb.KV/Range", request,
                                     [done](const auto& reply) { done(only_entry(reply).value()); });
  }

  void read_pair(AccountPair pair, std::function<void(AccountPair)> done) override {
    etcd::Txn request;
    for (const Account& account : pair) request.add_steps()->mutable_range()->set_key(account.key);
    channels_.call<etcd::TxnReply>(
        "/etcdserverpb.KV/Txn", request, [pair, done](const etcd::TxnReply& reply) {
          const auto account = [&](const std::string& key, int step) {
            const etcd::Entry& entry = only_entry(reply.results().at(step).range());
            return Account{key, std::stoll(entry.value()), entry.revision()};
          };
          done({account(pair[0].key, 0), account(pair[1].key, 1)});
        });
  }

  void write_pair(const AccountPair& pair, std::function<void(bool)> done) override {
    etcd::Txn request;
    for (const Account& account : pair) {
      etcd::Compare& unchanged = *request.add_conditions();
      unchanged.set_key(account.key);
      unchanged.set_target(etcd::Compare::REVISION);
      unchanged.set_revision(account.revision);
      etcd::Put& write = *request.add_steps()->mutable_put();
      write.set_key(account.key);
      write.set_value(std::to_string(account.balance));
    }
    channels_.call<etcd::TxnReply>("/etcdserverpb.KV/Txn", request,
                                   [done](const auto& reply) { done(reply.succeeded()); });
  }

  void move_one(const AccountPair& /*pair*/, std::function<void(bool)> /*done*/) override {
    abort_load("etcd has no arithmetic in transactions");
  }

  void watch(const std::string& key, std::function<void(int)> on_reply) override {
    etcd::Watch request;
    request.mutable_create()->set_key(key);
    channels_.watch<etcd::WatchReply>("/etcdserverpb.Watch/Watch", request, on_reply);
  }

  void turn() override { channels_.turn(); }

  std::uint64_t retries() const override { return channels_.retries(); }

 private:
  Channels channels_;
};

}  // namespace

std::unique_ptr<StoreClient> make_etcd_client(const std::vector<std::string>& endpoints) {
  return std::make_unique<EtcdClient>(endpoints);
}

}  // namespace pawl::bench
