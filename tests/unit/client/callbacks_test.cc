#include "client/callbacks.h"

#include <gtest/gtest.h>

namespace rift::client {
namespace {

// How many of `due` callbacks one pass runs.
std::size_t run_in_one_pass(std::size_t due) {
  Callbacks callbacks;
  std::size_t run = 0;
  for (std::size_t i = 0; i < due; ++i)
    callbacks.end({.id = callbacks.add([&run](const Answer&) { ++run; }), .response = {}, .op = {}, .attempts = 0});
  callbacks.begin_pass();
  while (callbacks.run_due()) {
  }
  EXPECT_EQ(callbacks.has_due(), run < due);
  return run;
}

TEST(Callbacks, APassLeavesSomeForLaterButNoLongBacklog) {
  EXPECT_EQ(run_in_one_pass(100), 100U);
  EXPECT_EQ(run_in_one_pass(1000), 128U);
  EXPECT_GE(run_in_one_pass(50'000), 50'000U - 1024);
}

}  // namespace
}  // namespace rift::client
