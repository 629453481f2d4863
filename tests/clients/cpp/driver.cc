// The conformance driver of the C++ client. The protocol is in tests/clients/README.md.

#include <unistd.h>

#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <thread>

#include "real/clients/cpp/client.h"

namespace pawl {
namespace {

using Json = nlohmann::json;
using Millis = std::chrono::milliseconds;
using std::to_string;

void emit(const Json& line) {
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  std::cout << line.dump(-1, ' ', false, Json::error_handler_t::replace) << std::endl;
}

template <class T>
class Registry {
 public:
  /// Keeps an existing entry.
  template <class... Arguments>
  std::shared_ptr<T> add(const Json& name, Arguments&&... arguments) {
    const std::lock_guard lock(mutex_);
    auto& entry = entries_[name.dump()];
    if (!entry) entry = std::make_shared<T>(std::forward<Arguments>(arguments)...);
    return entry;
  }
  std::shared_ptr<T> at(const Json& name) {
    const std::lock_guard lock(mutex_);
    return entries_.at(name.dump());
  }
  /// Returns the entry, whose destructor can block.
  auto remove(const Json& name) {
    const std::lock_guard lock(mutex_);
    return entries_.extract(name.dump());
  }

 private:
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<T>> entries_;
};

struct ReportedLock {
  ReportedLock(ScopedLock acquired, std::int64_t id)
      : lock(std::move(acquired)),
        on_loss(lock.lost(), [id] { emit({{"id", id}, {"event", {{"lost", true}}}}); }) {}
  /// A shared pointer owns it, so no exception may leave. `unlock` reports the loss.
  ~ReportedLock() noexcept try {
    const ScopedLock ending = std::move(lock);
  } catch (const std::bad_expected_access<ClientError>&) {
    return;
  }
  ScopedLock lock;
  std::stop_callback<std::function<void()>> on_loss;
};

struct Connected {
  explicit Connected(const ClientOptions& options) : client(Client::connect(options).value()) {}
  Client client;
  Registry<BlockAllocator> allocators;
  Registry<ReportedLock> locks;
};

Registry<Connected> clients;
Registry<std::stop_source> running;

std::int64_t number_in(const Json& text) { return std::stoll(text.get<std::string>()); }
Json number_reply(std::int64_t value) { return {{"value", to_string(value)}}; }

Json json_of(const ScriptValue& result) {
  if (const auto* integer = std::get_if<std::int64_t>(&result.value)) return to_string(*integer);
  if (const auto* text = std::get_if<std::string>(&result.value)) return *text;
  if (std::holds_alternative<std::monostate>(result.value)) return nullptr;
  Json list = Json::array();
  for (const ScriptValue& item : std::get<ScriptValue::List>(result.value)) list.push_back(json_of(item));
  return list;
}

Json json_of(const ClientError& error) {
  constexpr std::array kCertainties{"DID_NOT_HAPPEN", "MAY_HAVE_HAPPENED", "HAPPENED"};
  std::string code(error.cancelled ? "cancelled" : name(error.code));
  for (char& letter : code) letter = letter == '-' ? '_' : static_cast<char>(std::toupper(letter));
  return {{"code", code},
          {"certainty", kCertainties.at(std::to_underlying(error.certainty))},
          {"idempotency_key", error.idempotency_key},
          {"message", error.message}};
}

ClientOptions client_options(const Json& in) {
  ClientOptions options{.endpoints = in.at("endpoints"),
                        .user = in.value("user", ""),
                        .password = in.value("password", ""),
                        .token = in.value("token", "")};
  options.attempt_timeout = Millis(in.value("attempt_timeout_ms", options.attempt_timeout.count()));
  if (in.contains("ca")) options.tls = ClientTls{in["ca"], in.value("cert", ""), in.value("cert_key", "")};
  options.password_file = in.value("password_file", "");
  options.token_file = in.value("token_file", "");
  options.ordered_endpoints = in.value("ordered", true);
  options.proxy = in.value("proxy", "");
  options.insecure = in.value("insecure", false);
  options.on_connection_state = [id = in.at("id").get<std::int64_t>()](const ConnectionState& state) {
    emit({{"id", id}, {"event", {{"connected", state.connected}, {"endpoint", state.endpoint}}}});
  };
  options.log = [](ClientLogLevel level, const std::string& message) {
    emit({{"log", {{"level", level == ClientLogLevel::Info ? "info" : "warning"}, {"message", message}}}});
  };
  return options;
}

/// One request to a connected client.
class Handler {
 public:
  Handler(Connected& connected, const Json& in, const std::stop_token& stop)
      : connected_(connected),
        client_(connected.client),
        in_(in),
        name_(in.value("name", "")),
        key_(in.value("key", "")),
        options_{.stop = stop} {
    if (in.contains("timeout_ms")) options_.timeout = Millis(in.value("timeout_ms", 0));
    if (in.contains("idempotency_key")) options_.idempotency_key = in.value("idempotency_key", "");
    options_.guard = guard_in("guard");
  }

