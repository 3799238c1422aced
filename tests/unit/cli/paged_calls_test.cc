// A node answers each step in time, but needs longer than the deadline for all. Then it is silent.
#include <gmock/gmock.h>

#include <thread>

#include "tests/unit/api_client/fake_node.h"
#include "tests/unit/cli/run_rift.h"

namespace rift::cli {
namespace {

Ran run_slow_steps(std::vector<std::string> words) {
  FakeCluster cluster;
  cluster.front().set_script([](const Request& request) -> std::optional<Response> {
    if (request.key.size() == 45) return std::nullopt;
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    Response page = refuse(request.id, Code::ok, "");
    page.results.emplace().next_key = request.key.to_string() + "k";
    page.results->deleted = 10;
    return page;
  });
  words.insert(words.end(), {"--ks", "bank", "--deadline", "2s", "--endpoints", cluster.address()});
  return run_rift(std::move(words));
}

TEST(PagedCalls, ARangeDeleteHasTheDeadlineForEachStep) {
  const Ran ran = run_slow_steps({"del", "--all"});
  EXPECT_EQ(ran.exit, 3);
  EXPECT_THAT(ran.out + ran.err, testing::ContainsRegex("keys deleted so far: 450.*--deadline"));
}

TEST(PagedCalls, AScanHasTheDeadlineForEachEmptyPage) {
  const Ran ran = run_slow_steps({"scan"});
  EXPECT_THAT(ran.out + ran.err, testing::ContainsRegex("0 keys found in 45 steps.*--deadline"));
}

}  // namespace
}  // namespace rift::cli
