// Keyspaces that change under a client, and calls that span partitions.
#include "client/client.h"

#include <atomic>

#include "fake_node.h"
#include "kv/map_age.h"

namespace rift {
namespace {

TEST(Client, AnUnknownKeyspaceIsRefused) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  const Answer reply = client->put("nowhere", "k", "v");
  EXPECT_EQ(reply.code, Code::unknown_keyspace);
  EXPECT_EQ(reply.outcome, Outcome::not_done);
}

TEST(Client, AKeyspaceCreatedLaterIsFound) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  AdminClient admin(cluster.address());
  ASSERT_TRUE(admin.create_keyspace({.name = "later", .mode = Mode::cp, .partitions = 1}).has_value());
  EXPECT_TRUE(client->put("later", "k", "v").is_done());
  EXPECT_NE(client->catalog()->find("later"), nullptr);
}

// The node has made its answer with the map, but the client gets it only after the call.
TEST(Client, AKeyspaceCreatedWhileAnOldMapIsOnItsWayIsFound) {
  std::promise<Answer> in_none;
  std::promise<Answer> in_later;
  FakeCluster cluster;
  const auto client = cluster.connect();
  std::future<Task> old_map = cluster.admin().hold_map();
  client->submit({.keyspace = "none", .verb = Verb::get, .key = "k"},
                 [&](const Answer& answer) { in_none.set_value(answer); });
  Task send_old_map = old_map.get();
  AdminClient admin(cluster.address());
  ASSERT_TRUE(admin.create_keyspace({.name = "later", .mode = Mode::cp, .partitions = 1}).has_value());
  client->submit({.keyspace = "later", .verb = Verb::get, .key = "k"},
                 [&](const Answer& answer) { in_later.set_value(answer); });
  ASSERT_TRUE(client->get("bank", "k").is_done()) << "so the client has taken the calls before";
  send_old_map();
  EXPECT_EQ(in_none.get_future().get().code, Code::unknown_keyspace);
  EXPECT_TRUE(in_later.get_future().get().is_done());
}

TEST(Client, TheCallsOfManyKeysFindAKeyspaceCreatedLater) {
  for (const std::string call : {"scan", "del_range", "multi_get"}) {
    FakeCluster cluster;
    const auto client = cluster.connect();
    AdminClient admin(cluster.address());
    ASSERT_TRUE(admin.create_keyspace({.name = "later", .mode = Mode::cp, .partitions = 2}).has_value());
    if (call == "scan") {
      EXPECT_TRUE(client->scan({.keyspace = "later"}).has_value());
    } else if (call == "del_range") {
      EXPECT_TRUE(client->del_range("later", "a", "").is_done());
    } else {
      EXPECT_TRUE(client->multi_get("later", {"a", "b", "c", "d"}).is_done());
    }
    EXPECT_NE(client->catalog()->find("later"), nullptr) << call;
    EXPECT_EQ(cluster.front().seen().size(), call == "scan" ? 0U : 2U) << "one for each partition: " << call;
    EXPECT_EQ(client->scan({.keyspace = "never"}).error().code, Code::unknown_keyspace);
    EXPECT_EQ(client->del_range("never", "a", "").code, Code::unknown_keyspace);
    EXPECT_EQ(client->multi_get("never", {"a"}).code, Code::unknown_keyspace);
  }
}

TEST(Client, MultiGetIsPlannedAnewWhenTheKeyspaceHasOtherPartitions) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  AdminClient admin(cluster.address());
  ASSERT_TRUE(admin.drop_keyspace("bank").has_value());
  ASSERT_TRUE(admin.create_keyspace({.name = "bank", .mode = Mode::cp, .partitions = 2}).has_value());
  std::atomic<int> refusals = 0;
  cluster.front().set_script([&](const Request& request) -> std::optional<Response> {
    if (request.operands->then_steps.size() < 4) return refuse(request.id, Code::ok, "");
    ++refusals;
    return refuse(request.id, Code::invalid, "the keys fall into several partitions");
  });
  EXPECT_TRUE(client->multi_get("bank", {"a", "b", "c", "d"}).is_done());
  EXPECT_EQ(refusals, 1);
  EXPECT_EQ(cluster.front().seen().size(), 3U);
}

