#include "chaos/live/programs.h"

#include <signal.h>

#include <chrono>
#include <fstream>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/cluster/folder.h"

namespace rift::chaos::live {
namespace {

using ::testing::HasSubstr;

constexpr auto patience = std::chrono::seconds(30);

// A history line of one write, with quotes for the shell.
std::string put(const std::string& value) {
  return R"('{"process":1,"type":"ok","f":"write","value":["k",")" + value + R"("],"start":1,"time":2}')";
}

Programs::Load load_of(const std::string& command) {
  return {.command = command, .endpoints = {{NodeId(1), "host:1"}, {NodeId(2), "host:2"}}, .keyspace = "carts"};
}

class ProgramsTest : public ::testing::Test {
 protected:
  // `command` must end with `done`, which tells the test that it has come so far.
  void start(const std::string& command) {
    const std::string done = "; touch " + folder_.path() + "/{node}.done; sleep 1000";
    const auto started = programs_.start(load_of(command + done));
    ASSERT_TRUE(started.has_value()) << started.error().detail;
    for (const char* node : {"n1", "n2"}) ASSERT_TRUE(await([&] { return exists(node + std::string(".done")); }));
  }
  bool exists(const std::string& name) const { return std::filesystem::exists(folder_.path() + "/" + name); }
  static bool await(const std::function<bool()>& condition) {
    const auto deadline = std::chrono::steady_clock::now() + patience;
    while (!condition()) {
      if (std::chrono::steady_clock::now() > deadline) return false;
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    return true;
  }

  cluster::test::Folder folder_;
  Programs programs_{{.folder = folder_.path(), .shared_dir = folder_.path() + "/shared"}};
};

TEST_F(ProgramsTest, RunOnceForEachNodeAndMayPrintTheirHistory) {
  start(R"(echo I begin; echo '{"level":"info"}'; echo )" + put("{node}.{endpoint}") + "; echo and go on");
  EXPECT_EQ(programs_.count_operations(), 2U);
  EXPECT_EQ(programs_.count_operations(), 2U) << "no line counts twice";
  const auto histories = programs_.stop(Time());
  ASSERT_TRUE(histories.has_value()) << histories.error().detail;
  ASSERT_EQ(histories->size(), 2U);
  for (std::size_t i = 0; i < 2; ++i) {
    const history::Operation& op = (*histories)[i].history.operations.at(0);
    const NodeId node(static_cast<std::uint32_t>(i) + 1);
    EXPECT_EQ(op.value, to_string(node) + ".host:" + std::to_string(i + 1));
    EXPECT_EQ(op.node, node);
    EXPECT_EQ(op.keyspace, "carts");
  }
}

TEST_F(ProgramsTest, MayWriteTheirHistoryWhereTheSdkDoes) {
  start("echo " + put("tea") + " > \"$RIFT_HISTORY\"; test \"$RIFT_ENDPOINTS\" = {endpoint}");
  const auto histories = programs_.stop(Time());
  ASSERT_TRUE(histories.has_value()) << histories.error().detail;
  EXPECT_EQ(histories->size(), 2U);
}

TEST_F(ProgramsTest, CountOnlyWhatTheyPrintOfAKeyThatTheSdkHasRecordedToo) {
  start("echo " + put("recorded") + " > \"$RIFT_HISTORY\"; echo " + put("printed"));
  const auto histories = MUST(programs_.stop(Time()));
  ASSERT_EQ(histories.size(), 2U);
  for (const auto& one : histories) EXPECT_EQ(one.history.operations.at(0).value, "printed");
}

TEST_F(ProgramsTest, AreAnErrorIfTheirOutputWasBuffered) {
  start("echo " + put("tea") + R"(; printf '{"process":1,"ty')");
  const auto histories = programs_.stop(Time());
  ASSERT_FALSE(histories.has_value());
  EXPECT_THAT(histories.error().detail, HasSubstr("flush after each line"));
}

TEST_F(ProgramsTest, GetTimeToPrintTheirLastLines) {
  const std::string script = folder_.path() + "/bot.sh";
  // The sleeps are short: one that is just starting misses the signal, and the trap waits for it.
  std::ofstream(script) << "last() { sleep 0.3; echo " << put("tea") << "; exit; }\ntrap last TERM\ntouch "
                        << folder_.path() << "/$1.done\nwhile :; do sleep 0.05; done\n";
  start("sh " + script + " {node}");
  const auto histories = programs_.stop(Time());
  ASSERT_TRUE(histories.has_value()) << histories.error().detail;
  EXPECT_EQ(histories->size(), 2U);
}

TEST_F(ProgramsTest, MayBeEndedInTheMiddleOfALineOfTheSdk) {
  start("(echo " + put("tea") + R"(; printf '{"process":1,"ty') > "$RIFT_HISTORY")");
  const auto histories = programs_.stop(Time());
  ASSERT_TRUE(histories.has_value()) << histories.error().detail;
  EXPECT_EQ(histories->at(0).history.operations.size(), 1U);
}

TEST_F(ProgramsTest, AreNamedWithTheLineThatIsWrong) {
  start("echo " + put("tea") + R"(; echo '{"process":1,"f":"write"}')");
  const auto histories = programs_.stop(Time());
  ASSERT_FALSE(histories.has_value());
  EXPECT_THAT(histories.error().detail, HasSubstr("program-1-n1.out: line 2: "));
}

TEST_F(ProgramsTest, AreAnErrorIfNoneRecordsAnything) {
  start("echo I do nothing");
  const auto histories = programs_.stop(Time());
  ASSERT_FALSE(histories.has_value());
  EXPECT_THAT(histories.error().detail, HasSubstr("the programs recorded no operations; their output is in "));
}

TEST_F(ProgramsTest, HaveBegunWhenEachHasAnOperation) {
  const std::string go = folder_.path() + "/go";
  start("(until [ {node} = n1 -o -e " + go + " ]; do sleep 0.05; done; echo " + put("tea") + ") & true");
  ASSERT_TRUE(await([&] { return programs_.count_operations() == 1; }));
  EXPECT_FALSE(MUST(programs_.check()));
  std::ofstream(go) << "now";
  EXPECT_TRUE(await([&] { return programs_.check().value_or(false); }));
}

TEST_F(ProgramsTest, NeedOneOperationByTheStartLimit) {
  Programs late({.folder = folder_.path(), .shared_dir = folder_.path() + "/shared", .start_limit = {}});
  MUST(late.start(load_of("sleep 1000")));
  const auto silent = late.check();
  ASSERT_FALSE(silent.has_value());
  EXPECT_THAT(silent.error().detail, HasSubstr("no operations within 0 s"));
  MUST(late.start(load_of("echo " + put("tea"))));
  EXPECT_TRUE(await([&] { return late.check().value_or(false); }));
}

TEST_F(ProgramsTest, AreAnErrorWithTheirStderrIfOneFails) {
  MUST(programs_.start(load_of(R"([ {node} = n1 ] && exit; seq 9999 >&2; printf 'no \033[2J tea\n' >&2; exit 7)")));
  ASSERT_TRUE(await([&] { return !programs_.check().has_value(); }));
  const std::string why = programs_.check().error().detail;
  EXPECT_THAT(why, HasSubstr("the program for n2 exited with status 7"));
  EXPECT_THAT(why, ::testing::EndsWith("9999\n  no ?[2J tea"));
  EXPECT_LT(why.size(), 3000U);
}

TEST_F(ProgramsTest, EndWithAllThatTheyHaveStarted) {
  // That of n2 leaves its process group.
  start("$([ {node} = n1 ] || echo setsid) sleep 1000 & echo $! > " + folder_.path() + "/{node}.pid; echo " +
        put("tea"));
  ASSERT_TRUE(programs_.stop(Time()).has_value());
  for (const char* node : {"n1.pid", "n2.pid"}) {
    const std::string stat = "/proc/" + std::to_string(std::stoi(folder_.read(node))) + "/stat";
    // Gone, or a zombie that nobody has waited for.
    EXPECT_TRUE(await([&] {
      std::string text;
      std::getline(std::ifstream(stat), text);
      return text.empty() || text.find(") Z ") != std::string::npos;
    }));
  }
}

}  // namespace
}  // namespace rift::chaos::live
