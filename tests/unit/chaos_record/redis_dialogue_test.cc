#include "chaos/record/redis_dialogue.h"

#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text.h"

namespace rift::chaos::record {
namespace {

using ::testing::ElementsAre;

// Both arguments are lines, separated by '|'. The client pipelines all its commands, the replies
// arrive byte by byte, and then the connection closes.
std::vector<std::string> recorded(std::string_view commands, std::string_view replies, std::size_t url_database = 0) {
  std::vector<topology::KeyspaceSpec> databases{{.name = "bank"}, {.name = "carts"}, {.name = "sets"}};
  databases.back().merge = topology::Merge::set;
  std::vector<std::string> lines;
  RedisDialogue dialogue(databases, [&](const history::Operation& op) {
    lines.push_back(fmt::format("{} {}/{}={} {}", to_string(op.kind), op.keyspace.view(), op.key.view(),
                                op.value.value_or(op.seen.value_or("nil")).view(), to_string(op.outcome)));
    if (op.level != Level::unspecified) lines.back() += fmt::format(" at {}", to_string(op.level));
    if (op.ttl != Duration::zero()) lines.back() += fmt::format(" for {:.1f}", to_seconds(op.ttl));
  });
  dialogue.expect_database(url_database);
  for (const std::string_view line : split_list(commands, '|'))
    MUST(dialogue.from_client(std::string(line) + "\r\n", {}));
  for (const std::string_view line : split_list(replies, '|')) {
    for (const char byte : std::string(line) + "\r\n") MUST(dialogue.from_server({&byte, 1}, {}));
  }
  dialogue.end({});
  return lines;
}

TEST(RedisDialogue, PairsPipelinedCommandsWithTheirReplies) {
  EXPECT_THAT(
      recorded("HELLO 3|SET a 1 PX 500|MGET a b|INCR n|SETNX a 2|DEL a", "%1|+modules|*0|+OK|*2|$1|1|_|:7|:0|:1"),
      ElementsAre("write bank/a=1 done for 0.5", "read bank/a=1 done", "read bank/b=nil done", "incr bank/n=7 done",
                  "cas bank/a=2 not_done", "delete bank/a=nil done"));
}

TEST(RedisDialogue, ChargesAFailedHandshakeToTheDatabaseOfTheUrl) {
  EXPECT_THAT(recorded("PING|HELLO 3", "+PONG", 1), ElementsAre(::testing::StartsWith("other carts/")));
  EXPECT_THAT(recorded("PING|SET a 1", "+PONG", 1), ElementsAre("write bank/a=1 unknown"));
}

TEST(RedisDialogue, CallsAWriteNotDoneOnlyIfThatIsCertain) {
  EXPECT_THAT(recorded("SET a 1|SET a 2|MULTI|SET a 3|EXEC|SELECT 1|MULTI|SET a 4|EXEC",
                       "-REFUSED no|-UNKNOWN maybe|+OK|+QUEUED|-ERR the command ran, but"),
              ElementsAre("write bank/a=1 not_done", "write bank/a=2 unknown", "write bank/a=3 unknown",
                          "write carts/a=4 unknown"));
}

TEST(RedisDialogue, FollowsTheKeyspaceAndTheLevel) {
  EXPECT_THAT(recorded("AUTH carts x|RIFT.LEVEL one|GET a|RESET|GET b|SELECT 9|GET c|HELLO 3 AUTH carts x BAD|GET d",
                       "+OK|+OK|$-1|+RESET|$-1|-ERR|-ERR|-ERR|$-1"),
              ElementsAre("read carts/a=nil done at one", "read bank/b=nil done", "read carts/d=nil done"));
}

TEST(RedisDialogue, RecordsAReadWithAMaximumStalenessAtOne) {
  EXPECT_THAT(recorded("RIFT.LEVEL 1s|RIFT.LEVEL 25h|GET a|RIFT.LEVEL default|GET b", "+OK|-ERR|$-1|+OK|$-1"),
              ElementsAre("read bank/a=nil done at one", "read bank/b=nil done"));
}

TEST(RedisDialogue, TakesTheOutcomeOfQueuedCommandsFromExec) {
  EXPECT_THAT(recorded("MULTI|SET a 1|SELECT 1|DISCARD|MULTI|SET a 2|EXEC|MULTI|PING|INCR n|INCR a|EXEC",
                       "+OK|+QUEUED|-ERR|+OK|+OK|+QUEUED|*-1|+OK|+QUEUED|+QUEUED|+QUEUED|*3|+PONG|:1|-ERR"),
              ElementsAre("other bank/=SELECT not_done", "write bank/a=2 not_done", "incr bank/n=1 done",
                          "incr bank/a=nil not_done"));
}

TEST(RedisDialogue, NamesOnlyTheKeysThatAnUncheckedCommandMayHaveChanged) {
  EXPECT_THAT(recorded("RENAME a b|STRLEN c|APPEND d x|SET e 1 XX|EVAL s 1 f|EVALSHA s 1 g|INCR h|GET",
                       "+OK|:0|-REFUSED|+OK|-REFUSED by me|-NOSCRIPT No matching script|-UNSUPPORTED|-ERR"),
              ElementsAre("other bank/a=RENAME done", "other bank/b=RENAME done", "other bank/=STRLEN done",
                          "other bank/=APPEND not_done", "other bank/e=SET done", "other bank/f=EVAL unknown",
                          "other bank/=INCR not_done", "other bank/=GET not_done"));
}

TEST(RedisDialogue, ChecksSetsOnlyWhereTheyMerge) {
  EXPECT_THAT(recorded("SADD s x|SELECT 2|SADD s x y|SMEMBERS s|DEL s", ":1|+OK|:2|~2|$1|x|$1|y|:1"),
              ElementsAre("other bank/s=SADD done", "add sets/s=x done", "add sets/s=y done", "read sets/s=x y done",
                          "other sets/s=DEL done"));
}

TEST(RedisDialogue, DoesNotTakePublishedMessagesForReplies) {
  for (const char push : {'*', '>'}) {
    const std::string replies = fmt::format(
        "{0}3|+subscribe|+x|:1|{0}3|+subscribe|+y|:2|{0}3|+message|+x|+hi|{0}3|+unsubscribe|+x|:1|"
        "{0}3|+unsubscribe|+y|:0|*3|$7|message|_|_",
        push);
    EXPECT_THAT(recorded("SUBSCRIBE x y|UNSUBSCRIBE|MGET a b c", replies),
                ElementsAre("other bank/=SUBSCRIBE done", "other bank/=UNSUBSCRIBE done", "read bank/a=message done",
                            "read bank/b=nil done", "read bank/c=nil done"));
  }
}

TEST(RedisDialogue, CountsAnUnansweredHandshakeOnce) {
  EXPECT_THAT(recorded("PING|CLIENT SETNAME me|SELECT 1", "+PONG"), ElementsAre("other carts/=CLIENT unknown"));
}

TEST(ReplyReader, RefusesMalformedAndUnboundedReplies) {
  std::string deep;
  for (int i = 0; i < 1000; ++i) deep += "*1\r\n";
  std::string endless_line;
  endless_line.resize(9'000'000, '+');
  for (const std::string& bytes :
       std::vector<std::string>{"?1\r\n", "$-2\r\n", "*99999999999\r\n", ":x\r\n", deep, endless_line}) {
    ReplyReader reader;
    reader.add(bytes);
    EXPECT_FALSE(reader.next().has_value()) << bytes.substr(0, 20);
  }
}

}  // namespace
}  // namespace rift::chaos::record
