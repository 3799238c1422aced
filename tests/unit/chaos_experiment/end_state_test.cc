#include "chaos/experiment/end_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/check/foreign.h"
#include "chaos/experiment/file.h"
#include "memory_system.h"

namespace rift::chaos::experiment {
namespace {

using std::chrono::seconds;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Each test writes one key and looks at it.
class AtTheEnd : public ::testing::TestWithParam<std::string> {
 protected:
  AtTheEnd() {
    MUST(system_.start(experiment_, [](Time, const Observation&) {}));
  }
  void write(const std::string& value) {
    caller::Operation request{.keyspace = GetParam(), .verb = Verb::put, .key = Bytes("k"), .value = Bytes(value)};
    system_.memory.submit({.client = 1, .node = NodeId(1), .request = std::move(request)},
                          [](const Response&, Time) {});
    history::Operation& op = history_.operations.emplace_back();
    op.keyspace = GetParam();
    op.kind = history::Kind::write;
    op.key = "k";
    op.value = value;
    op.outcome = rift::Outcome::done;
  }
  EndState read() { return read_end_state(system_, GetParam(), history_, seconds(1)); }

  const Experiment experiment_ = *parse_experiment("nodes = 3", "tea");
  MemorySystem system_;
  history::History history_;
};
INSTANTIATE_TEST_SUITE_P(Of, AtTheEnd, ::testing::Values("bank", "carts"),
                         [](const auto& keyspace) { return keyspace.param; });

TEST_P(AtTheEnd, TheValueOfEachKeyIsKnown) {
  write("a");
  const EndState end = read();
  EXPECT_EQ(end.trouble, "");
  EXPECT_EQ(end.owners, 3U);
  EXPECT_TRUE(check::digests_agree(end.digests));
  ASSERT_TRUE(end.values.has_value());
  EXPECT_EQ(end.values->at("k").front().value, "a");
  EXPECT_THAT(check::find_foreign_values(history_.operations, GetParam(), *end.values), IsEmpty());
  EXPECT_EQ(end.ledger.has_value(), GetParam() == "carts");
}

// If such a value were missing, its key would count as absent, and the write that it replaced as
// lost.
TEST_P(AtTheEnd, AValueThatNobodyWroteIsReadToo) {
  write("a");
  history_.operations.back().value = "b";
  const EndState end = read();
  ASSERT_TRUE(end.values.has_value());
  EXPECT_EQ(end.values->at("k").front().value, "a");
  EXPECT_EQ(check::find_foreign_values(history_.operations, GetParam(), *end.values).size(), 1U);
}

TEST_P(AtTheEnd, AnOwnerThatDoesNotAnswerLeavesTheValuesUnknown) {
  write("a");
  system_.unreadable = {NodeId(2)};
  const EndState end = read();
  EXPECT_FALSE(end.values.has_value());
  EXPECT_THAT(end.trouble, HasSubstr("n2: it does not answer"));
  EXPECT_GE(system_.now(), Time(seconds(1)));  // it might have come back
}

TEST_P(AtTheEnd, AKeyspaceThatIsGoneIsNamed) {
  system_.catalog.keyspaces.erase(GetParam());
  EXPECT_THAT(read().trouble, HasSubstr("no node knows the keyspace " + GetParam()));
}

}  // namespace
}  // namespace rift::chaos::experiment
