// A rolling upgrade, during which some members still run an earlier release. That release drops a
// message and refuses a map if it contains an unknown field.
#include <gmock/gmock.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "riftkv/internal/messages.pb.h"
#include "riftkv/internal/records.pb.h"
#include "tests/compat/baseline.h"
#include "tests/kit/node_ids.h"
#include "tests/unit/node/node_world.h"
#include "wire/records.h"

namespace rift::node {
namespace {

namespace pb = riftkv::internal::v1;
using ::testing::IsEmpty;

// Collects the fields set in `message` and in its nested messages that the earlier release does not
// know.
void add_unknown(const google::protobuf::Message& message, const test::Lines& known, test::Lines& unknown) {
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  const auto* reflection = message.GetReflection();
  reflection->ListFields(message, &fields);
  for (const auto* field : fields) {
    const std::string line = std::string(field->full_name()) + " = " + std::to_string(field->number()) +
                             (field->is_repeated() ? " repeated" : "");
    if (!known.contains(line)) unknown.insert(line);
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated()) {
      add_unknown(reflection->GetMessage(message, field), known, unknown);
      continue;
    }
    for (int i = 0; i < reflection->FieldSize(message, field); ++i)
      add_unknown(reflection->GetRepeatedMessage(message, field, i), known, unknown);
  }
}

template <class Proto>
test::Lines unknown_to_older(ByteView bytes) {
  static const test::Lines known = test::read_lines(test::baseline_path("internal.txt"));
  Proto message;
  EXPECT_TRUE(message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())));
  test::Lines unknown;
  add_unknown(message, known, unknown);
  return unknown;
}

// n1 and n2 run this release. The test plays n3, which owns a copy of everything.
struct Upgrade : NodeWorld {
  using Told = std::function<void(Result<topology::Catalog>)>;

  // `refounded`: how often `bank` has gone through quorum recovery.
  explicit Upgrade(std::uint32_t refounded = 0) : NodeWorld(2) {
    topology::Catalog catalog = first_catalog(3);
    add(catalog, "bank", Mode::cp, {{n1, n2, n3}});
    catalog.keyspaces.at("bank").partitions.front().refounded = refounded;
    add(catalog, "carts", Mode::ap, {{n1, n2, n3}});
    play(n3);
    found(catalog);
    pass(std::chrono::seconds(1));
  }
  topology::Catalog create(const std::string& name) {
    return change(
        [&](Told done) { node().create_keyspace({.name = name, .mode = Mode::cp, .copies = 3}, std::move(done)); });
  }
  topology::Catalog drop(const std::string& name) {
    return change([&](Told done) { node().drop_keyspace(name, std::move(done)); });
  }

 private:
  template <class Ask>
  topology::Catalog change(Ask ask) {
    const auto told = std::make_shared<std::optional<Result<topology::Catalog>>>();
    ask([told](Result<topology::Catalog> result) { *told = std::move(result); });
    EXPECT_TRUE(pass_until([&] { return told->has_value(); }));
    return MUST(std::move(**told));
  }
};

test::Lines unknown_in(const topology::Catalog& catalog) {
  // Skips the format byte.
  return unknown_to_older<pb::CatalogRecord>(wire::encode(catalog).view().substr(1));
}

TEST(OlderMembers, ReadTheMapAfterKeyspacesWereDroppedAndCreated) {
  Upgrade world;
  EXPECT_THAT(unknown_in(world.drop("bank")), IsEmpty());
  EXPECT_THAT(unknown_in(world.create("bank")), IsEmpty());
  EXPECT_THAT(unknown_in(world.drop("bank")), IsEmpty());

  wire::Hello upgraded = world.hello_of(n3);
  upgraded.protocol_max = wire::protocol_newest;
  ASSERT_TRUE(world.say_hello(n3, upgraded, env::ConnectionId(1000)));
  EXPECT_EQ(world.create("bank").find("bank")->partitions.front().era, 1U) << "no fence of an earlier life counts";
}

TEST(OlderMembers, KeepWhatTheyCouldNotReadTheMapWithout) {
  Upgrade world(1);
  std::optional<Result<topology::Catalog>> dropped;
  world.node().drop_keyspace("bank", [&](Result<topology::Catalog> result) { dropped = std::move(result); });
  ASSERT_TRUE(world.pass_until([&] { return dropped.has_value(); }));
  ASSERT_FALSE(dropped->has_value());
  EXPECT_EQ(dropped->error().code, Code::invalid);
  EXPECT_THAT(unknown_in(world.create("other")), IsEmpty());
}

TEST(OlderMembers, HoldUpMergePoliciesAndMovesUntilTheyAreUpgraded) {
  Upgrade world;
  std::optional<Result<topology::Catalog>> told;
  const auto tell = [&](Result<topology::Catalog> result) { told = std::move(result); };
  const auto refusal = [&] {
    EXPECT_TRUE(world.pass_until([&] { return told.has_value(); }));
    const auto result = *std::exchange(told, std::nullopt);
    return result ? std::string() : result.error().detail;
  };
  const topology::KeyspaceSpec sets{.name = "sets", .mode = Mode::ap, .merge = topology::Merge::set};
  world.node().create_keyspace(sets, tell);
  EXPECT_THAT(refusal(), ::testing::StartsWith("n3 must be upgraded first"));
  world.node().alter_keyspace({.name = "carts", .read = {}, .write = {}, .copies = 2}, tell);
  EXPECT_THAT(refusal(), ::testing::StartsWith("n3 must be upgraded first"));

  wire::Hello upgraded = world.hello_of(n3);
  upgraded.protocol_max = wire::protocol_newest;
  ASSERT_TRUE(world.say_hello(n3, upgraded, env::ConnectionId(1000)));
  world.node().create_keyspace(sets, tell);
  EXPECT_EQ(refusal(), "");
}

TEST(OlderMembers, AreSentNothingThatTheyDoNotKnow) {
  Upgrade world;
  for (const std::string keyspace : {"bank", "carts"}) {
    EXPECT_EQ(world.call(in(keyspace, kit::put("k", "v"))).code, Code::ok);
    EXPECT_EQ(world.call(in(keyspace, kit::del("k"))).code, Code::ok);
    world.call(in(keyspace, kit::get("k")), 2);
  }
  world.say(n3, PartitionId(), wire::MapPull{.epoch = MapEpoch()});
  world.pass(std::chrono::seconds(3));
  std::size_t sent = 0;
  for (const std::uint32_t n : {1U, 2U}) {
    for (const Letter& letter : world.seat(n).network.letters) {
      if (letter.to != n3) continue;
      ++sent;
      EXPECT_THAT(unknown_to_older<pb::PeerMessage>(letter.message), IsEmpty());
    }
  }
  EXPECT_GT(sent, 10U);
}

}  // namespace
}  // namespace rift::node
