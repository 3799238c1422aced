#include <gtest/gtest.h>

#include <grpcpp/create_channel.h>

#include <atomic>
#include <thread>

#include "api/backlog.h"
#include "client/client.h"
#include "client/lock.h"
#include "fake_node.h"
#include "riftkv/v1/kv.grpc.pb.h"

namespace rift {
namespace {

namespace v1 = riftkv::v1;

Response told(std::uint64_t revision, std::string value = "v") {
  Response response;
  response.more = true;
  Results& results = response.results.emplace();
  results.revision = Revision(revision);
  results.events.push_back(Event{.kind = Event::Kind::put,
                                 .revision = Revision(revision),
                                 .key = "k",
                                 .value = Bytes(std::move(value)),
                                 .version = {.create_revision = Revision(1), .modify_revision = Revision(revision)}});
  return response;
}

Response stands(std::uint64_t revision) {
  Response response;
  response.more = true;
  response.results.emplace().revision = Revision(revision);
  return response;
}

// Answers a new watch at once with its position, as a node does.
Script stand_at(std::uint64_t revision) {
  return [revision](const Request& request) -> std::optional<Response> {
    if (request.verb != Verb::watch) return refuse(request.id, Code::unsupported, "only watches");
    const Revision from = request.operands->revision;
    return stands(from == Revision() ? revision : from.value() - 1);
  };
}

// Collects what a client's watch delivers, so that the test can wait for it.
class Inbox {
 public:
  WatchCallbacks callbacks() {
    return {.on_batch = [this](const caller::WatchBatch& batch) { take(batch); },
            .on_end = [this](Response response) { end(std::move(response)); }};
  }
  // Waits for `count` events.
  std::vector<Event> wait(std::size_t count) {
    Lock lock(mutex_);
    while (events_.size() < count && !ended_) changed_.wait(mutex_);
    return events_;
  }
  Response wait_for_end() {
    Lock lock(mutex_);
    while (!ended_) changed_.wait(mutex_);
    return *ended_;
  }

