// Goal: what the ports of a whole node do for clients that know nothing of clusters, and against those that
// are idle, gone or wrong. Method: real processes, gRPC's own stubs, and bytes written by hand.

#include <grpcpp/client_context.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/security/credentials.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <fstream>
#include <future>
#include <list>
#include <sstream>

#include "core/wire/pawl.grpc.pb.h"
#include "tests/real/pawld_process.h"
#include "tests/real/raw_client.h"
#include "tests/real/temporary_folder.h"

namespace pawl::real {
namespace {

class Ports : public ::testing::Test {
 protected:
  struct Node {
    std::uint16_t peer = free_port();
    std::uint16_t grpc = free_port();
    std::uint16_t resp = free_port();
    std::uint16_t http = free_port();
    std::unique_ptr<PawldProcess> process;
    std::shared_ptr<grpc::Channel> channel;
    std::unique_ptr<v1::Sequencer::Stub> stub;
  };

  static std::string at(std::uint16_t port) { return "127.0.0.1:" + std::to_string(port); }
  /// Its ports for gRPC and Redis are on `host`.
  void launch(Node& node, std::vector<std::string> flags, const std::string& host) {
    const std::string name = std::to_string(node.peer);
    flags.insert(flags.end(),
                 {"--data", folder_ / name, "--peer", at(node.peer), "--http", at(node.http), "--grpc",
                  host + ":" + std::to_string(node.grpc), "--resp", host + ":" + std::to_string(node.resp)});
    if (host != "127.0.0.1") flags.insert(flags.end(), {"--insecure", "--force-bootstrap"});
    node.process = std::make_unique<PawldProcess>(flags, folder_ / ("log-" + name));
    ASSERT_TRUE(node.process->log_comes_to_hold("listens for gRPC")) << node.process->log();
    node.channel = grpc::CreateChannel(at(node.grpc), grpc::InsecureChannelCredentials());
    node.stub = v1::Sequencer::NewStub(node.channel);
  }
  Node& start_one(const std::vector<std::string>& flags) {
    launch(nodes_[0], flags, "127.0.0.1");
    EXPECT_TRUE(comes_true([&] { return is_healthy(nodes_[0]); }));
    return nodes_[0];
  }
  void start_three(const std::string& groups) {
    const std::string members =
        "1=" + at(nodes_[0].peer) + ",2=" + at(nodes_[1].peer) + ",3=" + at(nodes_[2].peer);
    // No election of a busy machine's making comes between two calls.
    for (std::size_t i = 0; i < nodes_.size(); ++i)
      launch(
          nodes_[i],
          {"--id", std::to_string(i + 1), "--members", members, "--groups", groups, "--election-ms", "1000"},
          "127.0.0.1");
    for (const Node& node : nodes_)
      ASSERT_TRUE(comes_true([&] { return is_healthy(node); })) << node.process->log();
  }

  static std::string page(const Node& node, const std::string& path) {
    RawClient client(node.http);
    client.send("GET " + path + " HTTP/1.0\r\n\r\n");
    return client.rest().value_or("");
  }
  static std::uint64_t figure(const Node& node, const std::string& name) {
    const std::string text = page(node, "/metrics");
    return std::stoull(text.substr(text.find("\n" + name + " ") + name.size() + 2));
  }
  static bool is_healthy(const Node& node) {
    const grpc::Slice nothing;
    const grpc::ByteBuffer request(&nothing, 1);
    grpc::ByteBuffer reply;
    grpc::ClientContext context;
    std::promise<bool> is_answered;
    grpc::GenericStub stub(node.channel);
    stub.UnaryCall(&context, "/grpc.health.v1.Health/Check", {}, &request, &reply,
                   [&](const grpc::Status& status) { is_answered.set_value(status.ok()); });
    grpc::Slice bytes;
    return is_answered.get_future().get() && reply.DumpToSingleSlice(&bytes).ok() &&
           std::string(bytes.begin(), bytes.end()) == "\x08\x01";
  }
  /// The number, or the name of the error.
  static std::string next(const Node& node, const v1::NextRequest& request) {
    grpc::ClientContext context;
    v1::NextReply reply;
    const grpc::Status status = node.stub->Next(&context, request, &reply);
    return status.ok() ? std::to_string(reply.value())
                       : status.error_message().substr(0, status.error_message().find(':'));
  }
  static v1::NextRequest next_of(const std::string& name) {
    v1::NextRequest request;
    request.set_name(name);
    request.set_create(true);
    return request;
  }
  /// Where others are told that the node's gRPC and Redis clients find it.
  static std::string advertised(const Node& node) {
    v1::StatusReply reply;
    const auto cluster = v1::Cluster::NewStub(node.channel);
    EXPECT_TRUE(comes_true(
        [&] { return cluster->Status(std::make_unique<grpc::ClientContext>().get(), {}, &reply).ok(); }));
    return reply.members(0).grpc_address() + " " + reply.members(0).resp_address();
  }
  /// Whether the kernel's keepalive timer runs for a connection to this port (proc_net_tcp: timer 2).
  static bool is_probed(std::uint16_t port) {
    std::ifstream table("/proc/net/tcp");
    for (std::string line; std::getline(table, line);) {
      std::string number, local, remote, state, queues, timer;
      std::istringstream(line) >> number >> local >> remote >> state >> queues >> timer;
      if (state == "01" && timer.starts_with("02:") && std::stoi(local.substr(9), nullptr, 16) == port)
        return true;
    }
    return false;
  }
  static std::string http2_frame(char type, char flags, std::uint32_t stream, const std::string& payload) {
    return std::string{0,
                       0,
                       static_cast<char>(payload.size()),
                       type,
                       flags,
                       0,
                       0,
                       static_cast<char>(stream >> 8U),
                       static_cast<char>(stream)} +
           payload;
  }

