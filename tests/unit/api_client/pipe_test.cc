// The Pipe stream, as a client without the SDK sees it.
#include "api/api.h"

#include "base/limits.h"
#include "fake_node.h"
#include "plain_client.h"
#include "riftkv/v1/kv.grpc.pb.h"
#include "rpc/pipe.h"

namespace rift {
namespace {

TEST(Api, PipeEndsAtABatchOfIdsWithoutMeasure) {
  FakeCluster cluster;
  Plain plain(cluster.address());
  grpc::ClientContext context;
  const auto stream = plain.stub->Pipe(&context);
  v1::PipeRequest flood;
  for (int i = 0; i < 100'000; ++i) flood.add_ids(1);
  ASSERT_TRUE(stream->Write(flood));
  v1::PipeResponse response;
  EXPECT_FALSE(stream->Read(&response));
  EXPECT_EQ(stream->Finish().error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_TRUE(cluster.front().seen().empty());
}

TEST(Api, PipeAnswersEveryIdOfAMalformedBatch) {
  FakeCluster cluster;
  Plain plain(cluster.address());
  grpc::ClientContext context;
  const auto stream = plain.stub->Pipe(&context);
  const auto exchange = [&](const v1::PipeRequest& request, const std::string& code) {
    ASSERT_TRUE(stream->Write(request));
    int left = request.ids_size();
    while (left > 0) {
      v1::PipeResponse response;
      ASSERT_TRUE(stream->Read(&response));
      ASSERT_EQ(response.ids_size(), response.replies_size());
      for (const v1::Reply& reply : response.replies()) EXPECT_EQ(reply.code(), code) << reply.why();
      left -= response.ids_size();
    }
    EXPECT_EQ(left, 0);
  };
  v1::PipeRequest odd;
  odd.add_ids(1);
  odd.add_ids(2);
  *odd.add_operations() = put("k", "v");
  exchange(odd, "invalid");

  v1::PipeRequest many;
  for (std::uint64_t i = 0; i <= limits::batch_ops_max; ++i) {
    many.add_ids(100 + i);
    *many.add_operations() = put("k", "v");
  }
  exchange(many, "too_large");

  v1::PipeRequest heavy;
  for (std::uint64_t i = 0; i < 5; ++i) {
    heavy.add_ids(10 + i);
    *heavy.add_operations() = put("k", std::string(limits::value_bytes_max, 'v'));
  }
  exchange(heavy, "too_large");
  EXPECT_TRUE(cluster.front().seen().empty());

  v1::PipeRequest good;
  good.add_ids(1);
  *good.add_operations() = put("k", "v");
  exchange(good, "ok");
  stream->WritesDone();
  EXPECT_TRUE(stream->Finish().ok());
}

TEST(Api, PipeNamesTheClusterOfTheNode) {
  FakeCluster cluster;
  const auto told = [&] {
    Plain plain(cluster.address());
    grpc::ClientContext context;
    const auto stream = plain.stub->Pipe(&context);
    stream->WaitForInitialMetadata();
    const auto& metadata = context.GetServerInitialMetadata();
    const auto said = metadata.find(rpc::pipe_accepted_key);
    EXPECT_NE(said, metadata.end());
    std::string cluster_id = said == metadata.end() ? "" : std::string(said->second.data(), said->second.size());
    stream->WritesDone();
    EXPECT_TRUE(stream->Finish().ok());
    return cluster_id;
  };
  EXPECT_EQ(told(), to_string(ClusterId{1, 2}));
  cluster.stop(1);
  cluster.admin().set_catalog({});
  cluster.start(1, 0);
  EXPECT_EQ(told(), to_string(ClusterId{}));
}

TEST(Api, PipeAnnouncesLargeAnswersAheadOfAllOfThem) {
  FakeCluster cluster;
  cluster.front().set_script([](const Request&) -> std::optional<Response> {
    Response response;
    response.value = Bytes(std::string(limits::value_bytes_max, 'v'));
    return response;
  });
  Plain plain(cluster.address());
  grpc::ClientContext context;
  const auto stream = plain.stub->Pipe(&context);
  v1::PipeRequest request;
  for (std::uint64_t id = 1; id <= 5; ++id) {
    request.add_ids(id);
    request.add_operations()->set_keyspace("bank");
    request.mutable_operations()->rbegin()->set_key("k");
    request.mutable_operations()->rbegin()->mutable_get();
  }
  ASSERT_TRUE(stream->Write(request));
  v1::PipeResponse response;
  ASSERT_TRUE(stream->Read(&response));
  ASSERT_EQ(response.coming_size(), 5);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(response.coming(i).id(), request.ids(i));
    EXPECT_GE(response.coming(i).bytes(), (static_cast<std::size_t>(i) + 1) * limits::value_bytes_max);
  }
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(stream->Read(&response));
    ASSERT_EQ(response.ids_size(), 1);
    EXPECT_EQ(response.ids(0), request.ids(i));
  }
  context.TryCancel();
  EXPECT_FALSE(stream->Finish().ok());
}

TEST(Api, PipeRefusesWhatIsPastTheConnectionsBytes) {
  FakeCluster cluster;
  cluster.front().set_script(no_answer);
  Plain plain(cluster.address());
  grpc::ClientContext context;
  const auto stream = plain.stub->Pipe(&context);
  v1::PipeRequest request;
  for (std::uint64_t i = 0; i < 3; ++i) {
    request.add_ids(i);
    *request.add_operations() = put("k", std::string(limits::value_bytes_max, 'v'));
  }
  ASSERT_TRUE(stream->Write(request));
  request.Clear();
  request.add_ids(7);
  *request.add_operations() = put("k", std::string(limits::value_bytes_max, 'v'));
  ASSERT_TRUE(stream->Write(request));
  v1::PipeResponse response;
  ASSERT_TRUE(stream->Read(&response));
  ASSERT_EQ(response.ids_size(), 1);
  EXPECT_EQ(response.ids(0), 7U);
  EXPECT_EQ(response.replies(0).code(), "overloaded");
  EXPECT_EQ(response.replies(0).outcome(), v1::OUTCOME_NOT_DONE);
  context.TryCancel();
  EXPECT_FALSE(stream->Finish().ok());
}

// A client sends reads and does not read the answers. Past the stream's limit, reads must be
// refused, but the results of writes must always be delivered.
TEST(Api, PipeRefusesWhatWasReadForAClientThatDoesNotRead) {
  FakeCluster cluster;
  const Bytes value(std::string(limits::value_bytes_max, 'v'));
  cluster.front().set_script([value](const Request& request) {
    Response response;
    response.id = request.id;
    response.found = true;
    response.value = value;
    if (request.verb == Verb::get) response.receipt.read_path = ReadPath::local;
    return std::optional(response);
  });
  Plain plain(cluster.address());
  grpc::ClientContext context;
  const auto stream = plain.stub->Pipe(&context);
  v1::PipeRequest request;
  constexpr std::uint64_t count = 100;
  for (std::uint64_t id = 1; id <= count; ++id) {
    request.add_ids(id);
    v1::Operation& operation = *request.add_operations();
    operation = put("k", "v");
    if (id % 2 == 0) operation.mutable_get();
  }
  ASSERT_TRUE(stream->Write(request));
  while (cluster.front().seen().size() < count) std::this_thread::yield();
  std::map<std::string, int> reads;
  std::map<std::string, int> writes;
  v1::PipeResponse response;
  for (std::uint64_t ended = 0; ended < count;) {
    ASSERT_TRUE(stream->Read(&response));
    for (int i = 0; i < response.ids_size(); ++i, ++ended)
      ++(response.ids(i) % 2 == 0 ? reads : writes)[response.replies(i).code()];
  }
  EXPECT_EQ(writes["ok"], 50);
  EXPECT_GT(reads["ok"], 0);
  EXPECT_GT(reads["overloaded"], 20);
  EXPECT_EQ(reads["ok"] + reads["overloaded"], 50);
  stream->WritesDone();
  EXPECT_TRUE(stream->Finish().ok());
}

TEST(Api, AnIdThatIsStillOpenEndsTheStream) {
  FakeCluster cluster;
  cluster.front().set_script(no_answer);
  Plain plain(cluster.address());
  grpc::ClientContext context;
  const auto stream = plain.stub->Pipe(&context);
  v1::PipeRequest request;
  request.add_ids(7);
  *request.add_operations() = put("k", "v");
  ASSERT_TRUE(stream->Write(request));
  stream->Write(request);
  v1::PipeResponse response;
  EXPECT_FALSE(stream->Read(&response));
  EXPECT_EQ(stream->Finish().error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(cluster.front().seen().size(), 1U);
}

// A Pipe with short calls for tests.
struct PlainPipe {
  explicit PlainPipe(Plain& plain) : stream(plain.stub->Pipe(&context)) {}
  void write(std::uint64_t id, const v1::Operation& operation) {
    v1::PipeRequest request;
    request.add_ids(id);
    *request.add_operations() = operation;
    EXPECT_TRUE(stream->Write(request));
  }
  v1::PipeResponse read() {
    v1::PipeResponse response;
    EXPECT_TRUE(stream->Read(&response));
    return response;
  }
  void expect_end() {
    EXPECT_TRUE(stream->WritesDone());
    v1::PipeResponse response;
    EXPECT_FALSE(stream->Read(&response));
    EXPECT_TRUE(stream->Finish().ok());
  }
  grpc::ClientContext context;
  std::unique_ptr<grpc::ClientReaderWriter<v1::PipeRequest, v1::PipeResponse>> stream;
};

// The server must send the node no new requests, and must wait for the answers to those that it has
// sent.
TEST(Api, AStoppingServerAnswersWhatItTookAndRefusesTheRest) {
  FakeCluster cluster;
  std::promise<void> arrived;
  std::promise<void> release;
  cluster.front().set_script([&](const Request& request) -> std::optional<Response> {
    if (request.key == Bytes("slow")) {
      arrived.set_value();
      release.get_future().wait();
    }
    return Response{};
  });
  Plain plain(cluster.address());
  PlainPipe busy(plain);
  PlainPipe idle(plain);
  for (PlainPipe* pipe : {&busy, &idle}) {
    pipe->write(1, put("k", "v"));
    EXPECT_EQ(pipe->read().replies(0).code(), "ok");
  }
  busy.write(2, put("slow", "v"));
  arrived.get_future().wait();
  std::thread stopping([&] { cluster.stop(1); });
  const v1::PipeResponse closing = idle.read();
  ASSERT_TRUE(closing.has_closing());
  EXPECT_EQ(closing.closing().requests_taken(), 1U);
  idle.expect_end();

  busy.write(3, put("k", "late"));
  const v1::PipeResponse refused = busy.read();
  ASSERT_EQ(refused.ids_size(), 1);
  EXPECT_EQ(refused.ids(0), 3U);
  EXPECT_EQ(refused.replies(0).code(), "not_ready");
  EXPECT_EQ(refused.replies(0).outcome(), v1::OUTCOME_NOT_DONE);
  EXPECT_EQ(plain.execute(put("k", "late")).code(), "not_ready");
  PlainPipe late(plain);
  EXPECT_TRUE(late.read().has_closing());
  late.expect_end();

  release.set_value();
  const v1::PipeResponse answered = busy.read();
  ASSERT_EQ(answered.ids_size(), 1);
  EXPECT_EQ(answered.ids(0), 2U);
  EXPECT_EQ(answered.replies(0).code(), "ok");
  const v1::PipeResponse last = busy.read();
  ASSERT_TRUE(last.has_closing());
  EXPECT_EQ(last.closing().requests_taken(), 3U);
  busy.expect_end();
  stopping.join();
  EXPECT_EQ(cluster.front().seen().size(), 3U) << "nothing that came late reached the node";
}

}  // namespace
}  // namespace rift
