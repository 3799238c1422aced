#include "history/record.h"

#include <gtest/gtest.h>

namespace rift::history {
namespace {

const std::string keyspace = "bank";

Operation asked(Verb verb, const Condition& condition = {}, const Boxed<Operands>& operands = {}) {
  const Bytes key("k"), value("v");
  return record_of(
      {.keyspace = keyspace, .verb = verb, .key = key, .value = value, .condition = condition, .operands = operands});
}

Response done(std::uint64_t revision) {
  Response response;
  response.version.modify_revision = response.version.create_revision = Revision(revision);
  return response;
}

TEST(Record, NamesWhatWasAsked) {
  EXPECT_EQ(asked(Verb::get).kind, Kind::read);
  EXPECT_FALSE(asked(Verb::get).value.has_value());
  EXPECT_EQ(asked(Verb::put).kind, Kind::write);
  EXPECT_EQ(asked(Verb::put).value, "v");
  EXPECT_EQ(asked(Verb::put).key, "k");
  EXPECT_EQ(asked(Verb::put).keyspace, "bank");
  EXPECT_EQ(asked(Verb::del).kind, Kind::erase);
  EXPECT_EQ(asked(Verb::lock).value, "v");
  EXPECT_EQ(asked(Verb::scan).kind, Kind::other);
  EXPECT_EQ(asked(Verb::scan).value, "scan");
}

TEST(Record, KeepsTheOperandsThatCheckersNeed) {
  Boxed<Operands> operands;
  operands.ensure().delta = -3;
  operands.ensure().ttl = std::chrono::seconds(2);
  EXPECT_EQ(asked(Verb::increment, {}, operands).amount, -3);
  EXPECT_EQ(asked(Verb::lock, {}, operands).ttl, std::chrono::seconds(2));
}

TEST(Record, CallsACompareAndSetThatKnowsNoValueAWrite) {
  const auto kind = [](Condition::Kind condition) {
    return asked(Verb::cas, {.kind = condition, .value = Bytes("old")}).kind;
  };
  EXPECT_EQ(kind(Condition::Kind::value), Kind::cas);
  EXPECT_EQ(kind(Condition::Kind::absent), Kind::cas);
  EXPECT_EQ(kind(Condition::Kind::version), Kind::write);
  EXPECT_EQ(kind(Condition::Kind::exists), Kind::write);
  EXPECT_EQ(asked(Verb::cas, {.kind = Condition::Kind::value, .value = Bytes("old")}).expected, "old");
  EXPECT_FALSE(asked(Verb::cas, {.kind = Condition::Kind::absent, .value = {}}).expected.has_value());
}

TEST(Record, NotesWhatTheAnswerShowed) {
  Operation read = asked(Verb::get);
  Response answer = done(7);
  answer.found = true;
  answer.value = Bytes("now");
  note_answer(read, answer);
  EXPECT_EQ(read.value, "now");
  EXPECT_EQ(read.version, "7");
  EXPECT_EQ(read.revision, 7U);

  Operation sum = asked(Verb::increment);
  answer.value = Bytes("41");
  note_answer(sum, answer);
  EXPECT_TRUE(sum.has_seen);
  EXPECT_EQ(sum.seen, "41");

  Operation swap = asked(Verb::cas, {.kind = Condition::Kind::absent, .value = {}});
  answer.outcome = Outcome::not_done;
  answer.code = Code::condition_failed;
  answer.value = Bytes("other");
  note_answer(swap, answer);
  EXPECT_EQ(swap.seen, "other");
  EXPECT_EQ(swap.value, "v");
}

TEST(Record, TellsADeleteThatFoundNothing) {
  Operation nothing = asked(Verb::del);
  note_answer(nothing, done(0));
  EXPECT_TRUE(nothing.has_seen);
  Operation something = asked(Verb::del);
  note_answer(something, done(9));
  EXPECT_FALSE(something.has_seen);
  Response before_its_revision = done(0);
  before_its_revision.found = true;
  note_answer(something, before_its_revision);
  EXPECT_FALSE(something.has_seen);
}

// The SDK calls a read without an answer not done, for it changed nothing. A checker needs to know
// that it may have been carried out.
TEST(Record, CallsAnOperationWithoutAnAnswerUnknown) {
  Operation read = asked(Verb::get);
  Response answer;
  answer.outcome = Outcome::not_done;
  answer.code = Code::timeout;
  answer.found = true;
  answer.value = Bytes("must not be kept");
  note_answer(read, answer);
  EXPECT_EQ(read.outcome, Outcome::unknown);
  EXPECT_FALSE(read.value.has_value());
}

TEST(Record, KeepsTheLevelOfADegradedAnswer) {
  Operation read = asked(Verb::get);
  Response answer = done(1);
  answer.receipt.reached = Level::one;
  note_answer(read, answer);
  EXPECT_EQ(read.held, Level::unspecified);
  answer.receipt.degraded = true;
  note_answer(read, answer);
  EXPECT_EQ(read.held, Level::one);
}

TEST(Record, WritesVersionsOfBothModes) {
  EXPECT_EQ(version_text({}), "");
  EXPECT_EQ(version_text({.modify_revision = Revision(12)}), "12");
  EXPECT_EQ(version_text({.hlc = 255, .dot_node = NodeId(3), .dot_incarnation = 16, .dot_sequence = 9}), "ff.3.10.9");
}

}  // namespace
}  // namespace rift::history