  Json run(const std::string& op) {
    if (op == "next") return number_reply(client_.next(name_, options_).value());
    if (op == "current") return number_reply(client_.get_sequence(name_, options_).value().current);
    if (op == "drain") return drain();
    if (op == "scope") return scope();
    if (op == "increment" && !in_.contains("delta"))
      return {{"value", client_.call(store::IncrementKeyRequest{.key = key_}, options_).value().number}};
    if (op == "increment")
      return number_reply(client_.increment(key_, number_in(in_.at("delta")), options_).value());
    static const std::map<std::string, Json (Handler::*)()> methods{{"create", &Handler::create},
                                                                    {"reserve", &Handler::reserve},
                                                                    {"allocate", &Handler::allocate},
                                                                    {"get", &Handler::get},
                                                                    {"set", &Handler::set},
                                                                    {"delete", &Handler::erase},
                                                                    {"scan", &Handler::scan},
                                                                    {"swap", &Handler::swap},
                                                                    {"transfer", &Handler::transfer},
                                                                    {"script", &Handler::script},
                                                                    {"lock", &Handler::lock},
                                                                    {"unlock", &Handler::unlock},
                                                                    {"watch", &Handler::watch},
                                                                    {"steps", &Handler::steps},
                                                                    {"proclaim", &Handler::proclaim},
                                                                    {"observe", &Handler::observe},
                                                                    {"ignore_error", &Handler::ignore_error}};
    return (this->*methods.at(op))();
  }

 private:
  std::optional<machine::Guard> guard_in(const char* field) {
    if (!in_.contains(field)) return std::nullopt;
    return connected_.locks.at(in_[field])->lock.guard();
  }

  Json create() {
    machine::SequenceParameters parameters{std::stoll(in_.value("initial", "0")),
                                           std::stoll(in_.value("increment", "1"))};
    if (in_.contains("max")) parameters.max = number_in(in_["max"]);
    client_.create_sequence(name_, parameters, options_).value();
    return Json::object();
  }

  Json reserve() {
    const auto range = client_.reserve(name_, in_.at("count"), options_).value();
    return {{"first", to_string(range.first)}, {"last", to_string(range.last)}};
  }

  std::shared_ptr<BlockAllocator> allocator() {
    return connected_.allocators.add(name_, client_, name_, in_.value("block", 0));
  }

  Json allocate() {
    Json values = Json::array();
    for (int left = in_.at("count"); left > 0; --left)
      values.push_back(to_string(allocator()->next(options_).value()));
    return {{"values", values}};
  }

  Json drain() {
    const auto ids = allocator();
    std::int64_t last = 0;
    for (std::int64_t left = in_.at("count"); left > 0; --left) last = ids->next().value();
    return number_reply(last);
  }

  Json get() {
    const auto entry = client_.get(key_, options_).value();
    if (!entry) return {{"value", nullptr}, {"revision", "0"}};
    return {{"value", entry->value.view()}, {"revision", to_string(entry->revision)}};
  }

  store::SetKeyRequest set_request() {
    store::SetKeyRequest request{
        .key = key_, .value = Bytes(in_.value("value", "")), .session = guard_in("session")};
    request.ttl_ms = in_.value("ttl_ms", 0U);
    return request;
  }

