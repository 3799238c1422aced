#include "health/health_log.h"

#include <gmock/gmock.h>

#include "tests/kit/kept_log.h"
#include "tests/unit/health/reported.h"

namespace rift::health {
namespace {

using kit::KeptLog;

TEST(HealthLog, TellsOfAFaultThatLastsOnceAMinute) {
  Reported sound(Mode::cp);
  Reported faulty(Mode::cp);
  faulty.isolate(n3);
  HealthLog faults;
  KeptLog log;
  for (int second = 0; second < 120; second += 2) {
    const bool is_isolated = second == 4 || (second >= 10 && second < 100 && second != 30);
    faults.note((is_isolated ? faulty : sound).status(n3), Time(std::chrono::seconds(second)), log);
  }
  EXPECT_THAT(log.events, testing::ElementsAre("health.isolated", "health.isolated", "health.ended"));
}

}  // namespace
}  // namespace rift::health
