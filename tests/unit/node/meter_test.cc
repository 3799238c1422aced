#include "node/routing/meter.h"

#include <gmock/gmock.h>

#include "tests/kit/kept_log.h"
#include "tests/kit/node_ids.h"

namespace rift::node {
namespace {

TEST(Meter, LogsOneSlowRequestASecond) {
  using namespace std::chrono_literals;
  kit::KeptLog log;
  Meter meter(n1, 200ms, log);
  const auto is_logged = [&](Verb verb, Duration took, Duration ends) {
    Response response;
    meter.end({.kind = {.verb = verb}, .partition = PartitionId(2), .at = Time(ends - took)}, response, Time(ends));
    return !std::exchange(log.events, {}).empty();
  };
  EXPECT_FALSE(is_logged(Verb::put, 199ms, 1000ms));
  EXPECT_TRUE(is_logged(Verb::put, 200ms, 1000ms));
  EXPECT_FALSE(is_logged(Verb::get, 900ms, 1999ms));
  EXPECT_FALSE(is_logged(Verb::watch, 900ms, 2000ms));
  EXPECT_TRUE(is_logged(Verb::get, 900ms, 2000ms));
}

}  // namespace
}  // namespace rift::node
