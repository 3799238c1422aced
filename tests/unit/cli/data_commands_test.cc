// The commands that read and write keys, without a cluster or against scripted nodes.
#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "cli/local/supervise.h"
#include "tests/unit/api_client/fake_node.h"
#include "tests/unit/chaos_live/sockets.h"
#include "tests/unit/cli/run_rift.h"

namespace rift::cli {
namespace {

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
      EXPECT_NE(ran.err.find("is not a read token"), std::string::npos) << ran.err;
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
  EXPECT_NE(text.err.find("more keys follow, starting at c;"), std::string::npos) << text.err;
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
  EXPECT_NE(ran.err.find("more keys follow: continue with --cursor "), std::string::npos) << ran.err;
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
    EXPECT_NE(ran.err.find("  hint  " + scan + "   ("), std::string::npos) << ran.err;
  }
}

TEST(Txn, WhoseOutcomeIsUnknownAdvisesToReadAKeyThatItWrites) {
  FakeCluster cluster;
  cluster.front().set_script(
      [](const Request& request) { return refuse(request.id, Code::dedup_expired, "too late"); });
  const Ran ran = run_rift({"txn", "--ks", "bank", "then get a", "then put b 1", "--endpoints", cluster.address()});
  EXPECT_EQ(ran.exit, 3) << ran.err;
  EXPECT_NE(ran.err.find(cluster.address() + " b   (the request may or may not have been applied)"), std::string::npos)
      << ran.err;
}

TEST(Ttl, OfNothingWouldMeanForEverAndIsRefused) {
  for (const char* ttl : {"0s", "0ms", ""}) {
    for (const std::vector<std::string>& verb : std::vector<std::vector<std::string>>{
             {"put", "k", "v"}, {"cas", "k", "v", "--absent"}, {"incr", "k"}, {"mput", "k=v"}}) {
      std::vector<std::string> words = verb;
      words.insert(words.end(), {"--ks", "bank", "--ttl", ttl});
      const Ran ran = without_cluster(words);
      EXPECT_EQ(ran.exit, 1) << verb.front();
      EXPECT_NE(ran.err.find("omit --ttl for a key that never expires"), std::string::npos) << ran.err;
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
    EXPECT_NE(ran.err.find("--deadline must be greater than zero"), std::string::npos) << ran.err;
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

}  // namespace
}  // namespace rift::cli