// With large keys, a page that is limited by bytes holds few keys. So the number of deleted keys
// does not tell whether the range is finished.
TEST(Client, ARepeatedAnswerThatWasCutIsNotTheEndOfADeletedRange) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  std::vector<std::string> begun;
  std::promise<std::vector<std::string>> all;
  cluster.front().set_script([&](const Request& request) -> std::optional<Response> {
    begun.push_back(request.key.to_string());
    const std::size_t page = begun.size();
    Response response = refuse(request.id, Code::ok, "");
    response.outcome = Outcome::done;
    Results& results = response.results.emplace();
    results.deleted = page == 4 ? 0 : 3;
    if (page == 1) results.next_key = "d";
    response.receipt.duplicate = page >= 2;
    results.succeeded = page == 4;  // the last is whole, and is not repeated
    if (page == 3) results.next_key = "g";
    if (page == 4) all.set_value(begun);
    return response;
  });
  const Answer answer = client->del_range("bank", "a", "");
  ASSERT_TRUE(answer.is_done()) << answer.why;
  EXPECT_EQ(answer.results->deleted, 9U);
  auto asked = all.get_future();
  ASSERT_EQ(asked.wait_for(seconds(0)), std::future_status::ready) << "keys are left";
  EXPECT_EQ(asked.get(), (std::vector<std::string>{"a", "d", "d", "g"}));
}

TEST(Client, ARangeThatIsDeletedInPartEndsWithoutTheCodeOfARefusal) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  cluster.front().set_script([](const Request& request) -> std::optional<Response> {
    if (request.key.to_string() == "d") return refuse(request.id, Code::unsupported, "not here");
    Response response = refuse(request.id, Code::ok, "");
    response.outcome = Outcome::done;
    response.results.emplace().deleted = 3;
    response.results->next_key = "d";
    return response;
  });
  const Answer part = client->del_range("bank", "a", "");
  EXPECT_EQ(part.outcome, Outcome::unknown);
  EXPECT_EQ(outcome_of(part.code), Outcome::unknown) << to_string(part.code);
  EXPECT_EQ(part.why, "the range may be partly deleted: unsupported: not here; keys deleted so far: 3");
  EXPECT_EQ(part.results->deleted, 3U);
  const Answer nothing = client->del_range("bank", "d", "");
  EXPECT_EQ(nothing.outcome, Outcome::not_done);
  EXPECT_EQ(nothing.code, Code::unsupported);
}

TEST(Client, ATokenIsRefusedWhereSeveralPartitionsAreRead) {
  FakeCluster cluster;
  const auto client = cluster.connect();
  AdminClient admin(cluster.address());
  ASSERT_TRUE(admin.create_keyspace({.name = "wide", .mode = Mode::cp, .partitions = 4}).has_value());
  cluster.front().set_script([](const Request& request) { return refuse(request.id, Code::ok, ""); });
  auto wide = client->scan({.keyspace = "wide"});
  ASSERT_TRUE(wide.has_value());
  for (const Answer& answer : {client->next_page(*wide, {.token = 7}),
                               client->multi_get("wide", {"a", "b", "c", "d", "e", "f"}, {.token = 7})}) {
    EXPECT_EQ(answer.code, Code::invalid);
    EXPECT_EQ(answer.outcome, Outcome::not_done);
    EXPECT_NE(answer.why.find("token is valid for one partition"), std::string::npos) << answer.why;
    EXPECT_NE(answer.hint.find("read_own"), std::string::npos) << answer.hint;
  }
  EXPECT_TRUE(cluster.front().seen().empty());
  auto one = client->scan({.keyspace = "bank"});
  ASSERT_TRUE(one.has_value());
  EXPECT_TRUE(client->next_page(*one, {.token = 7}).is_done());
  EXPECT_TRUE(client->multi_get("wide", {"{t}a", "{t}b"}, {.token = 8}).is_done());
  const auto seen = cluster.front().seen();
  ASSERT_EQ(seen.size(), 2U);
  EXPECT_EQ(seen[0].token, 7U);
  EXPECT_EQ(seen[1].token, 8U);
}

TEST(Client, AKeyspaceThatAnOldMapLacksMayExistAllTheSame) {
  for (const Duration age : {Duration(seconds(12)), map_age_unknown}) {
    FakeCluster cluster;
    cluster.admin().set_map_age(age);
    const auto client = cluster.connect();
    const std::string wanted = age == map_age_unknown ? "since the node started" : "by a quorum for 12 s";
    const Answer put = client->put("late", "k", "v");
    EXPECT_EQ(put.code, Code::unknown_keyspace);
    EXPECT_GE(put.receipt.map_age, age);
    EXPECT_FALSE(put.hint.empty()) << "who reads this would create it again";
    const std::string scanned = client->scan({.keyspace = "late"}).error().detail;
    for (const std::string& why : {put.why, client->multi_get("late", {"k"}).why, scanned})
      EXPECT_NE(why.find(wanted), std::string::npos) << why;
  }
}

}  // namespace
}  // namespace rift
