// Each protocol's conversations give the same record however TCP splits them.

#include "sim/programs/requests/conversation.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sim/programs/requests/request_kinds.h"

namespace pawl::sim::external {
namespace {

using namespace std::string_literals;
using enum Side;

struct WireMessage {
  Side side;
  std::string bytes;
  bool is_last = false;
};

struct ConversationCase {
  std::string name;
  std::vector<WireMessage> messages;
  /// One line for each exchange, as line_of() gives it.
  std::vector<std::string> record;
};

std::string big_endian(std::size_t number, std::size_t size) {
  std::string bytes;
  while (size-- > 0) bytes += static_cast<char>(number >> (8 * size));
  return bytes;
}

std::string postgres_message(char type, const std::string& body) {
  return type + big_endian(body.size() + 4, 4) + body;
}

std::string mysql_packet(char number, const std::string& body) {
  return static_cast<char>(body.size()) + "\0\0"s + number + body;
}

std::string http2_frame(char type, char flags, std::size_t stream, const std::string& body) {
  return big_endian(body.size(), 3) + type + flags + big_endian(stream, 4) + body;
}

/// The receiver adds it to its table.
std::string new_field(const std::string& name, const std::string& value) {
  return "\x40" + big_endian(name.size(), 1) + name + big_endian(value.size(), 1) + value;
}

std::string grpc_message(const std::string& text) {
  return '\0' + big_endian(text.size() + 2, 4) + "\x0a" + big_endian(text.size(), 1) + text;
}

std::string amqp_frame(char type, const std::string& body) {
  return type + "\0\1"s + big_endian(body.size(), 4) + body + "\xce";
}

std::string amqp_method(std::size_t type, std::size_t method, const std::string& arguments) {
  return amqp_frame(1, big_endian(type, 2) + big_endian(method, 2) + arguments);
}

std::string amqp_content(const std::string& body) {
  return amqp_frame(2, "\0\x3c\0\0"s + big_endian(body.size(), 8) + "\0\0"s) + amqp_frame(3, body);
}

std::string http_reply(const std::string& fields, const std::string& body) {
  return fmt::format("HTTP/1.1 200 OK\r\n{}Content-Length: {}\r\n\r\n{}", fields, body.size(), body);
}

const std::string kHttp2Start = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + http2_frame(4, 0, 0, "");
const std::string kGet = "GET /a HTTP/1.1\r\n\r\n";

/// Two calls, of which the second is answered first. Each side's second block refers to its table.
std::vector<WireMessage> grpc_messages() {
  return {
      {Server, http2_frame(4, 0, 0, "\0\3\0\0\0\x64"s)},
      {Client, kHttp2Start + http2_frame(1, 0, 1, "\x83" + new_field("content-type", "application/grpc")) +
                   http2_frame(9, 4, 1, new_field(":path", "/v1.Ledger2/Book")) +
                   http2_frame(0, 1, 1, grpc_message("payment-5f3a9c01")) +
                   http2_frame(1, 4, 3, "\x83\xbf\xbe") + http2_frame(0, 1, 3, grpc_message("b"))},
      {Server, http2_frame(1, 4, 3, "\x88" + new_field("content-type", "application/grpc")) +
                   http2_frame(0, 8, 3, "\2" + grpc_message("ok") + "\0\0"s) +
                   http2_frame(1, 5, 3, new_field("grpc-status", "0"))},
      {Server, http2_frame(1, 5, 1, "\x88\xbf" + new_field("grpc-status", "14"))}};
}

std::vector<ConversationCase> conversation_cases() {
  const std::string startup = "\0\3\0\0user\0ann\0\0"s;
  const auto ready = [](const char* state) { return postgres_message('Z', state); };
  const auto query = [](const std::string& sql) { return postgres_message('Q', sql + '\0'); };
  const std::string mysql_ok = "\0\0\0\2\0\0\0"s;
  return {
      {"HTTP with chunks and an interim reply",
       {{Client,
         "POST /orders/17 HTTP/1.1\r\nTransfer-Encoding: "
         "chunked\r\n\r\n3\r\ngr\xc3\r\n2\r\n\xbcn\r\n0\r\n\r\n"},
        {Server,
         "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 201 Created\r\nTransfer-Encoding: "
         "chunked\r\n\r\n4\r\na\"b\n\r\n0\r\n\r\n"}},
       {"POST /orders/#: succeeded, whole; body grün, reply a\"b\n"}},
      {"HTTP results",
       {{Client, kGet + kGet + kGet + kGet + "HEAD /a HTTP/1.1\r\n\r\n"},
        {Server,
         "HTTP/1.1 202 A\r\nContent-Length: 0\r\n\r\nHTTP/1.1 404 B\r\nContent-Length: 0\r\n\r\n"
         "HTTP/1.1 499 C\r\nContent-Length: 0\r\n\r\nHTTP/1.1 500 D\r\nContent-Length: 0\r\n\r\n"
         "HTTP/1.1 200 E\r\nContent-Length: 9\r\n\r\n"}},
       {"GET /a: accepted, whole; body , reply ", "GET /a: refused, whole; body , reply ",
        "GET /a: failed, whole; body , reply ", "GET /a: failed, whole; body , reply ",
        "HEAD /a: succeeded, whole; body , reply "}},
      {"HTTP encodings",
       {{Client, kGet + kGet + kGet + kGet + kGet + kGet},
        {Server, http_reply("Content-Encoding: gzip\r\n",
                            "\x1f\x8b\x08\0\0\0\0\0\2\3\xcb\xc8\4\0\xac\x2a\x93\xd8\2\0\0\0"s) +
                     http_reply("Content-Encoding: deflate\r\n", "\x78\x9c\xcb\xc8\4\0\1\x3b\0\xd2"s) +
                     http_reply("Content-Encoding: br\r\n", "\x8b\0\x80hi\3"s) +
                     http_reply("Content-Encoding: zstd\r\n", "\x28\xb5\x2f\xfd\x20\2\x11\0\0hi"s) +
                     http_reply("Content-Encoding: other\r\n", "hi") + http_reply("", "\xff")}},
       {"GET /a: succeeded, whole; body , reply hi", "GET /a: succeeded, whole; body , reply hi",
        "GET /a: succeeded, whole; body , reply hi", "GET /a: succeeded, whole; body , reply hi",
        "GET /a: succeeded, whole; body , reply hidden", "GET /a: succeeded, whole; body , reply hidden"}},
      {"HTTP that ends with its connection",
       {{Client, kGet}, {Server, "HTTP/1.0 200 OK\r\n\r\n5", true}},
       {"GET /a: succeeded, whole; body , reply 5"}},
      {"HTTP that is cut",
       {{Client, kGet}, {Server, "HTTP/1.1 201 OK\r\nContent-Length: 9\r\n\r\nord", true}},
       {"GET /a: open; body , reply "}},
      {"gRPC",
       grpc_messages(),
       {"POST /v1.Ledger2/Book: failed, whole; body 1: \"payment-5f3a9c01\", reply ",
        "POST /v1.Ledger2/Book: succeeded, whole; body 1: \"b\", reply 1: \"ok\""}},
      {"an upgrade to HTTP/2",
       {{Client, "GET /a HTTP/1.1\r\nUpgrade: h2c\r\n\r\n"},
        {Server, "HTTP/1.1 101 Switching\r\nUpgrade: h2c\r\n\r\n" + http2_frame(4, 0, 0, "")},
        {Client, kHttp2Start},
        {Server, http2_frame(1, 4, 1, "\x88") + http2_frame(0, 1, 1, "hi")}},
       {"GET /a: succeeded, whole; body , reply hi"}},
      {"Redis",
       {{Client,
         "*2\r\n$3\r\nGET\r\n$3\r\na:1\r\n*2\r\n$4\r\nINCR\r\n$1\r\nb\r\n*2\r\n$3\r\nDEL\r\n$1\r\nb\r\n"},
        {Server, "*2\r\n$1\r\nx\r\n:5\r\n-WRONGTYPE no\r\n-READONLY no\r\n"}},
       {"GET a:*: succeeded, whole", "INCR b: refused, whole", "DEL b: failed, whole"}},
      {"PostgreSQL",
       {{Client, "\0\0\0\x08\x04\xd2\x16\x2f"s},
        {Server, "N"},
        {Client, big_endian(startup.size() + 4, 4) + startup},
        {Server, postgres_message('R', "\0\0\0\0"s) + ready("I")},
        {Client, query("begin")},
        {Server, ready("T")},
        {Client, query("insert into t values (1)")},
        {Server, postgres_message('E', "C23505\0\0"s) + ready("E")},
        {Client, query("select a from t")},
        {Server, postgres_message('E', "C25P02\0\0"s) + ready("E")},
        {Client, query("rollback")},
        {Server, ready("I")},
        {Client, query("delete from t")},
        {Server, ready("I")}},
       {": succeeded, whole", "begin: succeeded, whole, transaction 1",
        "insert into t values (?): refused, whole, transaction 1",
        "select a from t: failed, whole, transaction 1", "rollback: succeeded, whole, transaction 1",
        "delete from t: succeeded, whole, transaction 0"}},
      {"MySQL without autocommit",
       {{Server, mysql_packet(0, "\x0a"s + "8.0.1" + std::string(40, '\0'))},
        {Client, mysql_packet(1, "\0\2\0\0"s + std::string(28, '\0') + "ann\0"s)},
        {Server, mysql_packet(2, mysql_ok)},
        {Client, mysql_packet(0, "\3set autocommit = 0")},
        {Server, mysql_packet(1, std::string(7, '\0'))},
        {Client, mysql_packet(0, "\3delete from t")},
        {Server, mysql_packet(1, "\xff\xbd\4#40001deadlock")}},
       {": succeeded, whole", "set autocommit = ?: succeeded, whole, transaction 0",
        "delete from t: refused, whole, transaction 1"}},
      {"AMQP",
       {{Client, "AMQP\0\0\x09\1"s + amqp_method(85, 10, "\0"s) +
                     amqp_method(60, 20, "\0\0\4jobs\0\0\0\0\0\0"s) + amqp_method(60, 40, "\0\0\0\4jobs\0"s) +
                     amqp_content("order-1")},
        {Server, amqp_method(60, 21, "\1c") + amqp_method(60, 80, big_endian(1, 8) + '\0') +
                     amqp_method(60, 60, "\1c" + big_endian(7, 8) + "\0\0\4jobs"s) + amqp_content("order-1")},
        {Client, amqp_method(60, 80, big_endian(7, 8) + '\0')}},
       {": untold", "publish to jobs: succeeded, whole", "delivery from jobs: succeeded, whole",
        "ack to jobs: untold"}},
  };
}

struct ConversationRecord {
  std::vector<Exchange> exchanges;
  std::vector<bool> is_whole;
  bool operator==(const ConversationRecord&) const = default;
};

/// Each message is split after `first` bytes, and then after every `step` bytes.
ConversationRecord record_of(const std::vector<WireMessage>& messages, std::size_t first, std::size_t step) {
  Secrets secrets;
  Conversation conversation(1, secrets);
  std::array<std::uint64_t, 2> offsets{};
  std::vector<std::shared_ptr<Exchange>> all;
  std::vector<std::shared_ptr<Exchange>> ended;
  for (const auto& [side, bytes, is_last] : messages)
    for (std::size_t at = 0, size = first; at < bytes.size(); at += std::exchange(size, step)) {
      const std::string piece = bytes.substr(at, size);
      const bool ends = is_last && at + size >= bytes.size();
      std::uint64_t& offset = offsets[std::to_underlying(side)];
      conversation.add(side, offset, piece, ends);
      conversation.read(side);
      ArrivedReplies arrived = side == Server
                                   ? conversation.arrive(offset, offset + piece.size() + (ends ? 1 : 0))
                                   : ArrivedReplies{};
      offset += piece.size();
      std::ranges::move(conversation.take_requests(), std::back_inserter(all));
      std::ranges::copy_if(arrived.begun, std::back_inserter(all),
                           [](const auto& it) { return it->is_watched; });
      std::ranges::move(arrived.ended, std::back_inserter(ended));
    }
  ConversationRecord record;
  for (const auto& exchange : all) {
    record.exchanges.push_back(*exchange);
    record.is_whole.push_back(std::ranges::count(ended, exchange) == 1);
  }
  return record;
}

std::string line_of(const Exchange& exchange, bool is_whole) {
  constexpr std::array kResults{"open", "succeeded", "accepted", "refused", "failed", "untold"};
  const auto shown = [](const Body& body) { return body.is_hidden ? "hidden" : body.bytes; };
  std::string line = fmt::format("{}: {}{}", exchange.kind.name,
                                 kResults.at(std::to_underlying(exchange.result)), is_whole ? ", whole" : "");
  if (exchange.transaction) line += fmt::format(", transaction {}", *exchange.transaction);
  if (exchange.http)
    line += fmt::format("; body {}, reply {}", shown(exchange.http->request), shown(exchange.http->reply));
  return line;
}

TEST(Conversations, GiveTheSameRecordAtEverySplit) {
  constexpr std::size_t kWhole = 1U << 20U;
  for (const auto& [name, messages, expected] : conversation_cases()) {
    SCOPED_TRACE(name);
    const ConversationRecord whole = record_of(messages, kWhole, kWhole);
    std::vector<std::string> lines;
    for (std::size_t at = 0; at < whole.exchanges.size(); ++at)
      lines.push_back(line_of(whole.exchanges[at], whole.is_whole[at]));
    EXPECT_EQ(lines, expected);
    EXPECT_TRUE(record_of(messages, 1, 1) == whole) << "byte by byte";
    for (const WireMessage& message : messages)
      for (std::size_t first = 1; first < message.bytes.size(); ++first)
        ASSERT_TRUE(record_of(messages, first, kWhole) == whole) << "split after " << first;
  }
}

TEST(Conversations, HideALongBodyAtEverySplit) {
  for (const char* const fields : {"Content-Length: 70000\r\n", ""}) {
    std::string body(70'000, 'x');
    body[5] = body[8'190] = body[9'000] = '\n';
    const std::vector<WireMessage> messages{
        {Client, kGet}, {Server, fmt::format("HTTP/1.1 200 OK\r\n{}\r\n{}", fields, body), true}};
    const ConversationRecord whole = record_of(messages, SIZE_MAX / 2, 1);
    EXPECT_EQ(line_of(whole.exchanges.at(0), whole.is_whole.at(0)),
              "GET /a: succeeded, whole; body , reply hidden");
    for (const std::size_t step : {1U, 7U, 1448U, 8200U})
      EXPECT_TRUE(record_of(messages, step, step) == whole) << step;
  }
}

TEST(Conversations, AReplyIsNotWholeWhileASegmentIsMissing) {
  Secrets secrets;
  Conversation conversation(0, secrets);
  const std::string reply = http_reply("", "hello");
  conversation.add(Client, 0, kGet);
  conversation.read(Client);
  conversation.add(Server, 0, reply);
  conversation.read(Server);
  EXPECT_EQ(conversation.arrive(0, 10).begun.size(), 1U);
  EXPECT_TRUE(conversation.arrive(20, reply.size()).ended.empty());
  EXPECT_EQ(conversation.arrive(10, 20).ended.size(), 1U);
}

TEST(Conversations, ADelayedStreamLetsTheOthersPass) {
  Secrets secrets;
  Conversation conversation(0, secrets);
  std::vector<WireMessage> messages = grpc_messages();
  const std::string replies = messages[2].bytes + messages[3].bytes;
  const std::size_t begin = messages[0].bytes.size();
  conversation.add(Server, 0, messages[0].bytes);
  conversation.read(Server);
  conversation.arrive(0, begin);
  conversation.add(Client, 0, messages[1].bytes);
  conversation.read(Client);
  conversation.add(Server, begin, replies);
  conversation.read(Server);
  StreamDelay& delay = *conversation.stream_delay();
  ASSERT_EQ(delay.hold(*conversation.arrive(begin, begin + replies.size()).begun.front()), 3U);
  delay.add(begin, replies);

  // The reply on stream 1 refers to a field that the delayed one has defined.
  messages[2].bytes = std::exchange(delay.output(), {});
  messages.pop_back();
  EXPECT_EQ(record_of(messages, 1, 1).is_whole, (std::vector{true, false}));
  delay.release(3);
  messages.push_back({Server, delay.output()});
  EXPECT_TRUE(record_of(messages, 1, 1) == record_of(grpc_messages(), 1, 1));
}

TEST(Conversations, NamesInAPathMakeFewKinds) {
  KindNames names;
  std::set<std::string> kinds;
  for (int at = 0; at < 600; ++at)
    kinds.insert(
        names.add("a b", kind_of_http("GET", fmt::format("/{:c}{:c}", 'a' + at / 26, 'a' + at % 26))));
  EXPECT_EQ(kinds.size(), 13U);
  EXPECT_TRUE(kinds.contains("GET /*"));
  EXPECT_EQ(names.add("a b", kind_of_http("POST", "/orders")), "POST /orders");
}

TEST(Secrets, AreMaskedInTheirFieldsAndWhereTheyRecur) {
  Secrets secrets;
  for (const char* const setting :
       {"DB_PASSWORD=correct-horse", "API_TOKEN=short", "POSTGRES_USER=shopkeeper",
        "POSTGRES_PASSWORD=shopkeeper", "DATABASE_URL=postgresql://ann:url-password@db/shop",
        "PASSWORD_FILE=/run/secrets/db", "PWD=/srv/application"})
    secrets.add_variable(setting);
  for (const auto& [text, masked] : std::vector<std::pair<std::string, std::string>>{
           {"login with correct-horse failed", "login with ***1 failed"},
           {"cut at correct-ho...", "cut at ***1..."},
           {"a short day; API_TOKEN=short", "a short day; API_TOKEN=***"},
           {"user shopkeeper, POSTGRES_PASSWORD=shopkeeper", "user shopkeeper, POSTGRES_PASSWORD=***"},
           {"url-password in redis://:x@cache/0", "***3 in redis://:***@cache/0"},
           {"GET /a?id=7&access_token=abc&key=k (X-Api-Key: h) (Idempotency-Key: k1)",
            "GET /a?id=7&access_token=***&key=k (X-Api-Key: ***) (Idempotency-Key: k1)"},
           {R"({"user": "ann", "password": "p w", "clientSecret":"s"})",
            R"({"user": "ann", "password": "***", "clientSecret":"***"})"},
           {"alter user ann with PASSWORD 'x'", "alter user ann with PASSWORD '***'"},
           {"granted token=12 in /run/secrets/db at /srv/application",
            "granted token=12 in /run/secrets/db at /srv/application"}})
    EXPECT_EQ(secrets.mask(text), masked);
}

}  // namespace
}  // namespace pawl::sim::external
