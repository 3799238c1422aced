// What a running node shows: its startup line, health, reflection, HTTP, log and default settings,
// and its incarnation after a clean and an unclean stop.
#include <fcntl.h>
#include <grpcpp/generic/generic_stub.h>

#include "grpc/health/v1/health.grpc.pb.h"
#include "tests/integration/nodes.h"
#include "tests/integration/program.h"
#include "tests/integration/raw.h"
#include "tests/unit/chaos_live/sockets.h"

namespace rift::face_test {
namespace {

using test::Nodes;
using test::Raw;
using testing::HasSubstr;

namespace health = grpc::health::v1;

class Face : public testing::Test {
 protected:
  static void SetUpTestSuite() { nodes_ = std::make_unique<Nodes>(3); }
  static void TearDownTestSuite() { nodes_.reset(); }
  static std::string address() { return nodes_->node(NodeId(1)).listen; }
  static std::unique_ptr<Nodes> nodes_;
};

std::unique_ptr<Nodes> Face::nodes_;

std::string http(const std::string& address, const std::string& request) {
  auto socket = chaos::live::test::dial(address);
  socket.send(request + " HTTP/1.1\r\nHost: " + address + "\r\n\r\n");
  return socket.receive(1 << 20);  // until the node closes the connection
}
std::string http_get(const std::string& address, const std::string& path) { return http(address, "GET " + path); }

health::HealthCheckResponse::ServingStatus health_of(const std::string& address, const std::string& service) {
  Raw raw(address);
  grpc::ClientContext context;
  Raw::set_deadline(context);
  health::HealthCheckRequest request;
  request.set_service(service);
  health::HealthCheckResponse response;
  EXPECT_TRUE(health::Health::NewStub(raw.channel())->Check(&context, request, &response).ok()) << service;
  return response.status();
}

TEST_F(Face, HealthIsReadyWhenTheNodeIs) {
  const test::Folder folder;
  const cluster::Plan plan = MUST(cluster::make_plan("test", folder.path(), 1));
  const auto alone = MUST(cluster::Supervisor::create(
      {.plan = plan, .binary = places::rift_binary(), .start_limit = test::patience, .stop_limit = test::patience}));
  MUST(alone->start_all());
  const std::string address = alone->plan().nodes.front().listen;
  EXPECT_EQ(health_of(address, ""), health::HealthCheckResponse::NOT_SERVING) << "it was never founded";
  Raw raw(address);
  grpc::ClientContext context;
  Raw::set_deadline(context);
  const auto stub = health::Health::NewStub(raw.channel());
  const auto watch = stub->Watch(&context, health::HealthCheckRequest());
  health::HealthCheckResponse told;
  ASSERT_TRUE(watch->Read(&told));
  EXPECT_EQ(told.status(), health::HealthCheckResponse::NOT_SERVING);
  MUST(admin::found_cluster({address}, {.limit = test::patience}));
  MUST(admin::wait_until_ready({address}, test::patience));
  EXPECT_EQ(health_of(address, ""), health::HealthCheckResponse::SERVING);
  ASSERT_TRUE(watch->Read(&told));
  EXPECT_EQ(told.status(), health::HealthCheckResponse::SERVING);
  MUST(alone->stop(NodeId(1)));
  ASSERT_TRUE(watch->Read(&told));
  EXPECT_EQ(told.status(), health::HealthCheckResponse::NOT_SERVING);
  EXPECT_FALSE(watch->Read(&told));
  EXPECT_EQ(watch->Finish().error_code(), grpc::StatusCode::UNAVAILABLE);
}

TEST_F(Face, HealthSaysServingForTheNodeAndItsServices) {
  for (const std::string service : {"", "riftkv.v1.KvService"})
    EXPECT_EQ(health_of(address(), service), health::HealthCheckResponse::SERVING) << service;
  Raw raw(address());
  const auto stub = health::Health::NewStub(raw.channel());
  grpc::ClientContext context;
  Raw::set_deadline(context);
  health::HealthCheckRequest request;
  request.set_service("no.such.Service");
  health::HealthCheckResponse response;
  EXPECT_EQ(stub->Check(&context, request, &response).error_code(), grpc::StatusCode::NOT_FOUND);
}

// Debian ships no header for the reflection protocol, so the request is encoded by hand:
// ListServices is its field 7.
TEST_F(Face, ReflectionListsTheServices) {
  Raw raw(address());
  grpc::GenericStub stub(raw.channel());
  grpc::CompletionQueue queue;
  const auto next = [&queue] {
    void* tag = nullptr;
    bool ok = false;
    return queue.Next(&tag, &ok) && ok;
  };
  grpc::ClientContext context;
  Raw::set_deadline(context);
  const auto call =
      stub.PrepareCall(&context, "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", &queue);
  call->StartCall(&queue);
  ASSERT_TRUE(next());
  grpc::Slice list(std::string("\x3a\x01*", 3));
  call->Write(grpc::ByteBuffer(&list, 1), &queue);
  ASSERT_TRUE(next());
  grpc::ByteBuffer answer;
  call->Read(&answer, &queue);
  ASSERT_TRUE(next());
  grpc::Slice text;
  ASSERT_TRUE(answer.DumpToSingleSlice(&text).ok());
  const std::string names(reinterpret_cast<const char*>(text.begin()), text.size());
  for (const std::string service : {"riftkv.v1.KvService", "riftkv.v1.AdminService", "grpc.health.v1.Health"}) {
    EXPECT_THAT(names, HasSubstr(service));
  }
  grpc::Status status;
  context.TryCancel();
  call->Finish(&status, &queue);
  next();
}

TEST_F(Face, HttpAnswersLivezReadyzMetricsAndStatus) {
  const std::string address = nodes_->node(NodeId(1)).http;
  EXPECT_THAT(http_get(address, "/livez"), HasSubstr("200 OK"));
  EXPECT_THAT(http_get(address, "/readyz"), HasSubstr("200 OK"));
  EXPECT_THAT(http_get(address, "/metrics"),
              testing::AllOf(HasSubstr("200 OK"), HasSubstr("text/plain; version=0.0.4"), HasSubstr("# TYPE rift")));
  EXPECT_THAT(http_get(address, "/status"), testing::AllOf(HasSubstr("200 OK"), HasSubstr("application/json")));
  EXPECT_THAT(http_get(address, "/"), HasSubstr("404 Not Found"));
}

TEST_F(Face, HttpAnswersWhateverItIsAsked) {
  const std::string address = nodes_->node(NodeId(1)).http;
  EXPECT_THAT(http(address, "GET /metrics?x=y"), testing::AllOf(HasSubstr("200 OK"), HasSubstr("# TYPE rift")));
  const std::string head = http(address, "HEAD /livez");
  EXPECT_THAT(head, testing::AllOf(HasSubstr("200 OK"), HasSubstr("Content-Length: 6"), testing::EndsWith("\r\n\r\n")));
  for (const std::string method : {"POST", "PUT", "OPTIONS", "get", "GETS", "\xff"})
    EXPECT_THAT(http(address, method + " /livez"), testing::AllOf(HasSubstr("405 "), HasSubstr("Allow: GET, HEAD")));
  EXPECT_THAT(http(address, "GET /" + std::string(20'000, 'x')), HasSubstr("414 URI Too Long"));
  EXPECT_THAT(http(address, "GET /livez HTTP/1.1\r\nCookie: " + std::string(20'000, 'x')), HasSubstr("431 "));
  const std::string status = http_get(address, "/status");
  EXPECT_EQ(test::schema_error(status.substr(status.find("\r\n\r\n")), "node_status"), "");
}

TEST_F(Face, KeyspacesTakeTheDefaultsOfTheirMode) {
  nodes_->create({.name = "bank", .mode = Mode::cp});
  nodes_->create({.name = "carts", .mode = Mode::ap});
  const topology::Keyspace bank = *nodes_->keyspace("bank");
  EXPECT_EQ(bank.copies, 3U);
  EXPECT_EQ(bank.partitions.size(), 1U);
  EXPECT_EQ(bank.read, Level::majority);
  EXPECT_EQ(bank.write, Level::majority);
  EXPECT_EQ(bank.durability, topology::Durability::fsync);
  const topology::Keyspace carts = *nodes_->keyspace("carts");
  EXPECT_EQ(carts.copies, 3U);
  EXPECT_EQ(carts.partitions.size(), 16U);
  EXPECT_EQ(carts.read, Level::one);
  EXPECT_EQ(carts.write, Level::one);
  EXPECT_EQ(carts.durability, topology::Durability::fsync);

  const auto client = nodes_->client();
  const Answer cp = client->put("bank", "k", "v");
  EXPECT_EQ(cp.receipt.asked, Level::majority);
  EXPECT_GE(cp.receipt.reached, Level::majority);
  EXPECT_GE(cp.receipt.acknowledged_by.size(), 2U);
  EXPECT_EQ(client->get("bank", "k").receipt.read_path, ReadPath::read_index);
  const Answer ap = client->put("carts", "k", "v");
  EXPECT_EQ(ap.receipt.asked, Level::one);
  EXPECT_GE(ap.receipt.reached, Level::one);
}

TEST_F(Face, TheCatalogHoldsTheAddressesTheNodesListenOn) {
  const auto catalog = MUST(AdminClient(address()).catalog());
  for (const auto& node : nodes_->plan().nodes) {
    const topology::Member* member = catalog.member(node.node);
    ASSERT_NE(member, nullptr);
    EXPECT_EQ(member->client_address, node.listen);
    EXPECT_EQ(member->peer_address, node.peer_listen);
  }
}

TEST_F(Face, ACleanStopKeepsTheIncarnationAndAKillDoesNot) {
  const NodeId id(2);
  const auto identity = [&] { return MUST(AdminClient(nodes_->node(id).listen, test::patience).identity()).identity; };
  const NodeIdentity before = identity();
  ASSERT_TRUE(nodes_->supervisor().stop(id));
  EXPECT_EQ(nodes_->report(id).exit_text, "exit status 0");
  ASSERT_TRUE(nodes_->supervisor().start(id));
  EXPECT_EQ(identity(), before);
  ASSERT_TRUE(nodes_->supervisor().kill(id));
  ASSERT_TRUE(nodes_->supervisor().start(id));
  const NodeIdentity after = identity();
  EXPECT_EQ(after.disk, before.disk);
  EXPECT_EQ(after.incarnation >> 32, (before.incarnation >> 32) + 1);
}

// The node's stderr is a pipe that nobody reads, as with a log collector that hangs. Requests must
// not wait for the log, and the node must report later how much it dropped.
TEST(Log, ThatNobodyReadsHoldsUpNoRequestAndSaysLaterWhatItLacks) {
  const Nodes cluster({.count = 1,
                       .before_start = "mkfifo \"$0.log\" && exec 2<>\"$0.log\"",
                       .seeded = {{.name = "bank", .mode = Mode::cp}}});
  const auto client = cluster.client_of(NodeId(1));
  AdminClient admin(cluster.node(NodeId(1)).listen, test::patience);
  // Each round logs 20 KiB. The pipe takes 64 KiB, and 1 MiB may wait in the node.
  for (int i = 0; i < 60; ++i) {
    const std::string name = "k" + std::to_string(i);
    MUST(admin.create_keyspace({.name = name, .mode = Mode::cp, .partitions = limits::partitions_per_keyspace_max}));
    MUST(admin.drop_keyspace(name));
  }
  EXPECT_TRUE(client->put("bank", "k", "v").is_done());
  const int pipe = ::open((cluster.folder().path() + "/start-rift.log").c_str(), O_RDONLY | O_NONBLOCK);
  std::string text;
  EXPECT_TRUE(test::eventually([&] {
    std::string more(1 << 16, '\0');
    const ssize_t size = ::read(pipe, more.data(), more.size());
    text.append(more, 0, size > 0 ? static_cast<std::size_t>(size) : 0);
    return text.find("lines dropped") != std::string::npos;
  }));
  EXPECT_THAT(text, testing::ContainsRegex("log.dropped [1-9][0-9]* lines dropped"));
  ::close(pipe);
}

}  // namespace
}  // namespace rift::face_test
