// Exit codes and durations: what scripts rely on.
#include <gtest/gtest.h>

#include <fstream>

#include <nlohmann/json.hpp>

#include "base/units.h"
#include "cli/data/reply.h"
#include "kv/map_age.h"
#include "tests/json_schema.h"
#include "tests/places.h"

namespace rift::cli {
namespace {

TEST(ExitCode, FollowsTheOutcomeAndTellsAnUnreachableClusterApart) {
  Response response;
  EXPECT_EQ(exit_of(response), Exit::done);
  response.outcome = Outcome::not_done;
  response.code = Code::condition_failed;
  EXPECT_EQ(exit_of(response), Exit::not_done);
  response.code = Code::unreachable;
  EXPECT_EQ(exit_of(response), Exit::unreachable);
  response.outcome = Outcome::unknown;
  response.code = Code::timeout;
  EXPECT_EQ(exit_of(response), Exit::unknown);
}

TEST(ExitCode, OfAnErrorIsNeverNotDoneUnlessThatIsProved) {
  EXPECT_EQ(exit_of(Error{Code::already_exists, ""}), Exit::not_done);
  EXPECT_EQ(exit_of(Error{Code::unreachable, ""}), Exit::unreachable);
  for (const Code code : {Code::timeout, Code::disconnected, Code::leadership_lost, Code::level_missed}) {
    EXPECT_EQ(exit_of(Error{code, ""}), Exit::unknown) << to_string(code);
  }
}

struct Printed {
  std::string out;
  std::string err;
};

Printed printed(Format format, const Show& show, const Response& response) {
  testing::internal::CaptureStdout();
  testing::internal::CaptureStderr();
  const Console console(format);
  console.print(reply_output(console, show, response));
  std::fflush(stdout);
  Printed text;
  text.out = testing::internal::GetCapturedStdout();
  text.err = testing::internal::GetCapturedStderr();
  return text;
}

Printed printed(Format format, std::string_view verb, const Response& response) {
  return printed(format, Show{.name = verb, .key = "k", .is_read = verb == "get"}, response);
}

std::string shown(Format format, const std::string& hint) {
  Response response;
  response.outcome = Outcome::not_done;
  response.code = Code::level_unreachable;
  response.hint = hint;
  const Printed text = printed(format, "put", response);
  return text.out + text.err;
}

// The answer to an ap write whose receipt has a value in each field.
Response told_in_full() {
  Response response;
  response.version = {.hlc = 77, .dot_node = NodeId(1), .dot_incarnation = 2, .dot_sequence = 3};
  response.receipt.asked = response.receipt.reached = Level::one;
  response.receipt.acknowledged_by = {NodeId(1)};
  response.receipt.hints_left = 2;
  response.receipt.hinted = {NodeId(4), NodeId(5)};
  response.receipt.superseded = true;
  response.receipt.superseded_by = {.hlc = 99, .dot_node = NodeId(3), .dot_incarnation = 4, .dot_sequence = 5};
  response.receipt.degraded = true;
  response.receipt.teaching = {.sloppy = true, .wall_clock = false, .no_durability = true};
  response.receipt.epoch = MapEpoch(4);
  response.receipt.map_age = std::chrono::seconds(12);
  return response;
}

TEST(Receipt, JsonFitsItsSchemaAndLeavesNothingOut) {
  std::ifstream file(places::source_dir() + "/docs/schemas/reply.json");
  const test::JsonSchema schema(nlohmann::json::parse(file));
  const auto full = nlohmann::json::parse(printed(Format::json, "put", told_in_full()).out);
  EXPECT_EQ(schema.check(full), "");
  const auto& receipt = full.at("receipt");
  EXPECT_EQ(receipt.at("hinted"), nlohmann::json::array({4, 5}));
  EXPECT_EQ(receipt.at("superseded_by").at("hlc"), "99");
  EXPECT_EQ(receipt.at("degraded"), true);
  EXPECT_EQ(full.at("token"), "4d-1-2-3");
  EXPECT_EQ(receipt.at("teaching"), nlohmann::json::array({"sloppy", "no_durability"}));
  EXPECT_EQ(receipt.at("map_age_ms"), 12'000.0);
  const auto plain = nlohmann::json::parse(printed(Format::json, "get", Response()).out);
  EXPECT_EQ(schema.check(plain), "");
  EXPECT_FALSE(plain.at("receipt").contains("superseded_by"));
}

TEST(Receipt, TextSaysWhatTheAnswerIsWorth) {
  const Printed write = printed(Format::text, "put", told_in_full());
  for (const char* part :
       {"read token 4d-1-2-3", "hints stored for n4, n5", "superseded by a newer version (written by n3)"})
    EXPECT_NE(write.out.find(part), std::string::npos) << part << " in " << write.out;
  EXPECT_EQ(write.out.find("hlc"), std::string::npos) << write.out;
  Response read = told_in_full();
  read.found = true;
  read.value = "tea";
  const Printed text = printed(Format::text, "get", read);
  EXPECT_EQ(text.out, "tea\n") << "the value alone, for scripts";
  for (const Printed& both : {write, text}) {
    for (const char* part :
         {"degraded", "teaching keyspace: --sloppy", "teaching keyspace: --durability none", "by a quorum for 12 s"})
      EXPECT_NE(both.err.find(part), std::string::npos) << part << " in " << both.err;
  }
  EXPECT_EQ(printed(Format::text, "put", Response()).err, "");
}

TEST(Receipt, OfLaterPagesRepeatsNoRemark) {
  Response page = told_in_full();
  page.results.emplace();
  page.receipt.read_path = ReadPath::local;
  const std::string first = printed(Format::text, Show{.name = "scan"}, page).err;
  for (const char* part : {"may be stale", "teaching keyspace: --sloppy", "by a quorum for 12 s"})
    EXPECT_NE(first.find(part), std::string::npos) << part << " in " << first;
  EXPECT_EQ(printed(Format::text, Show{.name = "scan", .is_next_page = true}, page).err, "");
}

Response read_at_one() {
  Response read;
  read.found = true;
  read.value = "old";
  read.receipt.served_by = NodeId(3);
  read.receipt.read_path = ReadPath::local;
  return read;
}

TEST(ReadOfOneCopy, SaysThatItMayBeStaleAndSinceWhen) {
  using namespace std::chrono_literals;
  Response read = read_at_one();
  const std::string start = "may be stale: n3 read only its local replica, ";
  const auto said = [&](std::string_view verb = "get") { return printed(Format::text, verb, read); };
  EXPECT_EQ(said().out, "old\n");
  EXPECT_EQ(said().err.find("n3 did not ask the other replicas: any read at ONE may be stale\n"), 0U) << said().err;
  read.receipt.map_age = 12s;
  EXPECT_EQ(said().err.find(start + "and has not reached a quorum for 12 s"), 0U) << said().err;
  read.receipt.map_age = Duration::max();
  EXPECT_EQ(said().err.find(start + "and has not reached a quorum since it started"), 0U) << said().err;
  read.receipt.staleness_bound = 3310ms;  // a bound is rounded up
  EXPECT_EQ(said().err.find(start + "which is at most 3.4 s behind"), 0U) << said().err;
  read.receipt.read_path = ReadPath::read_index;
  read.receipt.map_age = 0s;
  EXPECT_EQ(said().err, "");
}

TEST(ReadOfOneCopy, PromisesAFreshReadAtMajorityOnlyInCp) {
  Response ap = read_at_one(), cp = ap, sloppy = ap;
  cp.receipt.term = Term(2);
  sloppy.receipt.teaching.sloppy = true;
  const auto says = [](const Response& read, const char* words) {
    return printed(Format::text, "get", read).err.find(words) != std::string::npos;
  };
  EXPECT_TRUE(says(cp, "use -c majority for a read that is never stale"));
  EXPECT_TRUE(says(ap, "read with -c all in ap"));
  EXPECT_FALSE(says(ap, "never stale"));
  EXPECT_TRUE(says(sloppy, "any level can miss"));
  EXPECT_FALSE(says(sloppy, "-c "));
}

TEST(ReadOfOneCopy, NamesItsStalenessInJson) {
  std::ifstream file(places::source_dir() + "/docs/schemas/reply.json");
  const test::JsonSchema schema(nlohmann::json::parse(file));
  Response read = read_at_one();
  const auto receipt = [&] {
    const auto reply = nlohmann::json::parse(printed(Format::json, "get", read).out);
    EXPECT_EQ(schema.check(reply), "");
    return reply.at("receipt");
  };
  EXPECT_EQ(receipt().at("staleness"), "unbounded");
  read.receipt.staleness_bound = std::chrono::milliseconds(80);
  EXPECT_EQ(receipt().at("staleness"), "bounded");
  EXPECT_EQ(receipt().at("staleness_bound_ms"), 80.0);
  read.receipt.read_path = ReadPath::quorum;
  EXPECT_FALSE(receipt().contains("staleness"));
}

TEST(Cas, ThatFailsShowsTheBeginningOfALongValue) {
  Response failed;
  failed.outcome = Outcome::not_done;
  failed.code = Code::condition_failed;
  failed.found = true;
  // The output is cut in the middle of the last letter.
  std::string value = std::string(199, 'a') + "\u00e4";
  value += std::string(1'000'000, 'b');
  failed.value = Bytes(value);
  const std::string text = printed(Format::text, "cas", failed).err;
  EXPECT_NE(text.find("  seen  " + std::string(199, 'a') + "...   (1000201 bytes; rift get shows the full value)\n"),
            std::string::npos)
      << text.substr(0, 400);
  EXPECT_LT(text.size(), 500U);
  EXPECT_EQ(nlohmann::json::parse(printed(Format::json, "cas", failed).out).at("value"), value);
  failed.value = "short";
  EXPECT_NE(printed(Format::text, "cas", failed).err.find("  seen  short\n"), std::string::npos);
}

TEST(Receipt, AnAgeThatIsNotKnownIsNoNumber) {
  Response response = told_in_full();
  response.receipt.map_age = map_age_unknown;
  const auto value = nlohmann::json::parse(printed(Format::json, "put", response).out);
  EXPECT_TRUE(value.at("receipt").at("map_age_ms").is_null()) << value;
  std::ifstream file(places::source_dir() + "/docs/schemas/reply.json");
  EXPECT_EQ(test::JsonSchema(nlohmann::json::parse(file)).check(value), "");
  const std::string text = printed(Format::text, "put", response).err;
  EXPECT_NE(text.find("cluster map has not been confirmed by a quorum since"), std::string::npos) << text;
  const auto unanswered = nlohmann::json::parse(printed(Format::json, "get", refuse({}, Code::unreachable, "")).out);
  EXPECT_TRUE(unanswered.at("receipt").at("map_age_ms").is_null()) << "no node has told one";
}

TEST(Hint, SaysTryOnceAndNamesLevelsAsTheOptionWantsThem) {
  EXPECT_NE(shown(Format::text, "try MAJORITY").find("  hint  try --level majority\n"), std::string::npos);
  EXPECT_NE(shown(Format::text, "use consistency level ONE").find("  hint  use --level one\n"), std::string::npos);
  EXPECT_NE(shown(Format::text, "try again later").find("  hint  try again later\n"), std::string::npos);
  EXPECT_NE(
      shown(Format::text, "ONE reads this, ALL does not").find("  hint  --level one reads this, --level all does"),
      std::string::npos);
  EXPECT_NE(shown(Format::text, "trying ALLOWED.").find("  hint  trying ALLOWED.\n"), std::string::npos);
  EXPECT_NE(shown(Format::json, "try MAJORITY").find("\"try --level majority\""), std::string::npos);
}

TEST(ParseDuration, NeedsAUnit) {
  using namespace std::chrono_literals;
  EXPECT_EQ(MUST(parse_duration("50ms")), 50ms);
  EXPECT_EQ(MUST(parse_duration("1.5s")), 1500ms);
  EXPECT_EQ(MUST(parse_duration("2m")), 2min);
  EXPECT_EQ(MUST(parse_duration("1h")), 1h);
  EXPECT_EQ(MUST(parse_duration("31622399999ms")), 366 * 24h - 1ms);
  EXPECT_EQ(MUST(parse_duration("0s")), 0s);
  for (const char* wrong : {"", "5", "s", "-1s", "1d", "1 s", "nan s", "infs", "9999999999s", "1ss"}) {
    EXPECT_FALSE(parse_duration(wrong)) << wrong;
  }
}

}  // namespace
}  // namespace rift::cli