  Json set() { return {{"revision", to_string(client_.call(set_request(), options_).value().revision)}}; }

  Json erase() {
    client_.erase(key_, options_).value();
    return Json::object();
  }

  Json scan() {
    Json items = Json::array();
    const auto collect = [&](const store::KeyValue& entry) {
      items.push_back(Json::array({entry.key, entry.value.view()}));
      return true;
    };
    client_.scan({.prefix = in_.at("prefix"), .limit = in_.at("page")}, collect, options_).value();
    return {{"items", items}};
  }

  Json swap() {
    const machine::Transaction transaction{
        .conditions = {store::condition({.key = key_, .value = Bytes(in_.value("expected", ""))})},
        .steps = {store::operation({set_request()})},
        .else_steps = {{store::operation({store::GetKeyRequest{.key = key_}})}}};
    const auto done = client_.txn(transaction, options_);
    return {{"swapped", done.value().branch == machine::Branch::Then}};
  }

  Json transfer() {
    int runs = 0;
    std::int64_t to = 0;
    const auto body = [&](const ClientOperations& tx) -> ClientResult<void> {
      const auto read = [&](const char* field) {
        const auto entry = tx.get(in_.at(field)).value();
        return entry ? std::stoll(std::string(entry->value.view())) : 0;
      };
      ++runs;
      const std::int64_t from = read("from") - 1;
      to = read("to") + 1;
      std::this_thread::sleep_for(Millis(in_.value("pause_ms", 0)));
      tx.set(in_.at("from"), to_string(from)).value();
      tx.set(in_.at("to"), to_string(to)).value();
      return {};
    };
    client_.transact(body, options_).value();
    return {{"value", to_string(to)}, {"runs", to_string(runs)}};
  }

  Json steps() {
    std::vector<machine::Step> all;
    for (const Json& step : in_.at("steps")) {
      const std::string key = step.at("key");
      all.emplace_back(step.contains("value") ? store::operation({store::SetKeyRequest{
                                                    .key = key, .value = Bytes(step.value("value", ""))}})
                                              : store::operation({store::GetKeyRequest{.key = key}}));
    }
    Json values;
    const auto add = [&](const std::optional<store::KeyValue>& entry) {
      values.push_back(entry ? Json(entry->value.view()) : Json());
    };
    const auto body = [&](const ClientOperations& tx) -> ClientResult<void> {
      values = Json::array();
      if (in_.value("batch", false)) {
        const auto answers = tx.batch(all).value();
        for (const machine::StepAnswer& answer : answers)
          if (const auto* reply = store::reply_as<store::GetKeyReply>(answer)) add(reply->entry);
        return {};
      }
      for (const Json& step : in_.at("steps")) {
        if (step.contains("value"))
          tx.set(step.at("key"), step.value("value", "")).value();
        else
          add(tx.get(step.at("key")).value());
      }
      return {};
    };
    client_.transact(body, options_).value();
    return {{"values", values}};
  }

  Json proclaim() {
    connected_.locks.at(in_.at("handle"))->lock.proclaim(in_.at("owner"), options_).value();
    return Json::object();
  }

  Json observe() {
    Observer observer = client_.observe(name_);
    while (true) {
      const auto leader = observer.next({.stop = options_.stop}).value();
      const Json change{{"owner", leader ? Json(leader->owner) : Json()},
                        {"token", leader ? Json(to_string(leader->token)) : Json()}};
      emit({{"id", in_.at("id")}, {"event", change}});
    }
  }

  Json script() {
    return {{"value", json_of(client_
                                  .run_script({in_.at("source"), in_.at("keys"), in_.at("args"),
                                               in_.value("space", ""), in_.value("ephemeral", false)},
                                              options_)
                                  .value())}};
  }

  Json lock() {
    const LockOptions settings{Millis(in_.value("lease_ms", 0)), Millis(in_.value("wait_ms", 0)),
                               in_.value("owner", ""), 1, in_.value("in_memory", false)};
    const auto held =
        connected_.locks.add(in_.at("handle"), client_.lock(name_, settings, options_).value(), in_.at("id"));
    return {{"token", to_string(held->lock.token())}};
  }

