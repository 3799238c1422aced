// Runs the whole program in this process: what it prints about itself, and that no bytes in its
// arguments can end it.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "cli/commands.h"
#include "cli/local/supervise.h"
#include "cluster/control.h"
#include "cluster/plan.h"
#include "tests/unit/api_client/fake_node.h"
#include "tests/unit/chaos_live/sockets.h"
#include "tests/unit/cluster/folder.h"

namespace rift::cli {
namespace {

struct Ran {
  int exit = -1;
  std::string out;
  std::string err;
};

int exit_of_rift(std::vector<std::string> words) {
  words.insert(words.begin(), "rift");
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  return run(static_cast<int>(words.size()), argv.data());
}

Ran run_rift(std::vector<std::string> words) {
  testing::internal::CaptureStdout();
  testing::internal::CaptureStderr();
  Ran ran;
  ran.exit = exit_of_rift(std::move(words));
  std::fflush(stdout);
  ran.out = testing::internal::GetCapturedStdout();
  ran.err = testing::internal::GetCapturedStderr();
  return ran;
}

bool has_control_bytes(const std::string& text) {
  return std::any_of(text.begin(), text.end(),
                     [](char c) { return (static_cast<unsigned char>(c) < 0x20 && c != '\n') || c == 0x7F; });
}

const std::vector<std::vector<std::string>> verbs = {{},
                                                     {"demo"},
                                                     {"cluster"},
                                                     {"cluster", "up"},
                                                     {"cluster", "down"},
                                                     {"cluster", "status"},
                                                     {"cluster", "kill"},
                                                     {"cluster", "init"},
                                                     {"get"},
                                                     {"put"},
                                                     {"del"},
                                                     {"cas"},
                                                     {"keyspace"},
                                                     {"keyspace", "create"},
                                                     {"keyspace", "ls"},
                                                     {"keyspace", "drop"},
                                                     {"net"},
                                                     {"net", "cut"},
                                                     {"net", "heal"},
                                                     {"net", "delay"},
                                                     {"net", "show"},
                                                     {"sim"},
                                                     {"bench"},
                                                     {"status"},
                                                     {"why-leader"},
                                                     {"members"},
                                                     {"members", "add"},
                                                     {"members", "remove"},
                                                     {"serve"},
                                                     {"version"}};

TEST(Help, IsPlainTextForEveryVerb) {
  for (auto words : verbs) {
    words.push_back("--help");
    const Ran ran = run_rift(words);
    EXPECT_EQ(ran.exit, 0) << words.front();
    EXPECT_FALSE(ran.out.empty()) << words.front();
    EXPECT_FALSE(has_control_bytes(ran.out)) << words.front() << "\n" << ran.out;
  }
  EXPECT_FALSE(has_control_bytes(run_rift({"--help-all"}).out));
}

TEST(Help, GivesAnExampleOfEveryVerbThatOneLooksUp) {
  for (const char* verb : {"put", "get", "del", "cas", "keyspace", "net", "sim", "bench", "status", "members",
                           "why-leader", "tombstones", "advise"}) {
    EXPECT_NE(run_rift({verb, "--help"}).out.find(std::string("rift ") + verb + " "), std::string::npos) << verb;
  }
}

TEST(Help, GivesEachVerbAnExampleOfItself) {
  for (const auto& [group, its_verbs] : std::map<std::string, std::vector<std::string>>{
           {"members", {"list", "add", "remove", "promote", "transfer", "replace", "recover"}},
           {"keyspace", {"create", "alter", "rebalance", "ls", "drop"}},
           {"net", {"cut", "heal", "delay", "limit", "show"}},
           {"cluster", {"up", "down", "ls", "rm", "status", "kill", "restart", "init"}}}) {
    for (const std::string& verb : its_verbs) {
      const std::string help = run_rift({group, verb, "--help"}).out;
      EXPECT_NE(help.find("Example:  rift " + group + " " + verb), std::string::npos) << help;
    }
  }
}

// A restart has just failed, so the program must not suggest it again.
TEST(PrintedCommands, AreNotTheOneThatHasJustFailed) {
  char folder[] = "/tmp/rift-test-XXXXXX";
  ASSERT_NE(::mkdtemp(folder), nullptr);
  const auto supervisor = MUST(cluster::ControlServer::create(cluster::control_path(folder), [](const std::string&) {
    return std::string(
        R"({"ok":false,"code":"io","why":"n2 did not start","nodes":[{"node":"n2","state":"stopped"}]})");
  }));
  const Ran ran = run_rift({"cluster", "restart", "n2", "--dir", folder});
  EXPECT_EQ(ran.exit, 1);
  EXPECT_NE(ran.err.find("n2 did not start"), std::string::npos) << ran.err;
  EXPECT_EQ(ran.err.find("try "), std::string::npos) << ran.err;
  std::filesystem::remove_all(folder);
}

TEST(Endpoints, ThatAreNoneAreRefusedWithAnExample) {
  ::setenv("RIFT_ENDPOINTS", "127.0.0.1", 1);
  EXPECT_NE(run_rift({"keyspace", "ls"}).err.find("write host:port"), std::string::npos) << "no port";
  ::unsetenv("RIFT_ENDPOINTS");
  const std::string address = "http://127.0.0.1:7001";
  for (const std::vector<std::string>& words : std::vector<std::vector<std::string>>{
           {"get", "--ks", "bank", "k", "--endpoints", address},
           {"get", "--ks", "bank", "k", "--endpoints", "127.0.0.1:1", "--via", address},
           {"status", "--endpoints", address},
           {"members", "add", address, "--endpoints", "127.0.0.1:1"},
           {"cluster", "init", address}}) {
    const Ran ran = run_rift(words);
    EXPECT_NE(ran.exit, 0);
    EXPECT_NE(ran.err.find("'" + address + "' is no address of a node: write host:port"), std::string::npos) << ran.err;
  }
}

TEST(Output, IsTextOrJsonAndNothingElse) {
  EXPECT_EQ(run_rift({"version", "-o", "json"}).out.front(), '{');
  EXPECT_EQ(run_rift({"version", "-o", "text"}).out.substr(0, 5), "rift ");
  const Ran refused = run_rift({"version", "-o", "yaml"});
  EXPECT_EQ(refused.exit, 1);
  EXPECT_FALSE(has_control_bytes(refused.out + refused.err)) << refused.err;
}

// Otherwise the first file that the program opens would get the number of stdout, and its output.
TEST(Output, GoesIntoNoFileOfTheProgramIfStdoutIsClosed) {
  testing::FLAGS_gtest_death_test_style = "threadsafe";
  const auto open_a_file_without_standard_descriptors = [] {
    for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::close(fd);
    exit_of_rift({"version"});
    ::_exit(::open("/dev/null", O_RDONLY) > STDERR_FILENO ? 0 : 1);
  };
  EXPECT_EXIT(open_a_file_without_standard_descriptors(), testing::ExitedWithCode(0), "");
}

// Whatever bytes the arguments contain, the program must answer instead of ending by an exception.
TEST(Flags, OfAnyBytesGetAnAnswer) {
  char name[] = "/tmp/rift-test-XXXXXX";
  ASSERT_NE(::mkdtemp(name), nullptr);
  const std::string dir = name;
  EXPECT_EQ(run_rift({"net", "cut", "--dir", dir, "\xff/\xfe"}).exit, 5);
  EXPECT_EQ(run_rift({"net", "heal", "--dir", dir, "\xff"}).exit, 5);
  const Ran status = run_rift({"status", "-o", "json", "--endpoints", "\xff:1"});
  EXPECT_EQ(status.exit, 5);
  EXPECT_EQ(status.out.front(), '{');
  const Ran read =
      run_rift({"get", "-o", "json", "--ks", "\xff", "\xff", "--endpoints", "\xff:1", "--deadline", "100ms"});
  EXPECT_EQ(read.out.front(), '{');
  EXPECT_EQ(run_rift({"sim", "--jobs", "9999999"}).exit, 1);
  std::filesystem::remove_all(dir);
}

TEST(ClusterName, ThatIsAPathIsRefusedAndMakesNoFolder) {
  char folder[] = "/tmp/rift-test-XXXXXX";
  ASSERT_NE(::mkdtemp(folder), nullptr);
  ::setenv("XDG_STATE_HOME", (std::string(folder) + "/state").c_str(), 1);
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"cluster", "up", "--name", "../../esc"},
                                             {"cluster", "status", "--name", "a/b"},
                                             {"keyspace", "ls", "--name", ".."},
                                             {"get", "--ks", "bank", "k", "--name", std::string(65, 'x')}}) {
    const Ran ran = run_rift(words);
    EXPECT_EQ(ran.exit, 1) << words.front();
    EXPECT_NE(ran.err.find("invalid"), std::string::npos) << ran.err;
    EXPECT_NE(ran.err.find("cannot name a local cluster"), std::string::npos) << ran.err;
    EXPECT_NE(ran.err.find("try   rift " + words.front()), std::string::npos) << ran.err;
  }
  const Ran as_json = run_rift({"cluster", "up", "--name", "../../esc", "-o", "json"});
  EXPECT_NE(as_json.out.find("rift.error/1"), std::string::npos) << as_json.out;
  // An invalid name in the environment must be refused. If it were ignored, the command would go to
  // the default cluster.
  ::setenv("RIFT_CLUSTER", "../esc", 1);
  EXPECT_EQ(run_rift({"cluster", "status"}).exit, 1);
  ::setenv("RIFT_CLUSTER", "two", 1);
  EXPECT_NE(run_rift({"keyspace", "ls"}).err.find("rift/two"), std::string::npos);
  ::unsetenv("RIFT_CLUSTER");
  ::unsetenv("XDG_STATE_HOME");
  EXPECT_TRUE(std::filesystem::is_empty(folder));
  std::filesystem::remove_all(folder);
}