  TemporaryFolder folder_;
  std::array<Node, 3> nodes_;
};

TEST_F(Ports, AClientThatAsksInTurnIsServedByAllUnlessItWantsToBeTold) {
  start_three("1");
  v1::NextRequest request = next_of("orders");
  for (std::size_t i = 0; i < 9; ++i) EXPECT_EQ(next(nodes_[i % 3], request), std::to_string(i + 1));
  request.mutable_options()->set_forward(false);
  EXPECT_EQ(
      std::ranges::count_if(nodes_, [&](const Node& node) { return next(node, request) == "not-leader"; }),
      2);
}

TEST_F(Ports, TheStartValueComesInOneStepWithTheFirstNumber) {
  const Node& node = start_one({});
  v1::NextRequest request = next_of("orders");
  request.set_initial(1000);
  request.set_idempotency_key("k");
  EXPECT_EQ(next(node, request), "1001");
  EXPECT_EQ(next(node, request), "1001");
  EXPECT_EQ(RawClient(node.resp).ask({"SEQ.NEXT", "orders", "CREATE", "INITIAL", "1000", "KEY", "k"}),
            ":1001");
  request.clear_idempotency_key();
  request.set_initial(5);
  EXPECT_EQ(next(node, request), "already-exists");

  v1::ExchangeRequest calls;
  v1::ReserveRequest& reserve = *calls.add_calls()->mutable_reserve();
  reserve.set_name("orders");
  reserve.set_count(3);
  reserve.set_initial(1000);
  grpc::ClientContext context;
  const auto stream = node.stub->Exchange(&context);
  v1::ExchangeReply reply;
  ASSERT_TRUE(stream->Write(calls) && stream->Read(&reply));
  EXPECT_EQ(reply.answers(0).reserve().first(), 1002);
  EXPECT_EQ(reply.answers(0).reserve().last(), 1004);
}

TEST_F(Ports, WhoHasLostItsQuorumSaysSoOnEveryPortUntilThatIsBack) {
  start_three("4");
  const Node& node = nodes_[0];
  EXPECT_TRUE(page(node, "/readyz").starts_with("HTTP/1.0 200"));
  for (const Node* other : {&nodes_[1], &nodes_[2]}) other->process->send_signal(SIGSTOP);
  EXPECT_TRUE(comes_true([&] { return !is_healthy(node); }));
  const std::string readiness = page(node, "/readyz");
  EXPECT_TRUE(readiness.starts_with("HTTP/1.0 503") && readiness.contains("no leader in")) << readiness;
  EXPECT_TRUE(RawClient(node.resp).ask({"PING"}).starts_with("-LOADING"));
  EXPECT_TRUE(page(node, "/livez").starts_with("HTTP/1.0 200"));
  for (const Node* other : {&nodes_[1], &nodes_[2]}) other->process->send_signal(SIGCONT);
  for (const Node& each : nodes_) EXPECT_TRUE(comes_true([&] { return is_healthy(each); }));
}

TEST_F(Ports, AllOfThisMachineIsNoAddressForOthers) {
  launch(nodes_[0], {}, "0.0.0.0");
  EXPECT_EQ(advertised(nodes_[0]), at(nodes_[0].grpc) + " " + at(nodes_[0].resp));
  launch(nodes_[1], {"--advertise-grpc", "front.example:80", "--advertise-resp", "0.0.0.0:81"}, "0.0.0.0");
  EXPECT_EQ(advertised(nodes_[1]), "front.example:80 127.0.0.1:81");
  launch(nodes_[2], {"--advertise-resp", "front.example:0"}, "0.0.0.0");
  EXPECT_EQ(advertised(nodes_[2]), at(nodes_[2].grpc) + " front.example:" + std::to_string(nodes_[2].resp));
}

TEST_F(Ports, TheKernelLooksAfterTheConnectionsOfEveryPort) {
  const Node& node = start_one({});
  for (const std::uint16_t port : {node.peer, node.grpc, node.resp, node.http}) {
    const RawClient client(port);
    EXPECT_TRUE(comes_true([&] { return is_probed(port); })) << port;
  }
}

TEST_F(Ports, IdleConnectionsAreClosed) {
  const Node& node = start_one({"--idle-seconds", "1", "--http-seconds", "1"});
  EXPECT_TRUE(comes_true([&] { return node.channel->GetState(false) == GRPC_CHANNEL_IDLE; }));
  EXPECT_EQ(RawClient(node.http).rest(), "");
}

TEST_F(Ports, LimitsChangeAtSighup) {
  const std::string file = folder_ / "configuration";
  std::ofstream(file) << "";
  const Node& node = start_one({"--config", file});
  RawClient idle(node.resp);
  EXPECT_EQ(idle.ask({"PING"}), "+PONG");
  std::ofstream(file) << "resp_connections: 20 grpc_connections: 21 clients_mb: 8 idle_seconds: 1 log_mb: 64";
  node.process->send_signal(SIGHUP);
  EXPECT_TRUE(node.process->log_comes_to_hold(
      "changed=\"resp-connections 20, grpc-connections 21, clients-mb 8, idle-seconds 1\""));
  EXPECT_TRUE(node.process->log_comes_to_hold("require a restart settings=\"log-mb 64\"\n"));
  EXPECT_EQ(figure(node, "pawl_limit_max{limit=\"resp_connections\"}"), 20U);
  EXPECT_EQ(figure(node, "pawl_limit_max{limit=\"grpc_connections\"}"), 21U);
  for (const std::string port : {"resp", "grpc"})
    EXPECT_EQ(figure(node, "pawl_limit_max{limit=\"" + port + "_bytes\"}"), 8U << 20U);
  EXPECT_EQ(idle.rest(), "");
}

TEST_F(Ports, AThousandCallsOfAWrongContentTypeAreNotAThousandLines) {
  const Node& node = start_one({});
  const auto header = [](const std::string& name, const std::string& value) {
    return std::string{0, static_cast<char>(name.size())} + name + static_cast<char>(value.size()) + value;
  };
  const std::string headers = header(":method", "POST") + header(":scheme", "http") +
                              header(":authority", "a") + header(":path", "/pawl.v1.Sequencer/Next") +
                              header("content-type", "text/html") + header("te", "trailers");
  std::string bytes = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + http2_frame(4, 0, 0, "");
  for (std::uint32_t i = 0; i < 1000; ++i) bytes += http2_frame(1, 5, 2 * i + 1, headers);
  RawClient client(node.grpc);
  ASSERT_TRUE(client.send(bytes + http2_frame(6, 0, 0, "all read")));
  for (std::string heard; !heard.ends_with("all read");) {
    const std::string byte = client.receive(1);
    ASSERT_FALSE(byte.empty());
    heard += byte;
  }
  EXPECT_EQ(next(node, next_of("after")), "1");
  EXPECT_LT(std::ranges::count(node.process->log(), '\n'), 50);
}

// Sanitizers keep what was freed, and the C library's allocator much of it.
#ifdef PAWL_HAS_JEMALLOC
TEST_F(Ports, MemoryComesBackWhenTheGreedyHaveGone) {
  const Node& node = start_one({});
  const std::string name(1000, 'n');
  EXPECT_EQ(next(node, next_of(name)), "1");
  const auto resident_mb = [&] { return figure(node, "process_resident_memory_bytes") >> 20U; };
  const std::uint64_t before_mb = resident_mb();
  {
    // Else the client's library would take all answers, though nobody reads them.
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
    const auto stub = v1::Sequencer::NewStub(
        grpc::CreateCustomChannel(at(node.grpc), grpc::InsecureChannelCredentials(), arguments));
    v1::ExchangeRequest calls;
    for (int i = 0; i < 3500; ++i) calls.add_calls()->mutable_get()->set_name(name);
    std::list<grpc::ClientContext> contexts;
    std::vector<std::unique_ptr<grpc::ClientReaderWriter<v1::ExchangeRequest, v1::ExchangeReply>>> streams;
    while (streams.size() < 100 && resident_mb() < before_mb + 150)
      streams.emplace_back(stub->Exchange(&contexts.emplace_back()))->Write(calls);
    ASSERT_LT(streams.size(), 100U);
  }
  EXPECT_TRUE(comes_true([&] { return resident_mb() < before_mb + 30; }))
      << resident_mb() << " of " << before_mb;
}
#endif

}  // namespace
}  // namespace pawl::real
