#include "plain_client.h"

namespace rift {
namespace {

TEST(Api, ATxnWithoutRoomForItsValuesDoesNotRun) {
  FakeCluster cluster;
  cluster.stop(1);
  cluster.start(1, 0, 64 * limits::kibi);
  v1::PipeRequest batch;
  batch.add_ids(1);
  v1::Operation& txn = *batch.add_operations();
  txn.set_keyspace("bank");
  txn.mutable_txn()->add_then_steps()->mutable_get();
  txn.mutable_txn()->add_then_steps()->mutable_put();
  for (auto& step : *txn.mutable_txn()->mutable_then_steps()) step.set_key("k");

  Plain plain(cluster.address());
  EXPECT_EQ(plain.execute(txn).code(), "overloaded");
  grpc::ClientContext context;
  const auto stream = plain.stub->Pipe(&context);
  v1::PipeResponse response;
  ASSERT_TRUE(stream->Write(batch));
  ASSERT_TRUE(stream->Read(&response));
  EXPECT_EQ(response.replies(0).code(), "overloaded");
  EXPECT_EQ(response.replies(0).outcome(), v1::OUTCOME_NOT_DONE);
  stream->WritesDone();
  EXPECT_TRUE(stream->Finish().ok());
  EXPECT_TRUE(cluster.front().seen().empty());
}

}  // namespace
}  // namespace rift