  Json unlock() {
    const std::stop_token lost = connected_.locks.at(in_.at("handle"))->lock.lost();
    connected_.locks.remove(in_.at("handle"));
    return {{"lost", lost.stop_requested()}};
  }

  Json scope() {
    options_.guard = guard_in("under");
    ScopedLock lock = client_.lock(name_, {Millis(in_.value("lease_ms", 0))}, options_).value();
    const std::int64_t id = in_.at("id");
    emit({{"id", id}, {"event", {{"entered", to_string(lock.token())}}}});
    if (in_.value("action", "") == "fork" && ::fork() == 0) {
      {
        const ScopedLock inherited = std::move(lock);
      }
      std::_Exit(0);
    }
    const std::string action = in_.value("action", "");
    const std::stop_callback on_loss(lock.lost(), [&] {
      if (action != "blind" && action != "write")
        emit({{"id", id}, {"event", {{"stopping", !lock.is_held()}}}});
    });
    while (!std::filesystem::exists(in_.value("until_file", ""))) std::this_thread::sleep_for(Millis(20));
    if (action == "write") (void)client_.set(name_, "", {.guard = lock.guard()});
    return Json::object();
  }

  Json ignore_error() {
    const auto body = [&](const ClientOperations& tx) -> ClientResult<void> {
      tx.set(key_, "1").value();
      const std::string text = in_.at("text");
      if (in_.value("action", "") == "read")
        (void)tx.get(text);
      else if (in_.value("batch", false))
        (void)tx.batch({store::operation({store::IncrementKeyRequest{.key = text, .delta = "1"}})});
      else
        (void)tx.increment(text, 1);
      return {};
    };
    client_.transact(body, options_).value();
    return Json::object();
  }

  Json watch() {
    const auto from = static_cast<std::uint64_t>(number_in(in_.at("after")) + 1);
    auto watcher = client_
                       .watch({.key = key_,
                               .prefix = in_.at("prefix"),
                               .from_revision = from,
                               .ephemeral = in_.value("ephemeral", false)},
                              options_)
                       .value();
    for (int left = in_.value("count", 0);;) {
      const auto events = watcher.next({.stop = options_.stop}).value();
      for (const store::Event& event : events) {
        if (left > 0) {
          if (--left == 0) return {{"value", event.entry->key}};
          continue;
        }
        const Json change{{"key", event.entry->key},
                          {"value", event.deleted ? Json() : Json(event.entry->value.view())},
                          {"revision", to_string(event.entry->revision)}};
        emit({{"id", in_.at("id")}, {"event", event.lost ? Json{{"lost", true}} : change}});
      }
    }
  }

  Connected& connected_;
  const Client& client_;
  const Json& in_;
  std::string name_;
  std::string key_;
  CallOptions options_;
};

Json dispatch(const Json& in, const std::stop_token& stop) {
  const std::string op = in.at("op");
  if (op == "connect")
    clients.add(in.at("client"), client_options(in));
  else if (op == "close")
    clients.remove(in.at("client"));
  else if (op == "cancel")
    running.add(in.at("target"))->request_stop();
  else
    return Handler(*clients.at(in.at("client")), in, stop).run(op);
  return Json::object();
}

void serve(const std::string& line) {
  const Json in = Json::parse(line);
  Json out{{"id", in.at("id")}};
  try {
    const std::stop_token stop = running.add(in["id"])->get_token();
    for (int left = in.value("repeat", 1); left > 1; --left) dispatch(in, stop);
    out["ok"] = dispatch(in, stop);
  } catch (const std::bad_expected_access<ClientError>& failure) {
    out["error"] = json_of(failure.error());
  } catch (const std::exception& failure) {
    out["error"] = {{"code", "DRIVER"}, {"message", failure.what()}};
  }
  running.remove(in["id"]);
  emit(out);
}

}  // namespace
}  // namespace pawl

int main() {
  std::cin.tie(nullptr);
  for (std::string line; std::getline(std::cin, line);) std::thread(pawl::serve, line).detach();
  std::_Exit(0);
}
