// The files of a store are cut short or have bits flipped. Then the node must refuse to start, or
// the replica must stop or stay silent until it has a new state, or the read must be refused. It
// must never crash and never lose data silently. First, copies of one node's folder are damaged and
// started apart from the cluster, which keeps running; then the node's own folder.

#include <csignal>
#include <filesystem>
#include <random>

#include "cluster/child.h"
#include "tests/integration/load.h"
#include "tests/places.h"

namespace rift::damage_test {
namespace {

namespace fs = std::filesystem;
using cluster::Child;
using test::Acknowledged;
using test::Nodes;

constexpr NodeId victim{3};
constexpr std::size_t half_of_the_keys = 250;

struct Damage {
  fs::path file;  // relative to the data folder
  enum class Kind : std::uint8_t { flip, cut, remove } kind = Kind::flip;
  std::uintmax_t at = 0;
  // At the end of a log. There a torn batch is legal: it was not acknowledged to anybody.
  bool in_the_tail = false;
  friend std::ostream& operator<<(std::ostream& out, const Damage& damage) {
    const char* const kinds[] = {"bit flipped", "cut", "removed"};
    return out << damage.file << " " << kinds[static_cast<int>(damage.kind)] << " at " << damage.at;
  }
};

void inflict(const Damage& damage, const fs::path& data) {
  const fs::path path = data / damage.file;
  if (damage.kind == Damage::Kind::remove) {
    ASSERT_TRUE(fs::remove(path));
  } else if (damage.kind == Damage::Kind::cut) {
    fs::resize_file(path, damage.at);
  } else {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    file.seekg(static_cast<std::streamoff>(damage.at));
    const int byte = file.get();
    file.seekp(static_cast<std::streamoff>(damage.at));
    file.put(static_cast<char>(byte ^ 0x10));
    ASSERT_TRUE(file.flush());
  }
}

// Returns where the data in a log file ends. The rest of the file is preallocated.
std::uintmax_t end_of(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  const std::string bytes{std::istreambuf_iterator<char>(file), {}};
  return bytes.find_last_not_of('\0') + 1;
}

// Returns damages at several places in each kind of file, data files first.
std::vector<Damage> damages(const fs::path& data) {
  std::vector<Damage> result;
  for (const auto& entry : fs::recursive_directory_iterator(data)) {
    if (!entry.is_regular_file()) continue;
    const fs::path file = fs::relative(entry.path(), data);
    const std::string name = file.filename();
    const std::uintmax_t size = end_of(entry.path());
    if (size == 0 || name.starts_with("LOG") || name.starts_with("OPTIONS")) continue;
    const bool is_data = name.ends_with(".sst") || name.ends_with(".log");
    if (is_data && size < 50'000) continue;
    for (const std::uintmax_t at : is_data ? std::vector{size / 10, size / 2, size - 1} : std::vector{size / 2}) {
      result.push_back({.file = file, .kind = Damage::Kind::flip, .at = at, .in_the_tail = at == size - 1});
    }
    for (const std::uintmax_t at : {size / 2, size - 1})
      result.push_back({.file = file, .kind = Damage::Kind::cut, .at = at, .in_the_tail = at == size - 1});
    result.push_back({.file = file, .kind = Damage::Kind::remove});
  }
  return result;
}

class Damaged : public testing::Test {
 protected:
  Damaged() : nodes_(3) {
    nodes_.create({.name = "bank", .mode = Mode::cp});
    nodes_.create({.name = "carts", .mode = Mode::ap});
  }

  // Writes half of the keys to table files and half to the log file, on the disks of all nodes.
  void fill() {
    write(0, half_of_the_keys);
    ASSERT_TRUE(nodes_.supervisor().stop(victim));
    ASSERT_TRUE(nodes_.supervisor().start(victim));
    ASSERT_TRUE(nodes_.reach_each_other(3));
    await_data_lanes();
    write(half_of_the_keys, 2 * half_of_the_keys);
    const auto status = MUST(AdminClient(nodes_.node(victim).listen, test::patience).status());
    for (const ReplicaStatus& replica : status.status.replicas) last_[replica.partition] = replica.last;
    await_sync_record();
    ASSERT_TRUE(nodes_.supervisor().kill(victim));
    fs::copy(nodes_.data(victim), pristine(), fs::copy_options::recursive);
  }
  fs::path pristine() const { return nodes_.folder().path() + "/pristine"; }

  // Serves `data` on a node that reaches no other. Every answer must be right or a refusal. Returns
  // whether the damage was noticed.
  bool serve_alone(const fs::path& data) {
    const std::string log = nodes_.folder().path() + "/alone.log";
    fs::remove(log);
    Child child = MUST(Child::start(
        {.command = {places::rift_binary(), "serve", "--set", "node.id=3", "--set", "node.data=" + data.string(),
                     "--set", "dial.n1=127.0.0.1:1", "--set", "dial.n2=127.0.0.1:1"},
         .stderr_path = log}));
    const auto line = child.read_line(test::patience);
    bool noticed = !line;
    if (line) {
      const std::string field = "\"listen\":\"";
      const std::size_t from = line->find(field) + field.size();
      noticed = ask(line->substr(from, line->find('"', from) - from));
      (void)child.signal(SIGTERM);  // it may have ended already
    }
    EXPECT_TRUE(child.wait(test::patience)) << "it does not end";
    EXPECT_THAT(child.exit_text(), testing::AnyOf("exit status 0", "exit status 1")) << text_of(log);
    if (!line) {
      EXPECT_THAT(text_of(log), testing::HasSubstr("rift serve: "));
    }
    return noticed || child.exit_text() != "exit status 0";
  }

  void expect_nothing_lost(NodeId through) {
    const auto client = nodes_.client_of(through);
    EXPECT_THAT(test::missing(*client, "bank", in_bank_), testing::IsEmpty()) << to_string(through);
    EXPECT_THAT(test::missing(*client, "carts", in_carts_, Level::majority), testing::IsEmpty()) << to_string(through);
  }

  // Waits until the node's replicas take part again with all their data. Its cp replicas count for
  // a majority then. Its ap replicas are owners once both other nodes have sent what they hold.
  void expect_resynced() {
    std::map<std::string, std::string> roles;
    EXPECT_TRUE(test::eventually([&] {
      const auto status = AdminClient(nodes_.node(victim).listen, test::patience).status();
      if (!status) return false;
      roles.clear();
      bool is_each_owner = true;
      for (const ReplicaStatus& replica : status->status.replicas) {
        roles[replica.name] = to_string(replica.role);
        is_each_owner = is_each_owner && (replica.mode == Mode::cp || replica.role == ReplicaRole::owner);
      }
      const auto takes_part = [](const std::string& role) { return role == "follower" || role == "leader"; };
      return takes_part(roles["_system/0"]) && takes_part(roles["bank/0"]) && is_each_owner;
    })) << testing::PrintToString(roles);
    std::uint64_t healed = 0;
    const auto status = MUST(AdminClient(nodes_.node(victim).listen, test::patience).status());
    for (const ReplicaStatus& replica : status.status.replicas) {
      if (replica.mode == Mode::cp) healed += replica.counters.at(Counter::healed);
    }
    EXPECT_EQ(healed, 2U) << "both of its groups were silent first";
    ASSERT_TRUE(nodes_.supervisor().kill(NodeId(2)));
    EXPECT_THAT(test::missing(*nodes_.client_of(victim), "bank", in_bank_), testing::IsEmpty()) << "with n2 gone";
    EXPECT_THAT(test::missing(*nodes_.client_of(victim), "carts", in_carts_, Level::one), testing::IsEmpty());
    EXPECT_TRUE(nodes_.client_of(victim)->put("bank", "after", "the refill").is_done());
    ASSERT_TRUE(nodes_.supervisor().start(NodeId(2)));
    EXPECT_TRUE(nodes_.reach_each_other(3));
  }

  Nodes nodes_;
  std::vector<Acknowledged> in_bank_;
  std::vector<Acknowledged> in_carts_;

 private:
  static std::string text_of(const std::string& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  // A node is reachable once its control lane is up. An ap write that is sent before the data lane
  // is up too reaches it only as a hint, and misses the level all.
  void await_data_lanes() {
    const Acknowledged& again = in_carts_.front();
    for (const NodeId node : nodes_.ids()) {
      const auto client = nodes_.client_of(node);
      const CallOptions options{.level = Level::all, .deadline = std::chrono::seconds(2)};
      ASSERT_TRUE(test::eventually([&] { return client->put("carts", again.key, again.value, options).is_done(); }));
    }
  }

  void write(std::size_t first, std::size_t last) {
    const auto client = nodes_.client();
    for (std::size_t i = first; i < last; ++i) {
      const Acknowledged write{
          .key = "key" + std::to_string(i), .value = std::string(1500, static_cast<char>('a' + i % 26)), .version = {}};
      for (const std::string keyspace : {"bank", "carts"}) {
        const Answer answer = client->put(keyspace, write.key, write.value, {.level = Level::all});
        ASSERT_TRUE(answer.is_done() && answer.receipt.reached == Level::all) << test::describe(answer);
      }
      in_bank_.push_back(write);
      in_carts_.push_back(write);
    }
  }

  // The store writes its sync record within 50 ms of a sync. Until then, the loss of what was just
  // synced goes unnoticed. So this writes to a key that the test never checks until the record has
  // changed, and covers everything written before.
  void await_sync_record() {
    const auto witness = [&] { return text_of(nodes_.data(victim) + "/store/witness"); };
    const std::string before = witness();
    ASSERT_FALSE(before.empty());
    const auto client = nodes_.client();
    ASSERT_TRUE(test::eventually([&] {
      EXPECT_TRUE(client->put("carts", "filler", "nothing", {.level = Level::all}).is_done());
      return witness() != before;
    }));
  }

  bool ask(const std::string& address) {
    bool noticed = false;
    const auto status = AdminClient(address).status();
    if (!status) return true;
    for (const ReplicaStatus& replica : status->status.replicas) {
      if (replica.role == ReplicaRole::repair) return expect_silence(address);
    }
    for (const ReplicaStatus& replica : status->status.replicas) {
      if (replica.role == ReplicaRole::stopped) {
        noticed = true;
      } else {
        EXPECT_GE(replica.last, last_.at(replica.partition))
            << "partition " << replica.partition.value() << " has lost entries";
      }
    }
    EXPECT_EQ(status->status.replicas.size(), last_.size());
    const auto client =
        Client::connect({.endpoints = {address}, .pin = address, .deadline = std::chrono::seconds(5), .retry = false});
    if (!client) return true;
    for (const Acknowledged& write : in_carts_) {
      const Answer answer = (*client)->get("carts", write.key, {.level = Level::one});
      noticed = noticed || !answer.is_done();
      // These codes mean that the node has ended.
      if (answer.code == Code::unreachable || answer.code == Code::timeout) break;
      // The node has started again without the damaged block, and says that its copy lacks writes.
      if (answer.is_done() && answer.receipt.degraded && !answer.found) return true;
      if (!answer.is_done()) continue;
      EXPECT_TRUE(answer.found) << write.key << " is lost without a word";
      EXPECT_TRUE(!answer.found || answer.value.view() == write.value) << write.key << " has another value";
    }
    return compare(address, "bank") || noticed || compare(address, "carts");
  }

  // The node knows that it has lost writes, and reaches no other node to resync from. Its cp
  // replicas must refuse everything. Its ap replicas answer with what they have, marked as
  // degraded, and refuse higher levels.
  bool expect_silence(const std::string& address) {
    const auto status = AdminClient(address).status();
    if (!status) return true;
    for (const ReplicaStatus& replica : status->status.replicas) {
      const std::string expected = replica.mode == Mode::cp ? "repair" : "catching up";
      EXPECT_EQ(to_string(replica.role), expected) << replica.name;
      EXPECT_EQ(replica.leader, NodeId()) << replica.name;
    }
    EXPECT_EQ(status->status.replicas.size(), last_.size());
    const auto client =
        Client::connect({.endpoints = {address}, .pin = address, .deadline = std::chrono::seconds(1), .retry = false});
    if (!client) return true;
    EXPECT_FALSE((*client)->get("bank", in_bank_.front().key, {.level = Level::one}).is_done());
    EXPECT_FALSE((*client)->put("bank", "new", "value").is_done());
    const Answer cart =
        (*client)->get("carts", in_carts_.front().key, {.level = Level::one, .deadline = test::patience});
    EXPECT_TRUE(cart.is_done() && cart.receipt.degraded) << test::describe(cart);
    EXPECT_FALSE((*client)->get("carts", in_carts_.front().key, {.level = Level::majority}).is_done());
    return true;
  }

  // Compares the keys and value hashes of the copy with those of the intact copy, which must be
  // asked first. Returns true if the copy cannot be read.
  bool compare(const std::string& address, const std::string& keyspace) {
    std::map<std::string, std::uint64_t> hashes;
    const auto page = AdminClient(address).inspect(keyspace, "", 1000);
    if (!page) return true;
    for (const InspectedKey& key : page->keys) hashes[key.key] = key.value_hash;
    const auto& intact = intact_.try_emplace(keyspace, hashes).first->second;
    EXPECT_GE(hashes.size(), keyspace == "carts" ? 2 * half_of_the_keys : half_of_the_keys) << keyspace;
    for (const auto& [key, hash] : hashes) {
      const auto found = intact.find(key);
      EXPECT_TRUE(found != intact.end() && found->second == hash) << keyspace << " " << key << " has another value";
    }
    return false;
  }

  std::map<PartitionId, LogIndex> last_;
  std::map<std::string, std::map<std::string, std::uint64_t>> intact_;
};

TEST_F(Damaged, StoresAreRefusedOrRightAndTheClusterLosesNothing) {
  fill();
  const fs::path copy = nodes_.folder().path() + "/copy";
  EXPECT_FALSE([&] {
    fs::copy(pristine(), copy, fs::copy_options::recursive);
    return serve_alone(copy);
  }()) << "an intact copy was refused";
  std::size_t noticed = 0;
  const std::vector<Damage> all = damages(pristine());
  EXPECT_GT(all.size(), 15U);
  for (const Damage& damage : all) {
    SCOPED_TRACE(testing::Message() << damage);
    fs::remove_all(copy);
    fs::copy(pristine(), copy, fs::copy_options::recursive);
    inflict(damage, copy);
    const bool was_noticed = serve_alone(copy);
    noticed += was_noticed ? 1U : 0U;
    const std::string name = damage.file.filename();
    if (name.ends_with(".log") && !damage.in_the_tail) {
      EXPECT_TRUE(was_noticed) << "a damaged log was taken for whole";
    }
  }
  // The store works without its list of garbage, so there is nothing to notice in that file.
  const auto harmful = std::ranges::count_if(all, [](const Damage& it) { return it.file.filename() != "garbage"; });
  EXPECT_GT(noticed, static_cast<std::size_t>(harmful) / 2) << "of " << harmful;

  // From here on, the node's own folder is damaged and the node returns to the cluster. If its log
  // has lost the end, it must start and get its data from the others.
  expect_nothing_lost(NodeId(1));
  const auto log = std::find_if(all.begin(), all.end(), [](const Damage& damage) {
    return damage.kind == Damage::Kind::cut && damage.file.extension() == ".log" && !damage.in_the_tail;
  });
  ASSERT_NE(log, all.end());
  inflict(*log, nodes_.data(victim));
  const auto restarted = nodes_.supervisor().start(victim);
  ASSERT_TRUE(restarted) << *log << ": " << restarted.error().detail;
  expect_resynced();
  expect_nothing_lost(NodeId(1));
  expect_nothing_lost(NodeId(2));

  // A table that cannot be read: either the start is refused, or the damage is found when the table
  // is read.
  ASSERT_TRUE(nodes_.supervisor().kill(victim));
  const auto now = damages(nodes_.data(victim));
  const auto table = std::find_if(now.begin(), now.end(), [](const Damage& damage) {
    return damage.kind == Damage::Kind::flip && damage.file.extension() == ".sst";
  });
  ASSERT_NE(table, now.end());
  inflict(*table, nodes_.data(victim));
  const auto started = nodes_.supervisor().start(victim);
  if (!started) {
    EXPECT_THAT(started.error().detail, testing::HasSubstr("exit status 1"));
  }
  expect_nothing_lost(NodeId(1));
  expect_nothing_lost(NodeId(2));
  EXPECT_THAT(nodes_.report(victim).exit_text, testing::Not(testing::HasSubstr("signal")));
}

}  // namespace
}  // namespace rift::damage_test