TEST(PrintedCommands, NameTheClusterThatTheySpeakOf) {
  EXPECT_EQ(ClusterChoice{}.flag(), "");
  EXPECT_EQ((ClusterChoice{.name = "two", .dir = {}}.flag()), " --name two");
  EXPECT_EQ((ClusterChoice{.name = "two", .dir = "/tmp/x"}.flag()), " --dir /tmp/x");
  EXPECT_EQ((ClusterChoice{.name = "default", .dir = "/tmp/it's"}.flag()), " --dir '/tmp/it'\\''s'");
  ::setenv("RIFT_CLUSTER", "two", 1);
  EXPECT_EQ(ClusterChoice{}.flag(), " --name default");
  ::unsetenv("RIFT_CLUSTER");

  char folder[] = "/tmp/rift-test-XXXXXX";
  ASSERT_NE(::mkdtemp(folder), nullptr);
  const std::string dir = folder;
  for (const std::vector<std::string>& words : std::vector<std::vector<std::string>>{
           {"cluster", "status"}, {"keyspace", "ls"}, {"status"}, {"get", "--ks", "bank", "k"}, {"net", "show"}}) {
    auto with_dir = words;
    with_dir.insert(with_dir.end(), {"--dir", dir});
    const Ran ran = run_rift(with_dir);
    EXPECT_EQ(ran.exit, 5) << words.front();
    EXPECT_NE(ran.err.find("rift cluster up --dir " + dir), std::string::npos) << ran.err;
  }
  std::filesystem::remove_all(dir);
}

