// `rift chaos` and `rift check` as a user meets them: experiments from files, in the simulator and
// on real processes, with workloads and with a program of the user's own.
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "tests/e2e/lives.h"
#include "tests/integration/nodes.h"
#include "tests/integration/program.h"

namespace rift::chaos_test {
namespace {

using nlohmann::json;
using test::Finished;
using test::Folder;
using test::Program;
using test::read_text;
using test::schema_error;

std::string write_file(const Folder& folder, const std::string& name, const std::string& text) {
  const std::string path = folder.path() + "/" + name;
  std::ofstream(path) << text;
  return path;
}

TEST(Chaos, EveryVerbAnswersInItsSchema) {
  const Folder folder;
  const Program rift(folder);
  EXPECT_EQ(schema_error(rift.run({"chaos", "list", "-o", "json"}).out, "chaos_list"), "");
  EXPECT_EQ(schema_error(rift.run({"chaos", "doctor", "-o", "json"}).out, "chaos_doctor"), "");
  const std::string out = folder.path() + "/out";
  const Finished run = rift.run({"chaos", "run", "last-tea", "--on", "sim", "--out", out, "-o", "json"});
  EXPECT_EQ(run.exit, 0) << run.err;
  EXPECT_EQ(schema_error(run.out, "results"), "");
  EXPECT_EQ(schema_error(rift.run({"check", out + "/history.jsonl", "-o", "json"}).out, "check"), "");
  EXPECT_EQ(json::parse(run.out).at("rows").back().at("linearizable"), false) << "the tea was sold twice";
  const Finished matrix =
      rift.run({"chaos", "matrix", "--on", "sim", "--rows", "A1,c5-HALVES,A3", "--out", out, "-o", "json"});
  EXPECT_EQ(matrix.exit, 0) << matrix.err;
  EXPECT_EQ(schema_error(matrix.out, "chaos_matrix"), "");
  EXPECT_EQ(json::parse(matrix.out, nullptr, false).value("rows", json::array()).size(), 3U);
  const std::string page = read_text(out + "/index.html");
  EXPECT_NE(page.find("C5-halves/report.html"), std::string::npos);
  EXPECT_NE(page.find("<br>minority served"), std::string::npos) << "each figure has a line of its own";
}

TEST(Chaos, ANewFileExplainsItselfAndIsNeverReplaced) {
  const Folder folder;
  const Program rift(folder);
  const std::string path = folder.path() + "/mine.toml";
  EXPECT_EQ(rift.run({"chaos", "new", path}).exit, 0);
  EXPECT_NE(rift.run({"chaos", "explain", path}).out.find("the leader"), std::string::npos);
  const std::string before = read_text(path);
  EXPECT_EQ(rift.run({"chaos", "new", path, "--from", "C1"}).exit, 1);
  EXPECT_EQ(read_text(path), before);
}

TEST(Chaos, AWrongWordIsNamedWithItsPlaceAndTheNearestOne) {
  const Folder folder;
  const std::string path =
      write_file(folder, "mine.toml", "title = \"x\"\n[[step]]\nat = \"5s\"\ncut = \"leder / rest\"\n");
  const Finished finished = Program(folder).run({"chaos", "run", path, "--on", "sim"});
  EXPECT_EQ(finished.exit, 1);
  EXPECT_NE(finished.err.find(path + ":"), std::string::npos) << finished.err;
  EXPECT_NE(finished.err.find("did you mean 'leader'?"), std::string::npos) << finished.err;
}

TEST(Chaos, TheSameFileAndSeedGiveTheSameRunInTheSimulator) {
  const Folder folder;
  const Program rift(folder);
  for (const char* out : {"/a", "/b"}) {
    const Finished run =
        rift.run({"chaos", "run", "split-brain", "--on", "sim", "--seed", "7", "--out", folder.path() + out});
    EXPECT_EQ(run.exit, 0) << run.out;
  }
  EXPECT_EQ(read_text(folder.path() + "/a/results.json"), read_text(folder.path() + "/b/results.json"));
  EXPECT_EQ(read_text(folder.path() + "/a/history.jsonl"), read_text(folder.path() + "/b/history.jsonl"));
}

// The simulated TCP sends a lost packet again sooner than Linux does. There, the row can demand
// service too.
TEST(Chaos, TheSimulatedClusterServesWhileAFifthOfThePacketsIsLost) {
  const Folder folder;
  const Program rift(folder);
  std::string text = rift.run({"chaos", "show", "C12-loss-heavy"}).out;
  text.erase(text.find("majority = \"any\""));
  const std::string path = write_file(folder, "mine.toml", text);
  const Finished run =
      rift.run({"chaos", "run", path, "--on", "sim", "--repeat", "3", "--out", folder.path() + "/out"});
  EXPECT_EQ(run.exit, 0) << run.out << run.err;
}

// Each of these files made the judge accuse a cluster that had kept its promises.
TEST(Chaos, OrdinaryExperimentsAccuseNoCluster) {
  const std::string bank = "[[keyspace]]\nname = \"bank\"\n";
  const auto step = [](int at, int lasts, const std::string& action) {
    return "[[step]]\nat = \"" + std::to_string(at) + "s\"\nfor = \"" + std::to_string(lasts) + "s\"\n" + action + "\n";
  };
  const std::string cut = step(1, 6, "cut = \"n1 / rest\"");
  const std::string files[] = {
      bank + "partitions = 4\n",
      bank + "read = \"one\"\n[[load]]\nroaming = 2\n" + cut,
      bank + cut + step(9, 3, "pause = \"n3\"") + "[expect.bank]\nminority = \"refused\"\n",
      bank + cut + step(9, 4, "clock = \"n1\"\nby = \"+60s\"") + "[expect.bank]\nminority = \"refused\"\n",
      bank + step(1, 6, "kill = \"n5\"") + step(2, 3, "cut = \"majority / minority\""),
      bank + step(1, 6, "pause = \"n3\"") + step(2, 3, "delay = \"all\"\nby = \"5ms\""),
      cut + step(4, 6, "members = \"replace n1\""),
      bank + step(1, 8, "kill = \"n2\"") + step(2, 3, "delay = \"all\"\nby = \"5ms\"") +
          step(6, 6, "members = \"replace n2\""),
      bank + "durability = \"wal\"\n" + step(3, 1, "disk = \"all\"\ntrouble = \"power loss\""),
      "nodes = 3\n" + bank + step(1, 4, "members = \"add\"") + step(6, 4, "members = \"add\"")};
  const Folder folder;
  for (const std::string& text : files) {
    const std::string path = write_file(folder, "mine.toml", text);
    const Finished run = Program(folder).run({"chaos", "run", path, "--on", "sim", "--out", folder.path() + "/out"});
    EXPECT_EQ(run.exit, 0) << text << run.out << run.err;
    EXPECT_EQ(run.out.find("; the reasons are above"), std::string::npos) << run.out;
  }
}

// Each node gets a script that writes to a keyspace which no workload uses. All that it has started
// must end with the run.
TEST(Chaos, AProgramOfTheUsersIsRunOnEveryNodeJudgedAndEnded) {
  const Folder folder;
  const std::string script = write_file(folder, "bot.sh",
                                        "while true; do\n"
                                        "  " +
                                            places::rift_binary() +
                                            " incr --ks bank visits --via $1\n"
                                            "  " +
                                            places::rift_binary() +
                                            " put --ks carts cart:1 $(date +%s%N) --via $1\n"
                                            "done\n");
  const std::string path = write_file(folder, "mine.toml",
                                      "nodes = 3\nlength = \"8s\"\n[[load]]\ncommand = \"sh " + script +
                                          " {endpoint}\"\n[[step]]\nat = \"2s\"\nfor = \"2s\"\npause = \"follower\"\n");
  const std::string out = folder.path() + "/out";
  const Finished run = Program(folder).run({"chaos", "run", path, "--out", out, "-o", "json"});
  // 2: the machine was busy.
  EXPECT_TRUE(run.exit == 0 || run.exit == 2) << run.exit << run.out << run.err;
  EXPECT_TRUE(test::processes_of(script).empty());
  const std::string history = read_text(out + "/history.jsonl");
  EXPECT_NE(history.find(R"("f":"incr")"), std::string::npos) << run.err;
  EXPECT_NE(history.find(R"("f":"write")"), std::string::npos) << run.err;
}

// The rest of the matrix takes most of an hour: `rift chaos matrix`. On a busy machine the verdict
// may be INCONCLUSIVE, but never wrong.
TEST(Chaos, ASplitIsJudgedInBothModesOnRealProcesses) {
  const Folder folder;
  const Finished matrix =
      Program(folder).run({"chaos", "matrix", "--rows", "C3,A2-sticky", "--out", folder.path() + "/out", "-o", "json"});
  EXPECT_TRUE(matrix.exit == 0 || matrix.exit == 2) << matrix.out;
  for (const json& row : json::parse(matrix.out, nullptr, false).value("rows", json::array())) {
    const auto verdict = row.at("verdict").get<std::string>();
    EXPECT_TRUE(verdict == "PASS" || verdict == "EXPECTED" || verdict == "INCONCLUSIVE") << row;
    EXPECT_NE(row.at("proof"), "") << row;
  }
}

TEST(Check, JudgesWhatTheSdkHasRecorded) {
  const Folder folder;
  test::Nodes nodes(1);
  nodes.create({.name = "bank", .mode = Mode::cp, .copies = 1});
  const std::string path = folder.path() + "/bot.jsonl";
  const Program bot(folder, {"RIFT_HISTORY=" + path, "RIFT_ENDPOINTS=" + nodes.addresses().front()});
  EXPECT_EQ(bot.run({"put", "--ks", "bank", "a", "1"}).exit, 0);
  EXPECT_EQ(bot.run({"txn", "--ks", "bank", "if a = 1", "then put a 2", "else put a 3"}).exit, 0);
  EXPECT_EQ(bot.run({"txn", "--ks", "bank", "if a = 1", "then put a 4", "else put a 5"}).exit, 0);
  EXPECT_EQ(bot.run({"get", "--ks", "bank", "a"}).out, "5\n");
  EXPECT_EQ(bot.run({"put", "--ks", "bank", "old:1", "x"}).exit, 0);
  EXPECT_EQ(bot.run({"del", "--ks", "bank", "old:", "--prefix"}).exit, 0);
  EXPECT_EQ(bot.run({"get", "--ks", "bank", "old:1"}).exit, 0);
  MUST(nodes.supervisor().kill(NodeId(1)));
  EXPECT_EQ(
      bot.run({"put", "--ks", "bank", "unsent", "x", "--via", nodes.addresses().front(), "--deadline", "200ms"}).exit,
      5);
  EXPECT_NE(read_text(path).find("unsent"), std::string::npos) << "a refusal counts against availability";
  const Finished good = Program(folder).run({"check", path});
  EXPECT_EQ(good.exit, 0) << good.out << good.err;
  EXPECT_NE(good.out.find("keys in deleted ranges"), std::string::npos) << good.out;

  // A read of the first value after the second one was confirmed.
  std::ofstream(path, std::ios::app)
      << R"({"f":"read","value":["a","1"],"type":"ok","start":9000000000000000000,"time":9000000000000000001,"process":1,"ks":"bank"})"
      << '\n';
  EXPECT_EQ(Program(folder).run({"check", path}).exit, 4);
}

TEST(Check, ExportsWhatHadAnEffectForPorcupine) {
  const Folder folder;
  const std::string path =
      write_file(folder, "x.jsonl", R"({"f":"write","value":["a","1"],"type":"ok","start":1,"time":2,"process":1}
{"f":"write","value":["a","2"],"type":"fail","start":3,"time":4,"process":1}
{"f":"read","value":["a","1"],"type":"ok","start":5,"time":6,"process":1}
)");
  const Finished finished = Program(folder).run({"check", path, "--as", "porcupine"});
  EXPECT_EQ(finished.exit, 0) << finished.err;
  const json operations = json::parse(finished.out, nullptr, false);
  ASSERT_EQ(operations.size(), 2U) << finished.out;
  EXPECT_EQ(operations[0]["Input"]["value"], "1");
  EXPECT_EQ(operations[1]["Output"]["value"], "1");
  EXPECT_EQ(operations[1]["Call"], 5);
}

TEST(Check, LeavesOutReadsAtLevelOneUnlessToldOtherwise) {
  const Folder folder;
  const std::string path =
      write_file(folder, "x.jsonl", R"({"f":"write","value":["a","1"],"type":"ok","start":1,"time":2,"process":1}
{"f":"read","value":["a",null],"type":"ok","start":5,"time":6,"process":1,"level":"one"}
{"f":"read","value":["a","1"],"type":"ok","start":7,"time":8,"process":1}
)");
  const Finished finished = Program(folder).run({"check", path});
  EXPECT_EQ(finished.exit, 0) << finished.out;
  EXPECT_NE(finished.out.find("1 read at ONE"), std::string::npos) << finished.out;
  EXPECT_EQ(Program(folder).run({"check", path, "--mode", "cp"}).exit, 4);
}

TEST(Check, AFileThatIsNoHistoryIsRefusedWithItsLine) {
  const Folder folder;
  const std::string path = write_file(folder, "x.jsonl", "{\"f\":\"read\"}\n{}\n");
  const Finished finished = Program(folder).run({"check", path});
  EXPECT_EQ(finished.exit, 1);
  EXPECT_NE(finished.err.find("line 1"), std::string::npos) << finished.err;
}

}  // namespace
}  // namespace rift::chaos_test
