// A leader is paused (SIGSTOP) while another node takes its place. When it resumes, it still
// believes that it is the leader, because no tick has told it how much time has passed (trap 4).
#include <future>
#include <thread>

#include "tests/integration/nodes.h"

namespace rift::pause_test {
namespace {

using test::Nodes;

// The reads wait in the paused node's socket. After the pause the node may handle them before any
// message from its peers, and must not answer them from its old state.
TEST(Pause, AResumedLeaderDoesNotAnswerFromWhatItWas) {
  Nodes nodes(3);
  nodes.create({.name = "bank", .mode = Mode::cp});
  const auto writer = nodes.client();
  ASSERT_TRUE(writer->put("bank", "k", "0").is_done());
  int answered = 0;
  for (int round = 1; round <= 8; ++round) {
    const NodeId paused = nodes.next_leader("bank");
    const auto reader = nodes.client_of(paused, std::chrono::seconds(10), /*retry=*/false);
    ASSERT_TRUE(reader->get("bank", "k").is_done());  // connected, and served by the leader
    ASSERT_TRUE(nodes.supervisor().pause(paused));
    const std::string value = std::to_string(round);
    const Answer written = writer->put("bank", "k", value);
    ASSERT_TRUE(written.is_done()) << test::describe(written);
    std::vector<std::promise<Answer>> answers(50);
    for (auto& answer : answers) {
      reader->submit({.keyspace = "bank", .verb = Verb::get, .level = Level::majority, .key = Bytes("k")},
                     [&answer](Answer reply) { answer.set_value(std::move(reply)); });
    }
    ASSERT_TRUE(nodes.supervisor().resume(paused));
    for (auto& answer : answers) {
      const Answer read = answer.get_future().get();
      if (!read.is_done()) continue;  // a refusal is correct too
      ++answered;
      EXPECT_EQ(read.value.view(), value) << "round " << round << ", answered by " << to_string(read.receipt.served_by);
    }
  }
  // If all reads were refused, the test would prove nothing.
  EXPECT_GT(answered, 0);
}

}  // namespace
}  // namespace rift::pause_test