TEST(Keyspace, OfNoCopiesOrNoPartitionsIsRefused) {
  for (const char* zero : {"0", "00"}) {
    const Ran copies = run_rift({"keyspace", "create", "k", "--mode", "cp", "--copies", zero});
    EXPECT_EQ(copies.exit, 1);
    EXPECT_NE(copies.err.find("1 to 64 copies"), std::string::npos) << copies.err;
    EXPECT_EQ(run_rift({"keyspace", "create", "k", "--mode", "ap", "--partitions", zero}).exit, 1);
  }
  // A valid number passes. The command then fails because there is no cluster.
  EXPECT_EQ(run_rift({"keyspace", "create", "k", "--mode", "cp", "--copies", "10", "--dir", "/nonexistent"}).exit, 5);
}

TEST(Verb, ThatIsUnknownIsNamedBesideThoseThatAreNot) {
  const Ran text = run_rift({"frob"});
  EXPECT_EQ(text.exit, 1);
  EXPECT_NE(text.err.find("unknown verb 'frob'"), std::string::npos) << text.err;
  EXPECT_NE(text.err.find("keyspace, get, put"), std::string::npos) << text.err;
  EXPECT_NE(text.err.find("try   rift --help"), std::string::npos) << text.err;
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"frob", "-o", "json"}, {"-o", "json", "frob"}}) {
    const Ran as_json = run_rift(words);
    EXPECT_EQ(as_json.exit, 1);
    EXPECT_NE(as_json.out.find("rift.error/1"), std::string::npos) << as_json.out << as_json.err;
    EXPECT_NE(as_json.out.find("unknown verb 'frob'"), std::string::npos) << as_json.out;
  }
  const Ran deeper = run_rift({"cluster", "frob"});
  EXPECT_EQ(deeper.exit, 1);
  EXPECT_NE(deeper.err.find("unknown verb 'frob'; the verbs of rift cluster are up, down"), std::string::npos)
      << deeper.err;
  EXPECT_NE(run_rift({}).err.find("a verb is missing"), std::string::npos);
}