 private:
  void take(const caller::WatchBatch& batch) {
    Lock lock(mutex_);
    events_.insert(events_.end(), batch.events.begin(), batch.events.end());
    changed_.notify_all();
  }
  void end(Response response) {
    Lock lock(mutex_);
    ended_ = std::move(response);
    changed_.notify_all();
  }
  Mutex mutex_;  // the client's thread delivers, the test waits
  CondVar changed_;
  std::vector<Event> events_ GUARDED_BY(mutex_);
  std::optional<Response> ended_ GUARDED_BY(mutex_);
};

TEST(ClientWatch, EventsArriveAsTheNodeToldThem) {
  FakeCluster cluster;
  cluster.front().set_script(stand_at(4));
  const auto client = cluster.connect();
  Inbox inbox;
  const auto handle = client->watch({.keyspace = "bank", .first = "k", .single_key = true}, inbox.callbacks());
  while (cluster.front().seen().empty()) {
  }
  cluster.front().tell(told(5, "five"));
  cluster.front().tell(told(7, "seven"));
  const auto events = inbox.wait(2);
  ASSERT_EQ(events.size(), 2U);
  EXPECT_EQ(events[0].revision, Revision(5));
  EXPECT_EQ(events[0].key, Bytes("k"));
  EXPECT_EQ(events[1].value, Bytes("seven"));
  EXPECT_EQ(events[1].version.modify_revision, Revision(7));
  const Request request = cluster.front().seen().front();
  EXPECT_EQ(request.verb, Verb::watch);
  EXPECT_TRUE(request.operands->single_key);
}

TEST(ClientWatch, ANodeThatGoesIsReplacedByAnotherFromTheNextRevision) {
  FakeCluster cluster(2);
  for (const std::uint32_t n : {1U, 2U}) cluster.front(n).set_script(stand_at(0));
  const auto client = cluster.connect({.endpoints = {cluster.address(1), cluster.address(2)}});
  Inbox inbox;
  const auto handle = client->watch({.keyspace = "bank", .from = Revision(1)}, inbox.callbacks());
  std::uint32_t serving = 0;
  while (serving == 0) {
    for (const std::uint32_t n : {1U, 2U}) {
      if (!cluster.front(n).seen().empty()) serving = n;
    }
  }
  const std::uint32_t other = 3 - serving;
  cluster.front(serving).tell(told(1));
  ASSERT_EQ(inbox.wait(1).size(), 1U);
  cluster.stop(serving);
  while (cluster.front(other).seen().empty()) {
  }
  EXPECT_EQ(cluster.front(other).seen().front().operands->revision, Revision(2));
  cluster.front(other).tell(told(2));
  EXPECT_EQ(inbox.wait(2).size(), 2U);
}

// The client learns of its cluster only through the watch. All cluster maps that it gets are those
// of another cluster.
TEST(ClientWatch, AClientThatOnlyWatchesKeepsItsCluster) {
  FakeCluster cluster;
  cluster.front().set_script(stand_at(0));
  const auto client = cluster.connect();
  Inbox inbox;
  const auto handle = client->watch({.keyspace = "bank", .from = Revision(1)}, inbox.callbacks());
  while (cluster.front().seen().empty()) {
  }
  cluster.front().tell(told(1));
  ASSERT_EQ(inbox.wait(1).size(), 1U);
  cluster.admin().set_catalog(MUST(topology::found({9, 9}, {{NodeId(1), cluster.address(), "peer:1", {}}})));
  std::atomic<bool> is_over = false;
  std::thread node([&] {
    for (std::uint64_t revision = 2; !is_over; ++revision) {
      cluster.front().tell(told(revision));
      std::this_thread::sleep_for(milliseconds(200));
    }
  });
  EXPECT_FALSE(client->scan({.keyspace = "missing"})) << "it asks for the map until its deadline";
  is_over = true;
  node.join();
  EXPECT_EQ(client->catalog()->cluster, (ClusterId{1, 2}));
}

TEST(ClientWatch, CompactedEndsItByName) {
  FakeCluster cluster;
  cluster.front().set_script([](const Request& request) -> std::optional<Response> {
    Response response = refuse(request.id, Code::compacted, "gone");
    response.results.emplace().compacted = Revision(9);
    return response;
  });
  const auto client = cluster.connect();
  Inbox inbox;
  const auto handle = client->watch({.keyspace = "bank", .from = Revision(1)}, inbox.callbacks());
  const Response ended = inbox.wait_for_end();
  EXPECT_EQ(ended.code, Code::compacted);
  EXPECT_EQ(ended.results->compacted, Revision(9));
}

TEST(ClientWatch, LettingItGoTellsTheNode) {
  FakeCluster cluster;
  cluster.front().set_script(stand_at(1));
  const auto client = cluster.connect();
  Inbox inbox;
  auto handle = client->watch({.keyspace = "bank"}, inbox.callbacks());
  while (cluster.front().seen().empty()) {
  }
  cluster.front().tell(told(2));
  inbox.wait(1);
  handle.reset();
  while (cluster.front().cancels() == 0) {
  }
  cluster.front().tell(told(3));  // nobody receives it, and nothing breaks
  cluster.front().set_script({});
  EXPECT_TRUE(client->put("bank", "k", "v").is_done());
  EXPECT_EQ(inbox.wait(1).size(), 1U);
}

TEST(ApiWatch, AnyGrpcClientWatchesByACallOfItsOwn) {
  FakeCluster cluster;
  cluster.front().set_script(stand_at(3));
  const auto stub = v1::KvService::NewStub(grpc::CreateChannel(cluster.address(), grpc::InsecureChannelCredentials()));
  grpc::ClientContext context;
  v1::ExecuteRequest request;
  request.mutable_operation()->set_keyspace("bank");
  request.mutable_operation()->mutable_watch()->set_range(true);
  const auto stream = stub->Watch(&context, request);
  v1::ExecuteResponse response;
  ASSERT_TRUE(stream->Read(&response));
  EXPECT_EQ(response.reply().results().revision(), 3U);
  EXPECT_TRUE(response.reply().more());
  cluster.front().tell(told(4));
  ASSERT_TRUE(stream->Read(&response));
  ASSERT_EQ(response.reply().results().events_size(), 1);
  EXPECT_EQ(response.reply().results().events(0).revision(), 4U);
  Response last = refuse({}, Code::not_ready, "stops");
  cluster.front().tell(std::move(last));
  ASSERT_TRUE(stream->Read(&response));
  EXPECT_EQ(response.reply().code(), "not_ready");
  EXPECT_FALSE(stream->Read(&response));
  EXPECT_TRUE(stream->Finish().ok());
}

TEST(ApiWatch, ACallThatIsCancelledIsForgotten) {
  FakeCluster cluster;
  cluster.front().set_script(stand_at(3));
  const auto stub = v1::KvService::NewStub(grpc::CreateChannel(cluster.address(), grpc::InsecureChannelCredentials()));
  v1::ExecuteRequest request;
  request.mutable_operation()->set_keyspace("bank");
  request.mutable_operation()->mutable_watch();
  v1::ExecuteResponse response;
  std::size_t before = cluster.front().sinks();
  {
    grpc::ClientContext context;
    const auto stream = stub->Watch(&context, request);
    ASSERT_TRUE(stream->Read(&response));
    EXPECT_EQ(cluster.front().sinks(), before + 1);
    context.TryCancel();
    EXPECT_FALSE(stream->Read(&response));
    EXPECT_FALSE(stream->Finish().ok());
  }
  while (cluster.front().sinks() > before) {
  }
  grpc::ClientContext context;
  request.mutable_operation()->mutable_get();
  const auto stream = stub->Watch(&context, request);
  ASSERT_TRUE(stream->Read(&response));
  EXPECT_EQ(response.reply().code(), "invalid");
  EXPECT_TRUE(stream->Finish().ok());
}

TEST(ApiWatch, AReaderThatDoesNotReadIsEndedWithTheRevisionToResumeFrom) {
  FakeCluster cluster;
  cluster.front().set_script(stand_at(0));
  const auto stub = v1::KvService::NewStub(grpc::CreateChannel(cluster.address(), grpc::InsecureChannelCredentials()));
  grpc::ClientContext context;
  v1::ExecuteRequest request;
  request.mutable_operation()->set_keyspace("bank");
  request.mutable_operation()->mutable_watch()->set_range(true);
  const auto stream = stub->Watch(&context, request);
  v1::ExecuteResponse response;
  ASSERT_TRUE(stream->Read(&response));
  const std::string big(limits::mebi, 'x');
  std::uint64_t revision = 0;
  while (cluster.front().cancels() == 0) cluster.front().tell(told(++revision, big));
  std::uint64_t last = 0;
  while (stream->Read(&response) && response.reply().more()) last = response.reply().results().revision();
  EXPECT_EQ(response.reply().code(), "overloaded");
  EXPECT_EQ(response.reply().results().revision(), last);
  EXPECT_GT(last, 0U);
  EXPECT_LT(last, revision);
  EXPECT_TRUE(stream->Finish().ok());
}

// Answers to other clients use all the memory that the node has for answers.
class WithoutRoom : public testing::Test {
 protected:
  WithoutRoom() {
    const std::uint16_t port = cluster_.port();
    cluster_.stop(1);
    cluster_.start(1, port, 64 * limits::kibi);
    cluster_.front().set_script(stand_at(0));
  }
  FakeCluster cluster_;
  const std::string big_ = std::string(limits::mebi, 'x');
};

TEST_F(WithoutRoom, AWatchIsToldWhyItEndsAndWhereToGoOn) {
  const auto stub = v1::KvService::NewStub(grpc::CreateChannel(cluster_.address(), grpc::InsecureChannelCredentials()));
  grpc::ClientContext context;
  v1::ExecuteRequest request;
  request.mutable_operation()->set_keyspace("bank");
  request.mutable_operation()->mutable_watch()->set_range(true);
  const auto stream = stub->Watch(&context, request);
  v1::ExecuteResponse response;
  ASSERT_TRUE(stream->Read(&response));
  cluster_.front().tell(told(1));
  cluster_.front().tell(told(2, big_));
  ASSERT_TRUE(stream->Read(&response));
  EXPECT_EQ(response.reply().results().revision(), 1U);
  ASSERT_TRUE(stream->Read(&response));
  EXPECT_EQ(response.reply().code(), "overloaded");
  EXPECT_EQ(response.reply().why(), "this node's response buffer, which all clients share, is full");
  EXPECT_EQ(response.reply().hint(), "watch again from revision 2");
  EXPECT_EQ(response.reply().results().revision(), 1U);
  EXPECT_FALSE(stream->Read(&response));
}

TEST_F(WithoutRoom, TheSdkWatchesOnFromWhereItWas) {
  const auto client = cluster_.connect();
  Inbox inbox;
  const auto handle = client->watch({.keyspace = "bank", .from = Revision(1)}, inbox.callbacks());
  const auto asked = [&] {
    std::vector<Revision> revisions;
    for (const Request& request : cluster_.front().seen()) revisions.push_back(request.operands->revision);
    return revisions;
  };
  while (asked().empty()) {
  }
  cluster_.front().tell(told(1));
  cluster_.front().tell(told(2, big_));
  while (asked().size() < 2) {
  }
  EXPECT_EQ(asked().back(), Revision(2));
  cluster_.front().tell(told(2, "two"));
  const auto events = inbox.wait(2);
  ASSERT_EQ(events.size(), 2U);
  EXPECT_EQ(events[1].value, Bytes("two"));
}

TEST(ApiWatch, AStoppingServerEndsThemByName) {
  FakeCluster cluster;
  cluster.front().set_script(stand_at(3));
  const auto stub = v1::KvService::NewStub(grpc::CreateChannel(cluster.address(), grpc::InsecureChannelCredentials()));
  v1::Operation watch;
  watch.set_keyspace("bank");
  watch.mutable_watch()->set_range(true);
  v1::ExecuteRequest request;
  *request.mutable_operation() = watch;
  grpc::ClientContext call_context;
  call_context.set_deadline(std::chrono::system_clock::now() + seconds(20));
  const auto call = stub->Watch(&call_context, request);
  v1::ExecuteResponse told;
  ASSERT_TRUE(call->Read(&told));
  grpc::ClientContext pipe_context;
  pipe_context.set_deadline(std::chrono::system_clock::now() + seconds(20));
  const auto pipe = stub->Pipe(&pipe_context);
  v1::PipeRequest batch;
  batch.add_ids(7);
  *batch.add_operations() = watch;
  ASSERT_TRUE(pipe->Write(batch));
  v1::PipeResponse replies;
  ASSERT_TRUE(pipe->Read(&replies));

  std::thread stopping([&] { cluster.stop(1); });
  ASSERT_TRUE(call->Read(&told));
  EXPECT_EQ(told.reply().code(), "not_ready");
  EXPECT_FALSE(call->Read(&told));
  EXPECT_TRUE(call->Finish().ok());
  ASSERT_TRUE(pipe->Read(&replies));
  ASSERT_EQ(replies.ids_size(), 1);
  EXPECT_EQ(replies.ids(0), 7U);
  EXPECT_EQ(replies.replies(0).code(), "not_ready");
  EXPECT_FALSE(replies.replies(0).more());
  ASSERT_TRUE(pipe->Read(&replies));
  EXPECT_EQ(replies.closing().requests_taken(), 1U);
  EXPECT_TRUE(pipe->WritesDone());
  EXPECT_TRUE(pipe->Finish().ok());
  stopping.join();
  EXPECT_EQ(cluster.front().cancels(), 2U) << "the node is told";
}

TEST(Api, ExecuteRefusesAWatch) {
  FakeCluster cluster;
  const auto stub = v1::KvService::NewStub(grpc::CreateChannel(cluster.address(), grpc::InsecureChannelCredentials()));
  grpc::ClientContext context;
  v1::ExecuteRequest request;
  v1::ExecuteResponse response;
  request.mutable_operation()->set_keyspace("bank");
  request.mutable_operation()->mutable_watch();
  ASSERT_TRUE(stub->Execute(&context, request, &response).ok());
  EXPECT_EQ(response.reply().code(), "unsupported");
}

TEST(WatchBacklog, NamesNoRevisionThatItDoesNotKnow) {
  EXPECT_EQ(api::WatchBacklog(Revision(18)).refusal(RequestId(1)).results->revision, Revision(17));
  EXPECT_EQ(api::WatchBacklog(Revision(1)).refusal(RequestId(1)).results->revision, Revision(0));
  api::WatchBacklog from_now;
  EXPECT_FALSE(from_now.refusal(RequestId(1)).results);
  AdmittedAnswer answer;
  answer.response.results.emplace().revision = Revision(5);
  EXPECT_FALSE(from_now.admit(answer, api::watch_backlog_bytes_max + 1));
  EXPECT_TRUE(from_now.admit(answer, 0));
  EXPECT_EQ(from_now.refusal(RequestId(1)).results->revision, Revision(5));
}

}  // namespace
}  // namespace rift
