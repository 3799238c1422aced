#include "api/api.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>

#include "base/limits.h"
#include "fake_node.h"
#include "plain_client.h"
#include "riftkv/v1/kv.grpc.pb.h"

namespace rift {
namespace {

TEST(Api, ServesAnyGrpcClient) {
  FakeCluster cluster;
  Plain plain(cluster.address());
  EXPECT_EQ(plain.execute(put("k", "v")).outcome(), v1::OUTCOME_DONE);
  v1::Operation get;
  get.set_keyspace("bank");
  get.set_key("k");
  get.mutable_get();
  const v1::Reply reply = plain.execute(get);
  EXPECT_EQ(reply.code(), "ok");
  EXPECT_EQ(reply.value(), "v");
  EXPECT_EQ(reply.receipt().leader(), 1U);
}

TEST(Api, BadOperationsGetTypedReplies) {
  FakeCluster cluster;
  Plain plain(cluster.address());
  const auto expect = [&](const v1::Operation& operation, const std::string& code) {
    const v1::Reply reply = plain.execute(operation);
    EXPECT_EQ(reply.code(), code) << reply.why();
    EXPECT_EQ(reply.outcome(), v1::OUTCOME_NOT_DONE);
    EXPECT_FALSE(reply.why().empty());
  };
  expect(v1::Operation(), "invalid");
  expect(put("", "v"), "invalid");
  expect(put(std::string(limits::key_bytes_max + 1, 'k'), "v"), "too_large");
  expect(put("k", std::string(limits::value_bytes_max + 1, 'v')), "too_large");
  v1::Operation operation = put("k", "v");
  operation.clear_verb();
  expect(operation, "invalid");
  operation = put("k", "v");
  operation.set_level(static_cast<v1::Level>(99));
  expect(operation, "invalid");
  operation = put("k", "v");
  operation.set_budget_ms(1'000'000'000'000'000'000ULL);
  expect(operation, "invalid");
  operation = put("k", "v");
  operation.set_keyspace(std::string(1000, 'x'));
  expect(operation, "unknown_keyspace");
  operation = put("k", "v");
  operation.mutable_compare_and_set()->set_value("v");
  expect(operation, "invalid");
  operation = put("k", "v");
  operation.mutable_op()->set_sequence(5);
  expect(operation, "invalid");
  EXPECT_EQ(plain.execute(put("k", "v")).code(), "ok");
}

TEST(Api, AMessageBeyondGrpcsLimitEndsTheCallOnly) {
  FakeCluster cluster;
  Plain plain(cluster.address());
  grpc::ClientContext context;
  v1::ExecuteRequest request;
  v1::ExecuteResponse response;
  *request.mutable_operation() = put("k", std::string(limits::grpc_message_bytes_max + 1, 'v'));
  EXPECT_EQ(plain.stub->Execute(&context, request, &response).error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_EQ(plain.execute(put("k", "v")).code(), "ok");
}

TEST(Api, GrpcsOwnDeadlineIsABudget) {
  FakeCluster cluster;
  Plain plain(cluster.address());
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + seconds(7));
  v1::ExecuteRequest request;
  v1::ExecuteResponse response;
  *request.mutable_operation() = put("k", "v");
  ASSERT_TRUE(plain.stub->Execute(&context, request, &response).ok());
  // Also if the operation itself has a longer budget: an answer after gRPC's deadline would not
  // arrive.
  request.mutable_operation()->set_budget_ms(30'000);
  grpc::ClientContext second;
  second.set_deadline(std::chrono::system_clock::now() + seconds(7));
  ASSERT_TRUE(plain.stub->Execute(&second, request, &response).ok());
  const auto seen = cluster.front().seen();
  ASSERT_EQ(seen.size(), 2U);
  for (const Request& one : seen) {
    EXPECT_GT(one.budget, seconds(5));
    EXPECT_LT(one.budget, budget_to_pass_on(seconds(7)) + milliseconds(50)) << "the answer needs time for its way";
  }
}

TEST(Api, GarbageOnThePortIsHarmless) {
  FakeCluster cluster;
  for (const std::string& garbage :
       {std::string(4096, '\0'), std::string(4096, '\xff'), std::string("GET / HTTP/1.1\r\n\r\n"),
        std::string("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n") + std::string(4096, '\x7f')}) {
    const int descriptor = socket(AF_INET, SOCK_STREAM, 0);
    ASSERT_GE(descriptor, 0);
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(cluster.port());
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    ASSERT_EQ(connect(descriptor, reinterpret_cast<const sockaddr*>(&to), sizeof to), 0);
    ASSERT_GT(send(descriptor, garbage.data(), garbage.size(), MSG_NOSIGNAL), 0);
    shutdown(descriptor, SHUT_WR);
    char answer[256];
    while (recv(descriptor, answer, sizeof answer, 0) > 0) {
    }
    close(descriptor);
  }
  Plain plain(cluster.address());
  EXPECT_EQ(plain.execute(put("k", "v")).code(), "ok");
}

TEST(Api, ABusyPortIsOneClearError) {
  FakeCluster cluster;
  MapFront front(NodeId(1));
  MapAdmin admin(NodeId(1));
  const auto create = [&](const std::string& listen) {
    return api::Api::create({.listen = listen,
                             .client_address = {},
                             .peer_address = {},
                             .front = &front,
                             .post_admin = admin.post(),
                             .log = &cluster.log()});
  };
  const auto busy = create(cluster.address());
  ASSERT_FALSE(busy.has_value());
  EXPECT_EQ(busy.error().code, Code::io);
  EXPECT_EQ(busy.error().detail, "cannot listen on " + cluster.address() + ": Address already in use");
  EXPECT_EQ(create("nonsense").error().code, Code::invalid);
  EXPECT_EQ(create("127.0.0.1:port").error().code, Code::invalid);
}

TEST(Api, ManyUnaryCallsAtOnce) {
  FakeCluster cluster;
  Plain plain(cluster.address());
  grpc::CompletionQueue queue;
  struct Call {
    grpc::ClientContext context;
    v1::ExecuteResponse response;
    grpc::Status status;
    std::unique_ptr<grpc::ClientAsyncResponseReader<v1::ExecuteResponse>> reader;
  };
  constexpr std::size_t count = 1000;  // more calls than the server has posted slots for
  std::vector<Call> calls(count);
  for (std::size_t i = 0; i < count; ++i) {
    v1::ExecuteRequest request;
    *request.mutable_operation() = put(std::to_string(i), "v");
    calls[i].reader = plain.stub->AsyncExecute(&calls[i].context, request, &queue);
    calls[i].reader->Finish(&calls[i].response, &calls[i].status, &calls[i]);
  }
  for (std::size_t i = 0; i < count; ++i) {
    void* tag = nullptr;
    bool ok = false;
    ASSERT_TRUE(queue.Next(&tag, &ok));
    const auto* call = static_cast<Call*>(tag);
    EXPECT_TRUE(call->status.ok()) << call->status.error_message();
    EXPECT_EQ(call->response.reply().code(), "ok");
  }
  EXPECT_EQ(cluster.front().seen().size(), count);
  EXPECT_LE(cluster.front().batches().size(), count);
}

TEST(Api, ShutdownEndsOpenCallsAndIsBounded) {
  FakeCluster cluster;
  std::promise<void> arrived;
  int left = 2;
  cluster.front().set_script([&](const Request&) -> std::optional<Response> {
    if (--left == 0) arrived.set_value();
    return std::nullopt;
  });
  Plain plain(cluster.address());
  std::thread unary([&] {
    grpc::ClientContext context;
    v1::ExecuteRequest request;
    v1::ExecuteResponse response;
    *request.mutable_operation() = put("k", "v");
    EXPECT_EQ(plain.stub->Execute(&context, request, &response).error_code(), grpc::StatusCode::UNKNOWN);
  });
  grpc::ClientContext context;
  const auto stream = plain.stub->Pipe(&context);
  v1::PipeRequest request;
  request.add_ids(1);
  *request.add_operations() = put("k", "v");
  ASSERT_TRUE(stream->Write(request));
  arrived.get_future().wait();
  const auto begin = std::chrono::steady_clock::now();
  cluster.stop(1);
  EXPECT_LT(std::chrono::steady_clock::now() - begin, seconds(3));
  v1::PipeResponse response;
  EXPECT_FALSE(stream->Read(&response));
  EXPECT_FALSE(stream->Finish().ok());
  unary.join();
}

TEST(Api, ReflectionListsTheServices) {
  FakeCluster cluster;
  const auto channel = grpc::CreateChannel(cluster.address(), grpc::InsecureChannelCredentials());
  grpc::GenericStub stub(channel);
  grpc::CompletionQueue queue;
  const auto next = [&] {
    void* tag = nullptr;
    bool ok = false;
    return queue.Next(&tag, &ok) && ok;
  };
  grpc::ClientContext context;
  const auto stream =
      stub.PrepareCall(&context, "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", &queue);
  stream->StartCall(nullptr);
  ASSERT_TRUE(next());
  const grpc::Slice list_services(std::string("\x3a\x00", 2));  // field 7, an empty string
  stream->Write(grpc::ByteBuffer(&list_services, 1), nullptr);
  ASSERT_TRUE(next());
  grpc::ByteBuffer answer;
  stream->Read(&answer, nullptr);
  ASSERT_TRUE(next());
  grpc::Slice whole;
  ASSERT_TRUE(answer.DumpToSingleSlice(&whole).ok());
  const std::string text(reinterpret_cast<const char*>(whole.begin()), whole.size());
  for (const char* service : {"riftkv.v1.KvService", "riftkv.v1.AdminService", "grpc.health.v1.Health"}) {
    EXPECT_NE(text.find(service), std::string::npos) << service;
  }
  grpc::Status status;
  stream->WritesDone(nullptr);
  ASSERT_TRUE(next());
  stream->Finish(&status, nullptr);
  ASSERT_TRUE(next());
  EXPECT_TRUE(status.ok());
}

}  // namespace
}  // namespace rift