TEST(Verb, ThatHasVerbsOfItsOwnStillSaysWhichOptionIsWrong) {
  const Ran ran = run_rift({"bench", "--target", "nosuch"});
  EXPECT_EQ(ran.exit, 1);
  EXPECT_NE(ran.err.find("--target: nosuch"), std::string::npos) << ran.err;
}

TEST(Version, IsAFlagAsWell) {
  EXPECT_EQ(run_rift({"--version"}).out, run_rift({"version"}).out);
  EXPECT_EQ(run_rift({"--version", "-o", "json"}).out, run_rift({"version", "-o", "json"}).out);
  EXPECT_EQ(run_rift({"--version"}).exit, 0);
  EXPECT_EQ(run_rift({"--version"}).out.substr(0, 5), "rift ");
}

// The test answers in place of a supervisor.
TEST(Remedy, IsTheVerbThatMakesTheNodeRunAgain) {
  char folder[] = "/tmp/rift-test-XXXXXX";
  ASSERT_NE(::mkdtemp(folder), nullptr);
  const ClusterChoice choice{.name = "default", .dir = folder};
  EXPECT_EQ(restart_command_for(choice, "n1"), "");
  {
    const auto server = MUST(cluster::ControlServer::create(cluster::control_path(folder), [](const std::string& line) {
      if (line.find("status") == std::string::npos) return std::string(R"({"ok":false,"code":"invalid","why":"no"})");
      return std::string(R"({"ok":true,"nodes":[{"node":"n1","state":"running"},{"node":"n2","state":"paused"},)"
                         R"({"node":"n3","state":"stopped"}]})");
    }));
    const std::string flag = choice.flag();
    EXPECT_EQ(restart_command_for(choice, "n1"), "");
    EXPECT_EQ(restart_command_for(choice, "n2"), "rift cluster resume n2" + flag);
    EXPECT_EQ(restart_command_for(choice, "n3"), "rift cluster restart n3" + flag);
    EXPECT_NE(run_rift({"cluster", "kill", "n3", "--dir", folder}).err.find("try   rift cluster restart n3" + flag),
              std::string::npos);
    EXPECT_NE(run_rift({"cluster", "kill", "n9", "--dir", folder}).err.find("try   rift cluster status" + flag),
              std::string::npos);
  }
  EXPECT_NE(run_rift({"cluster", "down", "--dir", folder}).err.find("try   rift cluster ls"), std::string::npos);
  std::filesystem::remove_all(folder);
}

