// The commands of `rift` while links are cut and nodes fail.
#include <gmock/gmock.h>

#include <csignal>

#include "tests/integration/cli_cluster.h"

namespace rift::cli_test {
namespace {

using nlohmann::json;
using test::Finished;
using test::schema_error;
using testing::HasSubstr;

TEST_F(CliTest, AMinorityRefusesInCpAndAnswersInApUntilTheHeal) {
  const json cut = run_json({"net", "cut", "n1", "/", "rest"}, done, "net_change");
  EXPECT_EQ(cut.at("links"), "4");
  // The write is refused. It may be unknown if n1 was the leader and proposed the write before it
  // noticed the cut.
  const Finished refused = run({"put", "--ks", "bank", "split", "v", "--via", "n1", "--deadline", "2s", "-o", "json"});
  EXPECT_TRUE(refused.exit == not_done || refused.exit == unknown) << refused.out;
  EXPECT_EQ(schema_error(refused.out, "reply"), "");
  EXPECT_EQ(run({"put", "--ks", "bank", "split", "v", "--via", "n2"}).exit, done);
  EXPECT_EQ(run({"put", "--ks", "carts", "split", "v", "--via", "n1", "-c", "one"}).exit, done);
  // Once an election would be over, the minority must refuse at once instead of after the five
  // seconds that an answer may take.
  json told = {{"outcome", "unknown"}};
  for (int i = 0; i < 5 && told.at("outcome") == "unknown"; ++i) {
    told = json::parse(run({"put", "--ks", "bank", "split", "w", "--via", "n1", "-o", "json"}).out, nullptr, false);
  }
  EXPECT_EQ(told.at("outcome"), "not_done") << told;
  EXPECT_LT(told.at("took_ms"), 4500) << told;
  const json shown = run_json({"net", "show"}, done, "net");
  EXPECT_EQ(shown.at("cuts").size(), 1U);
  const Finished mistyped = run({"net", "heal", "cut-99"});
  EXPECT_EQ(mistyped.exit, not_done);
  EXPECT_THAT(mistyped.err, HasSubstr("there is no cut 'cut-99'; the active cuts are: cut-1"));
  const json other = run_json({"net", "cut", "n2", "/", "n1"}, done, "net_change");
  EXPECT_NE(run({"net", "heal", other.at("cut")}).err.find("cut-1 remains"), std::string::npos);
  const json healed = run_json({"net", "heal", "cut-1"}, done, "net_change");
  for (const json& link : healed.at("healed")[0].at("proof")) {
    EXPECT_GT(
        std::stoull(link.at("bytes_held").get<std::string>()) + std::stoull(link.at("connections").get<std::string>()),
        0U);
  }
  run_json({"net", "delay", "n1>rest", "20ms"}, done, "net_change");
  EXPECT_NE(run({"net", "heal"}).err.find("a delay remains on n1>n2 and 1 more"), std::string::npos);
  run_json({"net", "delay", "n1>rest", "0s"}, done, "net_change");
  EXPECT_EQ(run({"net", "heal"}).err, "");
  EXPECT_EQ(run({"net", "cut", "n1", "/", "n9"}).exit, not_done);
  EXPECT_EQ(run({"net", "delay", "n1", "20ms"}).exit, usage);
}

// The delay keeps the nodes from noticing the heal before the next command runs.
TEST_F(CliTest, AWriteAtAllSucceedsRightAfterAHeal) {
  const std::vector<std::string> put = {"put", "--ks", "carts", "healed", "v", "-c", "all", "--via", "n1"};
  ASSERT_EQ(run({"net", "cut", "n3", "/", "rest"}).exit, done);
  ASSERT_TRUE(test::eventually([&] { return run(put).exit == not_done; }));
  ASSERT_EQ(run({"net", "delay", "n3>n1", "300ms"}).exit, done);
  EXPECT_FALSE(run_json({"net", "heal"}, done, "net_change").contains("unconnected"));
  const Finished after = run(put);
  EXPECT_EQ(after.exit, done) << after.out << after.err;
  ASSERT_EQ(run({"net", "delay", "n3>n1", "0ms"}).exit, done);
}

// n1 and n2 stay cut, so the heal does not wait for them. The pings of n1 and n3 take too long.
TEST_F(CliTest, AHealNamesTheNodesThatItDidNotReconnect) {
  ASSERT_EQ(run({"net", "cut", "n1", "/", "n2", "--one-way"}).exit, done);
  const json cut = run_json({"net", "cut", "n3", "/", "rest"}, done, "net_change");
  ASSERT_TRUE(test::eventually([&] {
    return run({"get", "--ks", "carts", "k", "-c", "majority", "--via", "n3"}).exit == not_done;
  }));
  ASSERT_EQ(run({"net", "delay", "n3>n1", "5s"}).exit, done);
  const json healed = run_json({"net", "heal", cut.at("cut")}, done, "net_change");
  EXPECT_EQ(healed.value("unconnected", json()), json::parse(R"([["n1", "n3"]])"));
  ASSERT_EQ(run({"net", "delay", "n3>n1", "0ms"}).exit, done);
}

// The supervisor has not sent the signal, so it takes n3 for a running node.
TEST_F(CliTest, AResumeNamesARunningNodeThatDoesNotAnswer) {
  const pid_t n3 = json::parse(run({"cluster", "status", "-o", "json"}).out).at("nodes").at(2).at("pid");
  ASSERT_EQ(run({"cluster", "pause", "n2"}).exit, done);
  ASSERT_EQ(run({"net", "cut", "n1", "/", "n2"}).exit, done);
  EXPECT_THAT(run({"net", "heal"}).err, HasSubstr("n2 is still paused; to bring it back: rift cluster resume n2"));
  ASSERT_EQ(::kill(n3, SIGSTOP), 0);
  const Finished resumed = run({"cluster", "resume", "n2"});
  ASSERT_EQ(::kill(n3, SIGCONT), 0);
  EXPECT_EQ(resumed.exit, done);
  EXPECT_THAT(resumed.err, HasSubstr("after 10 s, n3 is running but does not answer"));
  EXPECT_FALSE(run_json({"cluster", "restart", "n3"}, done, "cluster_change").contains("unconnected"));
}

TEST_F(CliTest, AHealThatNoNodeAnswersDoesNotClaimAReconnection) {
  const json nodes = json::parse(run({"cluster", "status", "-o", "json"}).out).at("nodes");
  ASSERT_EQ(run({"net", "cut", "n1", "/", "n2"}).exit, done);
  for (const json& node : nodes) EXPECT_EQ(::kill(node.at("pid"), SIGSTOP), 0);
  const Finished healed = run({"net", "heal", "-o", "json"});
  for (const json& node : nodes) EXPECT_EQ(::kill(node.at("pid"), SIGCONT), 0);
  EXPECT_TRUE(json::parse(healed.out).contains("reconnection_unknown")) << healed.out;
  EXPECT_EQ(healed.exit, done);
  EXPECT_THAT(healed.err, HasSubstr("cannot tell whether the nodes reach each other"));
}

TEST_F(CliTest, AReadOfAReplicaThatIsCutOffSaysThatItMayBeStale) {
  for (const std::string keyspace : {"bank", "carts"})
    ASSERT_EQ(run({"put", "--ks", keyspace, "news", "old", "-c", "all", "--deadline", "20s"}).exit, done);
  // After a write at ALL, n1 has the entry, but may not have applied it.
  ASSERT_EQ(run({"converge", "bank"}).exit, done);
  run_json({"net", "cut", "n1", "/", "n2,n3"}, done, "net_change");
  for (const std::string keyspace : {"bank", "carts"}) {
    ASSERT_EQ(run({"put", "--ks", keyspace, "news", "new", "--via", "n2", "--deadline", "20s"}).exit, done);
    const std::vector<std::string> get = {"get", "--ks", keyspace, "news", "-c", "one", "--via", "n1"};
    const Finished text = run(get);
    EXPECT_EQ(text.out, "old\n") << text.err;
    EXPECT_NE(text.err.find("may be stale"), std::string::npos) << text.err;
    EXPECT_EQ(text.err.find("never stale") != std::string::npos, keyspace == "bank") << text.err;
    const json receipt = run_json(get, done, "reply").at("receipt");
    EXPECT_EQ(receipt.at("staleness"), receipt.contains("staleness_bound_ms") ? "bounded" : "unbounded");
  }
}

TEST_F(CliTest, WhatIsOwedIsToldAndAwaitedAndCopiesConverge) {
  run_json({"hints", "--await", "20s"}, done, "hints");
  run_json({"net", "cut", "n1", "/", "n2,n3"}, done, "net_change");
  EXPECT_EQ(run({"put", "--ks", "carts", "owed", "v", "--via", "n1", "-c", "one"}).exit, done);
  // An owner that does not answer gets a hint after at most a second. Nothing is delivered while
  // the cut lasts.
  const json owed = run_json({"hints", "--ks", "carts", "--await", "1500ms"}, not_done, "hints").at("owed");
  ASSERT_EQ(owed.size(), 2U) << owed;
  for (const json& debt : owed) {
    EXPECT_EQ(debt.at("from"), 1);
    EXPECT_EQ(debt.at("keys"), "1");
    EXPECT_TRUE(debt.at("oldest_ms").is_string());
  }
  EXPECT_NE(run({"hints"}).out.find("n1 has pending hints for n2: 1 key,"), std::string::npos) << run({"hints"}).out;
  const json apart = run_json({"converge", "carts", "--within", "0s"}, not_done, "converge");
  EXPECT_EQ(apart.at("agree"), false);
  EXPECT_EQ(apart.at("differing").size(), 1U);
  run_json({"net", "heal"}, done, "net_change");
  EXPECT_EQ(run_json({"converge", "carts", "--within", "20s"}, done, "converge").at("agree"), true);
  EXPECT_TRUE(run_json({"hints", "--await", "20s"}, done, "hints").at("owed").empty());
  EXPECT_EQ(run({"converge", "bank", "--within", "20s"}).exit, done);
  EXPECT_EQ(run_json({"hints", "--ks", "bank"}, not_done, "error").at("code"), "invalid");
  EXPECT_EQ(run_json({"converge", "none"}, not_done, "error").at("code"), "unknown_keyspace");
}

TEST_F(CliTest, AWriteThatIsThrownAwayIsTold) {
  EXPECT_EQ(run({"put", "--ks", "carts", "raced", "base", "-c", "all", "--deadline", "10s"}).exit, done);
  run_json({"net", "cut", "n1", "/", "n2,n3"}, done, "net_change");
  EXPECT_EQ(run({"put", "--ks", "carts", "raced", "apples", "--via", "n1", "-c", "one"}).exit, done);
  EXPECT_EQ(run({"put", "--ks", "carts", "raced", "pears", "--via", "n2", "-c", "one"}).exit, done);
  const json parted = run_json({"inspect", "--ks", "carts", "raced"}, done, "inspect");
  ASSERT_EQ(parted.at("owners").size(), 3U);
  EXPECT_NE(parted.at("owners")[0].at("value_hash"), parted.at("owners")[1].at("value_hash"));
  EXPECT_EQ(parted.at("owners")[0].at("seen").size(), 1U) << "the base";
  EXPECT_NE(run({"inspect", "--ks", "carts", "raced"}).out.find("! n1"), std::string::npos);
  run_json({"net", "heal"}, done, "net_change");
  ASSERT_EQ(run({"converge", "carts", "--within", "20s"}).exit, done);
  const json losses = run_json({"conflicts", "--ks", "carts", "raced"}, done, "conflicts").at("losses");
  ASSERT_EQ(losses.size(), 1U) << losses;
  EXPECT_EQ(losses[0].at("key"), "raced");
  EXPECT_EQ(losses[0].at("loser").at("value"), "apples");
  EXPECT_EQ(losses[0].at("winner").at("value"), "pears");
  EXPECT_FALSE(losses[0].at("seen_by").empty());
  EXPECT_NE(run({"conflicts"}).out.find("lost   \"apples\""), std::string::npos);
  EXPECT_EQ(run_json({"inspect", "--ks", "bank", "none"}, done, "inspect").at("mode"), "cp");
  EXPECT_EQ(run_json({"conflicts", "--ks", "bank"}, not_done, "error").at("code"), "invalid");
}

// The only owner is cut off. The other nodes must keep the writes for it, and every verb that
// inspects the keyspace must show this.
TEST_F(CliTest, AWriteAtAnyIsKeptForItsOwnerAndComesHome) {
  const json made =
      run_json({"keyspace", "create", "lone", "--mode", "ap", "--copies", "1", "--partitions", "1"}, done, "keyspaces");
  int owner = 0;
  for (const json& keyspace : made.at("keyspaces")) {
    if (keyspace.at("name") == "lone") owner = keyspace.at("partitions")[0].at("owners")[0];
  }
  ASSERT_GT(owner, 0);
  const auto node = [](int number) { return "n" + std::to_string((number - 1) % 3 + 1); };
  const std::string keeper = node(owner + 1);
  ASSERT_EQ(run({"net", "cut", node(owner), "/", keeper + "," + node(owner + 2)}).exit, done);
  // Until the node notices the cut, it forwards the write to the owner.
  ASSERT_TRUE(test::eventually([&] {
    const Finished put = run({"put", "--ks", "lone", "k", "v", "-c", "any", "--via", keeper, "-o", "json"});
    const json reply = json::parse(put.out, nullptr, false);
    return put.exit == done && reply.at("receipt").at("level_reached") == "any";
  }));
  EXPECT_EQ(run({"put", "--ks", "lone", "k", "v", "--via", keeper}).exit, not_done);
  const json seen = run_json({"inspect", "--ks", "lone", "k"}, done, "inspect");
  ASSERT_EQ(seen.at("owners").size(), 2U);
  EXPECT_NE(seen.dump().find("stand-in"), std::string::npos);
  EXPECT_EQ(run_json({"converge", "lone", "--within", "100ms"}, not_done, "converge").at("agree"), false);
  EXPECT_EQ(run({"hints", "--ks", "lone", "--await", "100ms"}).exit, not_done);
  ASSERT_EQ(run({"net", "heal"}).exit, done);
  EXPECT_EQ(run({"hints", "--ks", "lone", "--await", "20s"}).exit, done);
  EXPECT_EQ(run_json({"converge", "lone", "--within", "20s"}, done, "converge").at("agree"), true);
  EXPECT_EQ(run({"get", "--ks", "lone", "k"}).out, "v\n");
  EXPECT_EQ(run({"keyspace", "drop", "lone"}).exit, done);
}

TEST_F(CliTest, KillsPausesAndRestartsANode) {
  run_json({"cluster", "kill", "n3"}, done, "cluster_change");
  EXPECT_EQ(run({"put", "--ks", "bank", "while-down", "v", "-c", "majority", "--deadline", "10s"}).exit, done);
  const std::vector<std::string> put_at_all = {"put", "--ks", "carts", "back", "v", "-c", "all", "--via", "n1"};
  ASSERT_TRUE(test::eventually([&] { return run(put_at_all).exit == not_done; }));
  EXPECT_NE(run({"net", "heal"}).err.find("n3 is still stopped"), std::string::npos);
  run_json({"cluster", "restart", "n3"}, done, "cluster_change");
  EXPECT_EQ(run(put_at_all).exit, done);
  EXPECT_EQ(run({"get", "--ks", "bank", "while-down", "--via", "n3", "-c", "majority", "--deadline", "20s"}).out,
            "v\n");
  run_json({"cluster", "pause", "n3"}, done, "cluster_change");
  EXPECT_EQ(run({"put", "--ks", "bank", "while-paused", "v", "--deadline", "10s"}).exit, done);
  ASSERT_TRUE(test::eventually([&] { return run(put_at_all).exit == not_done; }));
  run_json({"cluster", "resume", "n3"}, done, "cluster_change");
  EXPECT_EQ(run(put_at_all).exit, done);
  // In cp, the leader must also have heard from the node's replica.
  EXPECT_TRUE(test::eventually([&] { return run({"put", "--ks", "bank", "back", "v", "-c", "all"}).exit == done; }));
  EXPECT_EQ(run({"cluster", "kill", "n9"}).exit, usage);
}

TEST_F(CliTest, GarbageOnAnyPortEndsNoProcess) {
  std::vector<int> before;
  for (const auto& node : plan().nodes) before.push_back(node.pid);
  const std::string noise = [] {
    std::string bytes;
    for (int i = 0; i < 5000; ++i) bytes += static_cast<char>(i * 131 % 251);
    return bytes;
  }();
  const std::string preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
  for (const auto& node : plan().nodes) {
    for (const std::string& address : {node.listen, node.peer_listen, node.http}) {
      for (const std::string& bytes :
           {noise, preface + noise, std::string("GET / HTTP/1.1\r\n\r\n"), std::string(1, '\0')}) {
        auto socket = chaos::live::test::dial(address);
        // The node may have closed the connection already, which is as good as reading everything.
        (void)!::send(socket.fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      }
    }
  }
  EXPECT_EQ(run({"put", "--ks", "bank", "after-garbage", "v", "-c", "all"}).exit, done);
  EXPECT_EQ(run({"put", "--ks", "carts", "after-garbage", "v", "-c", "all"}).exit, done);
  const json processes = run_json({"cluster", "status"}, done, "cluster_status");
  const std::string redis = processes.at("nodes")[0].at("redis");
  EXPECT_NE(run({"cluster", "status"}).out.find("redis " + redis), std::string::npos);
  for (std::size_t i = 0; i < before.size(); ++i) EXPECT_EQ(processes.at("nodes")[i].at("pid"), before[i]);
}

}  // namespace
}  // namespace rift::cli_test
