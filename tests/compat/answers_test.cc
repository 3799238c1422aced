// Checks what scripts and programs rely on: the JSON answers of `rift`, a program written against
// the SDK of an earlier release, and the folder of a cluster that an earlier release created.
#include <gmock/gmock.h>

#include <map>
#include <utility>

#include "cluster/plan.h"
#include "tests/compat/baseline.h"
#include "tests/integration/program.h"

namespace rift::test {
namespace {

using ::testing::IsEmpty;

// The name of an answer in the baseline, and the command that produces it.
using Command = std::pair<std::string, std::vector<std::string>>;

// The order matters: later commands see what earlier ones wrote.
const std::vector<Command> commands = {
    {"keyspace-create", {"keyspace", "create", "bank", "--mode", "cp"}},
    {"keyspace-create-ap", {"keyspace", "create", "carts", "--mode", "ap"}},
    {"keyspace-alter", {"keyspace", "alter", "carts", "--write", "majority"}},
    {"put", {"put", "--ks", "bank", "a", "1"}},
    {"put-ap", {"put", "--ks", "carts", "a", "1"}},
    {"put-text", {"put", "--ks", "bank", "t", "word"}},
    {"get", {"get", "--ks", "bank", "a"}},
    {"get-ap", {"get", "--ks", "carts", "a", "-c", "majority"}},
    {"get-absent", {"get", "--ks", "bank", "nothing"}},
    {"cas", {"cas", "--ks", "bank", "a", "2", "--expect", "1"}},
    {"cas-failed", {"cas", "--ks", "bank", "a", "3", "--expect", "1"}},
    {"cas-refused", {"cas", "--ks", "carts", "a", "2", "--expect", "1"}},
    {"incr", {"incr", "--ks", "bank", "n", "--by=5"}},
    {"mput", {"mput", "--ks", "bank", "x=1", "y=2"}},
    {"mget", {"mget", "--ks", "bank", "x", "y", "none"}},
    {"scan", {"scan", "--ks", "bank"}},
    {"scan-ap", {"scan", "--ks", "carts"}},
    {"txn", {"txn", "--ks", "bank", "if a = 2", "then incr n 1", "else get a"}},
    {"del", {"del", "--ks", "bank", "x"}},
    {"watch", {"watch", "--ks", "bank", "--from", "1", "--count", "3"}},
    {"lock", {"lock", "--ks", "bank", "job", "--holder", "me"}},
    {"unlock", {"unlock", "--ks", "bank", "job", "--holder", "me"}},
    {"status", {"status"}},
    {"why-leader", {"why-leader", "bank"}},
    {"hints", {"hints"}},
    {"converge", {"converge", "carts"}},
    {"conflicts", {"conflicts", "--ks", "carts"}},
    {"inspect", {"inspect", "--ks", "carts", "a"}},
    {"members-list", {"members", "list"}},
    {"keyspace-ls", {"keyspace", "ls"}},
    {"cluster-status", {"cluster", "status"}},
    {"net-show", {"net", "show"}},
    {"net-cut", {"net", "cut", "n1", "/", "n2,n3"}},
    {"net-heal", {"net", "heal"}},
    {"unknown-keyspace", {"get", "--ks", "nowhere", "a"}},
    {"compact", {"compact", "--ks", "bank", "--revision", "2"}},
    {"version", {"version"}},
};

std::string type_of(const json& value) {
  if (value.is_number_integer()) return "integer";
  return value.type_name();
}

// Adds one line for each field: its path and its type. A null is skipped, because it only says that
// there is no value at the moment.
void add_fields(const json& value, const std::string& path, Lines& lines) {
  if (value.is_object()) {
    for (const auto& [key, inner] : value.items()) add_fields(inner, path + "." + key, lines);
  } else if (value.is_array()) {
    lines.insert(path + "[] array");
    for (const json& inner : value) add_fields(inner, path + "[]", lines);
  } else if (!value.is_null()) {
    lines.insert(path + " " + type_of(value));
  }
}

struct Stored {
  std::string keyspace;
  std::string key;
  std::string value;
};

std::vector<Stored> stored_rows(const std::string& release) {
  std::vector<Stored> rows;
  for (const std::string& line : read_lines(baseline_path("cluster.txt", release))) {
    const std::size_t key = line.find(' ') + 1;
    const std::size_t value = line.find(' ', key) + 1;
    rows.push_back({line.substr(0, key - 1), line.substr(key, value - 1 - key), line.substr(value)});
  }
  EXPECT_FALSE(rows.empty());
  return rows;
}

// A local cluster in a temporary folder, driven by the command line only.
class CompatCluster : public testing::Test {
 protected:
  ~CompatCluster() override { run({"cluster", "down"}); }
  std::string dir() const { return folder_.path() + "/c"; }
  Finished run(std::vector<std::string> arguments) const {
    if (arguments.front() != "version") arguments.insert(arguments.end(), {"--dir", dir()});
    return program_.run(std::move(arguments));
  }
  void up(const std::vector<std::string>& more) const {
    std::vector<std::string> words = {"cluster", "up"};
    words.insert(words.end(), more.begin(), more.end());
    const Finished started = run(words);
    ASSERT_EQ(started.exit, 0) << started.err << read_text(dir() + "/supervisor.log");
  }
  // Starts the three nodes whose folders are in `archive`.
  void open(const std::string& archive) {
    const Finished unpacked =
        program_.run_program({"/usr/bin/env", "-C", folder_.path(), "cmake", "-E", "tar", "xJf", archive});
    ASSERT_EQ(unpacked.exit, 0) << unpacked.err;
    std::filesystem::rename(folder_.path() + "/cluster", dir());
    // The ports in the old plan may be taken on this machine, so write a plan with free ones.
    const cluster::Plan plan = MUST(cluster::make_plan("default", dir(), 3));
    MUST(cluster::write_plan(plan));
    up({});
  }
  std::string ask_redis(std::vector<std::string> words) const {
    const std::string url = "redis://" + MUST(cluster::read_plan(dir())).nodes.front().redis;
    words.insert(words.begin(), {"/usr/bin/env", "redis-cli", "-u", url});
    return program_.run_program(words).out;
  }
  // For the keyspace "redis", the key of a row is a command, with commas between its words.
  void expect_stored(const std::vector<Stored>& rows) const {
    const Finished converged = run({"converge", "carts", "--within", "60s"});
    EXPECT_EQ(converged.exit, 0) << converged.out << converged.err;
    for (const Stored& row : rows) {
      std::vector<std::string> words;
      std::istringstream command(row.key);
      for (std::string word; std::getline(command, word, ',');) words.push_back(word);
      const Finished got = row.keyspace == "redis" ? Finished{.out = ask_redis(words), .err = {}}
                                                   : run({"get", "--ks", row.keyspace, row.key, "--deadline", "20s"});
      EXPECT_EQ(got.out, row.value + (row.value.empty() ? "" : "\n")) << row.keyspace << " " << row.key << got.err;
    }
    const std::string keys = run({"scan", "--ks", "bank", "--prefix", "acct:", "--limit", "0", "--keys-only"}).out;
    EXPECT_EQ(std::count(keys.begin(), keys.end(), '\n'), 499);
  }
  const Folder& folder() const { return folder_; }