TEST(Seen, ThatIsNoTokenIsRefusedByNameBeforeAnythingIsSent) {
  const std::vector<std::string> hostile = {"x",        "1-2-3",    "1-2-3-4-5",
                                            "-1-1-1-1", "\x1b[31m", std::string(100'000, 'f')};
  for (const std::string& text : hostile) {
    for (const std::vector<std::string>& verb :
         {std::vector<std::string>{"get", "k"}, {"put", "k", "v"}, {"del", "k"}}) {
      std::vector<std::string> words = verb;
      words.insert(words.end(), {"--ks", "carts", "--seen=" + text, "--endpoints", "127.0.0.1:1"});
      const Ran ran = run_rift(words);
      EXPECT_EQ(ran.exit, 1) << text.substr(0, 20);
      EXPECT_FALSE(has_control_bytes(ran.err)) << ran.err;
      EXPECT_NE(ran.err.find("is no read token"), std::string::npos) << ran.err;
    }
  }
}

TEST(Put, TakesItsValueFromTheCommandLineOrFromAFileAndNotFromBoth) {
  char folder[] = "/tmp/rift-test-XXXXXX";
  ASSERT_NE(::mkdtemp(folder), nullptr);
  const std::string dir = folder;
  std::ofstream(dir + "/value") << "v";
  const auto put = [&dir](std::vector<std::string> words) {
    words.insert(words.begin(), {"put", "--ks", "bank", "k", "--dir", dir});
    return run_rift(std::move(words));
  };
  EXPECT_NE(put({}).err.find("--value-file"), std::string::npos);
  EXPECT_EQ(put({}).exit, 1);
  EXPECT_EQ(put({"v", "--value-file", dir + "/value"}).exit, 1);
  EXPECT_EQ(put({"--value-file", dir + "/absent"}).exit, 1);
  EXPECT_EQ(put({"--value-file", dir}).exit, 1);
  // The value is accepted. The command then fails because there is no cluster.
  EXPECT_EQ(put({"--value-file", dir + "/value"}).exit, 5);
  EXPECT_EQ(put({"v"}).exit, 5);
  std::filesystem::remove_all(dir);
}

// Runs a verb without a cluster. Exit code 5 means that the arguments were accepted and only the
// cluster was missing.
Ran without_cluster(std::vector<std::string> words) {
  words.insert(words.begin() + 1, {"--endpoints", "127.0.0.1:1", "--deadline", "100ms"});
  return run_rift(std::move(words));
}

// Programs go on from `next_key` until there is none.
TEST(Scan, SaysWhereToGoOnWhenTheNextPageCannotBeRead) {
  FakeCluster cluster;
  cluster.front().set_script([](const Request& request) {
    if (!request.key.empty()) return refuse(request.id, Code::unsupported, "not now");
    Response page = refuse(request.id, Code::ok, "");
    Results& results = page.results.emplace();
    for (const char* key : {"a", "b"})
      results.items.push_back(Item{.key = Bytes(key), .found = true, .value = Bytes("v"), .version = {}});
    results.next_key = "c";
    return page;
  });
  const std::vector<std::string> words = {"scan", "--ks", "bank", "--limit", "2", "--endpoints", cluster.address()};
  const Ran text = run_rift(words);
  EXPECT_EQ(text.exit, 0) << text.err;
  EXPECT_EQ(text.out, "a\tv\nb\tv\n");
  EXPECT_NE(text.err.find("more keys follow, from c on"), std::string::npos) << text.err;
  std::vector<std::string> as_json = words;
  as_json.insert(as_json.end(), {"-o", "json"});
  const Ran json = run_rift(as_json);
  EXPECT_NE(json.out.find(R"("next_key":"c")"), std::string::npos) << json.out;
}

// The first map that the program gets lacks the keyspace, and so does not say how its keys are
// ordered. A key to go on from would leave out the keys below it.
TEST(Scan, GoesOnFromACursorInAnApKeyspaceThatTheFirstNodeDoesNotKnow) {
  FakeCluster cluster(2);
  MUST(AdminClient(cluster.address(2)).create_keyspace({.name = "late", .mode = Mode::ap, .partitions = 1}));
  for (const std::uint32_t node : {1U, 2U}) {
    cluster.front(node).set_script([](const Request& request) {
      Response page = refuse(request.id, Code::ok, "");
      Results& results = page.results.emplace();
      for (const char* key : {"z", "b"})
        results.items.push_back(Item{.key = Bytes(key), .found = true, .value = Bytes("v"), .version = {}});
      results.next_key = "more";
      return page;
    });
  }
  const Ran ran = run_rift({"scan", "--ks", "late", "--limit", "2", "--endpoints", cluster.address(1)});
  EXPECT_EQ(ran.out, "z\tv\nb\tv\n") << ran.err;
  EXPECT_NE(ran.err.find("more keys follow: --cursor "), std::string::npos) << ran.err;
}

TEST(Via, ChoosesWhoseMapCountsForAVerbThatAsksAllMembers) {
  FakeCluster cluster(2);
  const auto ask = [&cluster](std::vector<std::string> words, const std::string& node) {
    words.insert(words.end(), {"--endpoints", cluster.address(1), "--via", node});
    return run_rift(std::move(words));
  };
  const topology::Catalog newer =
      MUST(AdminClient(cluster.address(2)).create_keyspace({.name = "late", .mode = Mode::ap, .partitions = 1}));
  const std::string epoch = "\"map_epoch\":\"" + std::to_string(newer.epoch.value()) + "\"";
  EXPECT_NE(ask({"members", "list", "-o", "json"}, "n2").out.find(epoch), std::string::npos);
  EXPECT_EQ(ask({"members", "list", "-o", "json"}, "n1").out.find(epoch), std::string::npos);
  for (const std::vector<std::string>& words : std::vector<std::vector<std::string>>{{"members", "list"},
                                                                                     {"hints"},
                                                                                     {"converge", "carts"},
                                                                                     {"conflicts"},
                                                                                     {"inspect", "--ks", "carts", "k"},
                                                                                     {"why-leader", "bank"}}) {
    const Ran ran = ask(words, "n9");
    EXPECT_EQ(ran.exit, 2) << words.front();
    EXPECT_NE(ran.err.find("there is no node n9"), std::string::npos) << ran.err;
  }
}

TEST(Delete, OfARangeThatMayHaveEndedHalfWayAdvisesToScanTheRange) {
  FakeCluster cluster;
  cluster.front().set_script([](const Request& request) {
    if (request.key.to_string() == "d") return refuse(request.id, Code::unsupported, "not now");
    Response part = refuse(request.id, Code::ok, "");
    part.results.emplace().deleted = 3;
    part.results->next_key = "d";
    return part;
  });
  struct Case {
    std::vector<std::string> range;
    std::string bounds;
  };
  for (const Case& deleted : {Case{{"acct:", "--prefix"}, " --prefix=acct:"}, Case{{"a", "--range", "k"}, " a k"},
                              Case{{"-acct:", "--range", "k"}, " -- -acct: k"}, Case{{"--all"}, ""}}) {
    std::vector<std::string> words = {"del", "--ks", "bank"};
    words.insert(words.end(), deleted.range.begin(), deleted.range.end());
    words.insert(words.end(), {"--endpoints", cluster.address()});
    const Ran ran = run_rift(words);
    EXPECT_EQ(ran.exit, 3) << ran.err;
    const std::string scan = "rift scan --ks bank --endpoints " + cluster.address() + " --keys-only" + deleted.bounds;
    EXPECT_NE(ran.err.find("  try   " + scan + "   ("), std::string::npos) << ran.err;
  }
}

TEST(Txn, WhoseOutcomeIsUnknownAdvisesToReadAKeyThatItWrites) {
  FakeCluster cluster;
  cluster.front().set_script(
      [](const Request& request) { return refuse(request.id, Code::dedup_expired, "too late"); });
  const Ran ran = run_rift({"txn", "--ks", "bank", "then get a", "then put b 1", "--endpoints", cluster.address()});
  EXPECT_EQ(ran.exit, 3) << ran.err;
  EXPECT_NE(ran.err.find(cluster.address() + " b   (it may or may not be there)"), std::string::npos) << ran.err;
}

TEST(Dash, BeginsAKeyOrAValueWhereItCanBeNothingElse) {
  for (const char* word : {"-http=8080", "-Xmx512m", "-prefix", "-h5", "-5", "-0.5", "-", "---", "--two words",
                           "-----BEGIN CERTIFICATE-----\nMII", "- a list"}) {
    EXPECT_EQ(without_cluster({"put", "--ks", "bank", "host", word}).exit, 5) << word;
    EXPECT_EQ(without_cluster({"put", "--ks", "bank", word, "value"}).exit, 5) << word;
    EXPECT_EQ(without_cluster({"get", "--ks", "bank", word}).exit, 5) << word;
    EXPECT_EQ(without_cluster({"mget", "--ks", "bank", "a", word, word}).exit, 5) << word;
    EXPECT_EQ(without_cluster({"cas", "--ks", "bank", "k", word, "--expect", word}).exit, 5) << word;
  }
}

TEST(Dash, OfWhatMayBeAnOptionIsRefusedWithTheWayOut) {
  for (const char* word : {"-k", "-n5", "--lvel", "--lvel=all", "-level=all", "-cold", "-olive"}) {
    const Ran refused = without_cluster({"put", "--ks", "bank", "host", word});
    EXPECT_EQ(refused.exit, 1) << word;
    EXPECT_NE(refused.err.find("behind -- a key or value may begin with a dash"), std::string::npos) << refused.err;
    EXPECT_FALSE(has_control_bytes(refused.err)) << refused.err;
    EXPECT_EQ(without_cluster({"put", "--ks", "bank", "--", "host", word}).exit, 5) << word;
    EXPECT_EQ(without_cluster({"put", "--ks", "bank", "host", "--", word}).exit, 5) << word;
  }
  EXPECT_NE(without_cluster({"put", "--ks", "bank", "a", "-b", "-http=1"}).err.find("not expected: '-b'"),
            std::string::npos);
  EXPECT_EQ(without_cluster({"del", "--ks", "bank", "acct:", "-prefix"}).exit, 1);
  for (const char* verb : {"put", "get", "del", "cas", "scan", "mget", "incr", "watch", "mput"})
    EXPECT_NE(run_rift({verb, "--help"}).out.find("\nBehind -- "), std::string::npos) << verb;
}

TEST(Dash, LeavesOptionsWithTheirValuesAlone) {
  EXPECT_EQ(run_rift({"mget", "--ks", "bank", "--endpoints", "127.0.0.1:1", "--", "a", "-b"}).exit, 5);
  EXPECT_EQ(run_rift({"mget", "--endpoints", "127.0.0.1:1", "--ks", "bank", "a", "--", "-b"}).exit, 5);
  EXPECT_EQ(without_cluster({"put", "--ks", "bank", "k", "v", "-cmajority", "-ojson"}).out.front(), '{');
  EXPECT_EQ(without_cluster({"incr", "--ks", "bank", "k", "--by", "-3"}).exit, 5);
  const Ran help = run_rift({"put", "--ks", "bank", "k", "-h"});
  EXPECT_EQ(help.exit, 0);
  EXPECT_NE(help.out.find("Usage: rift put"), std::string::npos) << help.out;
}

TEST(Ttl, OfNothingWouldMeanForEverAndIsRefused) {
  for (const char* ttl : {"0s", "0ms", ""}) {
    for (const std::vector<std::string>& verb : std::vector<std::vector<std::string>>{
             {"put", "k", "v"}, {"cas", "k", "v", "--absent"}, {"incr", "k"}, {"mput", "k=v"}}) {
      std::vector<std::string> words = verb;
      words.insert(words.end(), {"--ks", "bank", "--ttl", ttl});
      const Ran ran = without_cluster(words);
      EXPECT_EQ(ran.exit, 1) << verb.front();
      EXPECT_NE(ran.err.find("without it the key stays"), std::string::npos) << ran.err;
    }
  }
  // A lease of 0 would mean the default lease, and an empty wait no wait at all.
  EXPECT_EQ(without_cluster({"lock", "--ks", "bank", "job", "--lease", "0s"}).exit, 1);
  EXPECT_EQ(without_cluster({"hints", "--await", ""}).exit, 1);
}

TEST(Deadline, OfNothingIsAUsageErrorOfDataAndLocks) {
  for (const std::vector<std::string>& verb : std::vector<std::vector<std::string>>{
           {"put", "k", "v"}, {"get", "k"}, {"lock", "job"}, {"unlock", "job", "--holder", "me"}}) {
    std::vector<std::string> words = verb;
    words.insert(words.end(), {"--ks", "bank", "--deadline", "0s"});
    const Ran ran = run_rift(words);
    EXPECT_EQ(ran.exit, 1) << verb.front();
    EXPECT_NE(ran.err.find("--deadline must be longer than nothing"), std::string::npos) << ran.err;
  }
}

// --endpoints takes every word that follows, here the key too. Without it, --prefix would mean
// every key.
TEST(Delete, OfAPrefixThatTheEndpointsHaveTakenIsRefused) {
  for (const char* endpoints : {"--endpoints", "--endpoints=127.0.0.1:9"}) {
    const Ran ran = run_rift({"del", "--ks", "bank", "--prefix", "--all", endpoints, "127.0.0.1:9", "acct:1"});
    EXPECT_NE(ran.exit, 0);
    EXPECT_NE(ran.err.find("--prefix and --range need a key"), std::string::npos) << ran.err;
  }
}

TEST(Net, RefusesALimitWithoutAnEnd) {
  const cluster::test::Folder folder;
  for (const char* limit : {"infmbit", "infinitykbit", "nanmbit"}) {
    const Ran ran = run_rift({"net", "limit", "n1>n3", "--dir", folder.path(), limit});
    EXPECT_EQ(ran.exit, 1) << limit;
    EXPECT_NE(ran.err.find("is no limit like 2mbit"), std::string::npos) << ran.err;
  }
}

// The signal is pending when the verb begins. The server accepts the connection and never answers.
TEST(Watch, IsEndedByASignalWhileItConnects) {
  testing::FLAGS_gtest_death_test_style = "threadsafe";
  const auto watch_with_a_pending_signal = [] {
    const chaos::live::test::Listener silent;
    StopSignal::block();
    StopSignal::request();
    exit_of_rift({"watch", "--ks", "bank", "--endpoints", silent.address(), "--deadline", "2s"});
  };
  EXPECT_EXIT(watch_with_a_pending_signal(), testing::KilledBySignal(SIGTERM), "");
}

TEST(Sim, RefusesSeedsBehindWhichItCannotCount) {
  EXPECT_EQ(run_rift({"sim", "--seeds", "18446744073709551615"}).exit, 1);
  EXPECT_EQ(run_rift({"sim", "--seeds", "18446744073709551614..18446744073709551615"}).exit, 1);
}

}  // namespace
}  // namespace rift::cli