 private:
  Folder folder_;
  Program program_{folder_};
};

TEST_F(CompatCluster, EveryFieldOfTheJsonAnswersIsStillThere) {
  up({"--nodes", "3"});
  Lines today;
  for (const auto& [name, words] : commands) {
    std::vector<std::string> arguments = words;
    arguments.insert(arguments.end(), {"-o", "json"});
    const Finished answer = run(arguments);
    today.insert(name + " exit " + std::to_string(answer.exit));
    std::istringstream text(answer.out + answer.err);
    for (std::string line; std::getline(text, line);) {
      if (line.starts_with('{')) add_fields(json::parse(line), name + " ", today);
    }
  }
  EXPECT_THAT(gone("json.txt", today), IsEmpty());
}

// tests/compat/317f231/program.cc is compiled unchanged, against the headers of this build.
TEST_F(CompatCluster, AProgramOfAnEarlierReleaseRuns) {
  up({"--nodes", "3"});
  ASSERT_EQ(run({"keyspace", "create", "bank", "--mode", "cp"}).exit, 0);
  ASSERT_EQ(run({"keyspace", "create", "carts", "--mode", "ap"}).exit, 0);
  std::vector<std::string> words = {places::binary_dir() + "/tests/compat/program_317f231"};
  for (const auto& node : MUST(cluster::read_plan(dir())).nodes) words.push_back(node.listen);
  const Finished program = Program(folder()).run_program(words);
  EXPECT_EQ(program.exit, 0) << program.out << program.err;
}

TEST_F(CompatCluster, AFolderOfAnEarlierReleaseOpensWhole) {
  open(baseline_path("cluster.tar.xz"));
  expect_stored(stored_rows("317f231"));
  // Its records have no sums yet, and must move all the same.
  for (const char* copies : {"1", "3"})
    ASSERT_EQ(run({"keyspace", "alter", "carts", "--copies", copies, "--wait"}).exit, 0) << copies;
  EXPECT_EQ(run({"converge", "carts", "--within", "60s"}).exit, 0);
  EXPECT_EQ(run({"get", "--ks", "carts", "cart:250"}).out, "tea,milk 250\n");
}

// n3 was killed. Then `deleted` was deleted, and `moving` began to move from two copies to three.
TEST_F(CompatCluster, AFolderWithMergesAPurgeAndAMoveOpensWhole) {
  open(places::source_dir() + "/tests/compat/d274610/cluster.tar.xz");
  ASSERT_EQ(run({"keyspace", "rebalance", "moving"}).exit, 0);
  const auto get = [this](const std::string& keyspace, const std::string& key) {
    return run({"get", "--ks", keyspace, key, "-c", "all", "--deadline", "20s"}).out;
  };
  EXPECT_EQ(get("siblings", "k"), "first\nsecond\n");
  EXPECT_EQ(get("set", "k"), "milk\ntea\n");
  EXPECT_EQ(get("counter", "k"), "42\n");
  EXPECT_EQ(get("lww", "k"), "after-a-purge\n");
  EXPECT_EQ(get("lww", "gone") + get("lww", "deleted"), "");
  for (const std::string number : {"1", "2", "3", "4", "5", "6"})
    EXPECT_EQ(get("moving", "k" + number), "v" + number + "\n");
}

// All nodes were killed after these keys had been written through the Redis port.
TEST_F(CompatCluster, AFolderWithRedisKeysOpensWhole) {
  open(places::source_dir() + "/tests/compat/14d6207/cluster.tar.xz");
  ASSERT_EQ(run({"get", "--ks", "cache", "n", "--deadline", "20s"}).out, "42\n");
  EXPECT_EQ(ask_redis({"persist", "n"}), "1\n");
  EXPECT_EQ(ask_redis({"hgetall", "h"}), "f\nv\n");
  EXPECT_EQ(ask_redis({"smembers", "s"}), "a\nb\n");
  EXPECT_EQ(ask_redis({"lrange", "l", "0", "-1"}), "y\nx\n");
  EXPECT_EQ(ask_redis({"zrange", "z", "0", "-1", "withscores"}), "k\n1\nm\n2.5\n");
  EXPECT_EQ(ask_redis({"-n", "7", "get", "k"}), "v\n");
}

// All nodes were killed after `bank` had been backed up, and restored as `restored`.
TEST_F(CompatCluster, AFolderWithUsersAndItsBackupOpenWhole) {
  open(places::source_dir() + "/tests/compat/f9bf431/cluster.tar.xz");
  ASSERT_EQ(run({"get", "--ks", "restored", "a", "--deadline", "20s"}).out, "1\n");
  EXPECT_THAT(run({"auth", "ls"}).out, ::testing::ContainsRegex("shop +read bank, write carts"));
  ASSERT_EQ(run({"backup", "restore", folder().path() + "/backups", "--ks", "carts", "--as", "again"}).exit, 0);
  EXPECT_EQ(run({"get", "--ks", "again", "k", "-c", "all"}).out, "milk\n");
}

class CompatRelease : public CompatCluster, public testing::WithParamInterface<const char*> {};
INSTANTIATE_TEST_SUITE_P(Each, CompatRelease, testing::Values("80f9542", "5173ae6", "1868363"));

TEST_P(CompatRelease, AFolderWithEveryKindOfKeyspaceAndItsBackupOpenWhole) {
  open(baseline_path("cluster.tar.xz", GetParam()));
  std::vector<Stored> rows = stored_rows(GetParam());
  expect_stored(rows);

  ASSERT_EQ(run({"cluster", "down"}).exit, 0);
  std::filesystem::remove_all(dir());
  up({"--nodes", "3"});
  const Finished restored = run({"backup", "restore", folder().path() + "/backup"});
  ASSERT_EQ(restored.exit, 0) << restored.out << restored.err;
  // These were written after the backup.
  std::erase_if(rows, [](const Stored& row) { return row.key.starts_with("owed:"); });
  expect_stored(rows);
}

// The member `first` was added after the backup. Then all nodes were killed.
TEST_F(CompatCluster, AFolderWithLargeCollectionsAndItsBackupOpenWhole) {
  open(baseline_path("cluster.tar.xz", "ac3eeb5"));
  ASSERT_EQ(run({"get", "--ks", "cache", "l", "--deadline", "20s"}).exit, 0);
  EXPECT_EQ(ask_redis({"lindex", "l", "8000"}), "8001\n");
  EXPECT_EQ(ask_redis({"sismember", "s", "777"}), "1\n");
  EXPECT_EQ(ask_redis({"hget", "h", std::string(2000, 'f')}), "long\n");
  EXPECT_EQ(ask_redis({"zrank", "z", "2000"}), "1000\n");
  EXPECT_EQ(ask_redis({"xrange", "x", "-", "+"}), "1-1\nf\nv\n");
  // A restore compares the result with the backup's hash.
  const Finished restored =
      run({"backup", "restore", folder().path() + "/backup", "--ks", "cache", "--as", "again", "--partitions", "3"});
  EXPECT_EQ(restored.exit, 0) << restored.out << restored.err;
}

// The nodes were labelled, and killed after the backup.
TEST_F(CompatCluster, AFolderWithRegionsAndItsBackupOpenWhole) {
  using ::testing::ContainsRegex;
  open(baseline_path("cluster.tar.xz", "94cd4ea"));
  ASSERT_EQ(run({"get", "--ks", "bank", "a", "--deadline", "20s"}).out, "1\n");
  EXPECT_EQ(run({"get", "--ks", "carts", "k", "--deadline", "20s"}).out, "milk\n");
  EXPECT_THAT(run({"members", "list"}).out, ContainsRegex("n1 +us .*n2 +eu .*n3 +asia "));
  ASSERT_EQ(run({"backup", "restore", folder().path() + "/backup", "--ks", "bank", "--as", "again"}).exit, 0);
  EXPECT_THAT(run({"keyspace", "ls"}).out,
              ContainsRegex("again .*leaders in eu.bank .*leaders in eu.carts .*local_majority +each_majority"));
}

// The nodes were killed during transfers of 1 between new keys. bank/0 had committed 26. bank/1 had
// applied 21, and held ten intents.
TEST_F(CompatCluster, AFolderWithOpenTransactionsEndsThemAsDecided) {
  open(baseline_path("cluster.tar.xz", "ddb12f1"));
  EXPECT_EQ(run({"members", "torn"}).out, "bank: found 0 torn and 26 whole transactions across partitions\n");
  std::map<std::string, int> counts;
  std::istringstream lines(run({"export", "--ks", "bank"}).out);
  for (std::string line; std::getline(lines, line);) ++counts[json::parse(line).at("value").get<std::string>()];
  EXPECT_EQ(counts, (std::map<std::string, int>{{"-1", 26}, {"0", 40}, {"1", 26}}));
}

// Three transactions wrote to all eight partitions of bank. Then a fourth replica of carts was
// given up, and the others resynced. Then came replicas per region, and two conditions on a number.
TEST_F(CompatCluster, AFolderWithShortCommitRecordsAndAnEndedLossOpensWhole) {
  open(baseline_path("cluster.tar.xz", "599a67f"));
  EXPECT_EQ(run({"members", "torn"}).out, "bank: found 0 torn and 4 whole transactions across partitions\n");
  EXPECT_EQ(run({"get", "--ks", "bank", "k24"}).out, "3\n");
  EXPECT_EQ(run({"get", "--ks", "bank", "covered"}).out, "yes\n");
  EXPECT_THAT(run({"keyspace", "ls"}).out, testing::HasSubstr("replicas eu=2,us=0"));
  EXPECT_EQ(run({"get", "--ks", "patients", "p"}).out, "v\n");
  ASSERT_EQ(run({"cluster", "kill", "n3"}).exit, 0);
  EXPECT_EQ(run({"get", "--ks", "carts", "k", "-c", "majority"}).out, "v\n");
}

// The history was compacted after `row` was written. Then `both` got two values, and a third key
// was written and deleted.
TEST_F(CompatCluster, AFolderWithLargeValuesHasTheirRowsAndHistory) {
  open(baseline_path("cluster.tar.xz", "5b53dc6"));
  EXPECT_EQ(run({"get", "--ks", "bank", "row", "--deadline", "20s"}).out, std::string(40'000, 'a') + "\n");
  EXPECT_EQ(run({"get", "--ks", "bank", "both"}).out, std::string(40'000, 'c') + "\n");
  const std::string events = run({"watch", "--ks", "bank", "--from", "2", "--count", "3", "-o", "json"}).out;
  for (const char letter : {'b', 'c', 'd'}) EXPECT_NE(events.find(std::string(40'000, letter)), events.npos) << letter;
}

// The nodes were restarted after `large` was written, and killed after the other writes.
TEST_F(CompatCluster, AFolderWithAJournalAndBlobFilesOpensWhole) {
  open(baseline_path("cluster.tar.xz", "de383dd"));
  for (const std::string keyspace : {"bank", "carts"}) {
    const auto get = [&](const std::string& key) {
      return run({"get", "--ks", keyspace, key, "--deadline", "20s"}).out;
    };
    EXPECT_EQ(get("large"), std::string(40'000, 'x') + "\n");
    EXPECT_EQ(get("small"), "new\n");
    EXPECT_EQ(get("deleted"), "");
  }
}

}  // namespace
}  // namespace rift::test
