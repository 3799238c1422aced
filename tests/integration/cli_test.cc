// The verbs of `rift` against a cluster of three real processes: outputs, exit codes, schemas and
// refusals.
#include "tests/integration/cli_cluster.h"

namespace rift::cli_test {
namespace {

using nlohmann::json;
using test::Finished;
using test::schema_error;

TEST_F(CliTest, PutsGetsAndDeletesInBothModes) {
  for (const std::string keyspace : {"bank", "carts"}) {
    EXPECT_EQ(run_json({"put", "--ks", keyspace, "k", "v"}, done, "reply").at("outcome"), "done");
    const json got = run_json({"get", "--ks", keyspace, "k", "-c", "majority"}, done, "reply");
    EXPECT_EQ(got.at("value"), "v");
    EXPECT_EQ(got.at("receipt").at("level_reached"), "majority");
    EXPECT_EQ(run({"get", "--ks", keyspace, "k", "-c", "all"}).out, "v\n");
    EXPECT_EQ(run_json({"del", "--ks", keyspace, "k", "-c", "all"}, done, "reply").at("outcome"), "done");
    EXPECT_EQ(run_json({"get", "--ks", keyspace, "k", "-c", "majority"}, done, "reply").at("found"), false);
  }
}

TEST_F(CliTest, T48ManyKeysOfAnApKeyspaceArePutReadAndListed) {
  const std::string file = nodes_->folder().path() + "/pairs";
  {
    std::ofstream out(file);
    for (int i = 0; i < 40; ++i) out << "many:" << i << "=v" << i << "\n";
  }
  const json put = run_json({"mput", "--ks", "carts", "--file", file, "other=o"}, done, "mput");
  EXPECT_EQ(put.at("done"), 41);
  const json read = run_json({"mget", "--ks", "carts", "many:7", "never", "other", "-c", "majority"}, done, "reply");
  EXPECT_EQ(read.at("results").at("items")[0].at("value"), "v7");
  EXPECT_EQ(read.at("results").at("items")[1].at("found"), false);
  EXPECT_EQ(read.at("results").at("items")[2].at("value"), "o");
  std::set<std::string> seen;
  std::string cursor;
  do {
    std::vector<std::string> words = {"scan", "--ks", "carts", "--prefix", "many:", "--limit", "9"};
    if (!cursor.empty()) words.insert(words.end(), {"--cursor", cursor});
    const Finished finished = [&] {
      words.insert(words.end(), {"-o", "json"});
      return run(words);
    }();
    ASSERT_EQ(finished.exit, done) << finished.err;
    cursor.clear();
    std::istringstream lines(finished.out);
    for (std::string line; std::getline(lines, line);) {
      EXPECT_EQ(schema_error(line, "reply"), "") << line;
      const json page = json::parse(line);
      for (const json& item : page.at("results").at("items")) EXPECT_TRUE(seen.insert(item.at("key")).second);
      cursor = page.at("results").value("next_key", "");
    }
  } while (!cursor.empty());
  EXPECT_EQ(seen.size(), 40U);
  EXPECT_EQ(run({"scan", "--ks", "carts", "--cursor", "nonsense"}).exit, not_done);
  EXPECT_EQ(run_json({"scan", "--ks", "carts", "-c", "majority"}, not_done, "reply").at("code"), "unsupported");
  EXPECT_EQ(run({"mput", "--ks", "carts", "nopair"}).exit, usage);
  EXPECT_EQ(run({"mput", "--ks", "carts"}).exit, usage);
  EXPECT_EQ(run_json({"mput", "--ks", "bank", "x=1", "y=2"}, done, "mput").at("done"), 2);
  EXPECT_EQ(run_json({"mput", "--ks", "nowhere", "x=1"}, not_done, "mput").at("not_done"), 1);
}

TEST_F(CliTest, TeachingVariantsAreOfClustersFoundedForThem) {
  for (const std::vector<std::string>& command :
       std::vector<std::vector<std::string>>{{"--sloppy"}, {"--clock", "wall"}, {"--durability", "none"}}) {
    std::vector<std::string> words = {"keyspace", "create", "toys", "--mode", "ap"};
    words.insert(words.end(), command.begin(), command.end());
    const json refused = run_json(words, not_done, "error");
    EXPECT_NE(refused.at("why").get<std::string>().find("--allow-teaching"), std::string::npos);
  }
  std::vector<std::string> again = {"cluster", "init"};
  for (const auto& node : plan().nodes) again.push_back(node.listen);
  EXPECT_EQ(run(again).exit, done) << "repeated it changes nothing";
  again.push_back("--allow-teaching");
  EXPECT_NE(run(again).err.find("was bootstrapped without --allow-teaching"), std::string::npos) << run(again).err;
  EXPECT_EQ(run({"cluster", "up", "--name", "class", "--nodes", "1", "--allow-teaching"}).exit, done);
  EXPECT_EQ(run({"keyspace", "create", "toys", "--mode", "ap", "--durability", "none", "--name", "class"}).exit, done);
  const json lesson = run_json({"put", "--ks", "toys", "k", "v", "--name", "class"}, done, "reply");
  EXPECT_EQ(lesson.at("receipt").at("teaching"), json::array({"no_durability"}));
  EXPECT_EQ(lesson.at("receipt").at("wal_durability"), false);
  EXPECT_EQ(run({"cluster", "down", "--name", "class"}).exit, done);
  EXPECT_EQ(run_json({"put", "--ks", "carts", "k", "v", "-c", "any"}, done, "reply").at("outcome"), "done");
  EXPECT_EQ(run_json({"put", "--ks", "bank", "k", "v", "-c", "any"}, not_done, "reply").at("code"), "invalid");
  EXPECT_EQ(run_json({"get", "--ks", "carts", "k", "-c", "any"}, not_done, "reply").at("code"), "invalid");
}

TEST_F(CliTest, BytesThatAreNoTextComeBackAsBase64) {
  EXPECT_EQ(run({"put", "--ks", "bank", "bytes", "\xff\xfe"}).exit, done);
  EXPECT_EQ(run_json({"get", "--ks", "bank", "bytes"}, done, "reply").at("value_base64"), "//4=");
}

TEST_F(CliTest, AValueComesBackByteForByte) {
  const std::string bytes = std::string("\0a\xff\n", 4) + std::string(300'000, 'b');
  const std::string in = nodes_->folder().write("in", bytes);
  const std::string out = nodes_->folder().path() + "/out";
  const std::vector<std::string> get = {"get", "--ks", "bank", "photo"};
  const auto got = [&](std::vector<std::string> more) {
    more.insert(more.begin(), get.begin(), get.end());
    return run(more);
  };
  EXPECT_EQ(run({"put", "--ks", "bank", "photo", "--value-file", in}).exit, done);
  EXPECT_TRUE(got({"-o", "raw"}).out == bytes);
  EXPECT_TRUE(got({"--value-file", "-"}).out == bytes);
  const Finished saved = got({"--value-file", out});
  EXPECT_EQ(saved.out.find("DONE   300004 bytes written to " + out), 0U) << saved.out;
  EXPECT_TRUE(test::read_text(out) == bytes);
  // A value that cannot be saved is an error, and an absent key leaves the file unchanged.
  EXPECT_EQ(got({"--value-file", nodes_->folder().path()}).exit, usage);
  EXPECT_NE(got({"--value-file", "/dev/full"}).err.find("No space left on device"), std::string::npos);
  EXPECT_EQ(run({"get", "--ks", "bank", "no-photo", "--value-file", out}).exit, not_done);
  EXPECT_TRUE(test::read_text(out) == bytes);
  EXPECT_EQ(run({"get", "--ks", "bank", "no-photo", "-o", "raw"}).out, "");
  EXPECT_EQ(run({"get", "--ks", "bank", "no-photo", "--value-file", "-"}).exit, not_done);
}

TEST_F(CliTest, AFileIsReplacedAsAWholeOrNotAtAll) {
  ASSERT_EQ(run({"put", "--ks", "bank", "big", std::string(100'000, 'v')}).exit, done);
  const std::string file = nodes_->folder().write("kept", "old");
  const Finished full =
      nodes_->program().run_program({"/bin/sh", "-c", "ulimit -f 10; exec \"$0\" \"$@\"", test::rift_binary(), "get",
                                     "--ks", "bank", "big", "--value-file", file});
  EXPECT_EQ(full.exit, usage) << full.err;
  EXPECT_EQ(test::read_text(file), "old");
  EXPECT_EQ(run({"get", "--ks", "bank", "big", "--value-file", file}).exit, done);
  EXPECT_EQ(test::read_text(file).size(), 100'000U);
}

TEST_F(CliTest, KeysAndValuesMayBeginWithADash) {
  EXPECT_EQ(run({"put", "--ks", "bank", "host", "-http=8080"}).exit, done);
  EXPECT_EQ(run({"get", "--ks", "bank", "host"}).out, "-http=8080\n");
  EXPECT_EQ(run({"cas", "--ks", "bank", "host", "-http=1", "--expect", "-http=8080"}).exit, done);
  EXPECT_EQ(run({"put", "--ks", "bank", "--", "-k", "--value"}).exit, done);
  EXPECT_EQ(run({"put", "--ks", "bank", "--endpoints", plan().nodes.front().listen, "--", "-x", "-v"}).exit, done);
  EXPECT_EQ(run({"mget", "--ks", "bank", "host", "--", "-k", "-x"}).out, "host\t-http=1\n-k\t--value\n-x\t-v\n");
  EXPECT_EQ(run({"scan", "--ks", "bank", "--prefix", "-"}).out, "-k\t--value\n-x\t-v\n");
  EXPECT_EQ(run({"del", "--ks", "bank", "--", "-k"}).exit, done);
  EXPECT_EQ(run({"mput", "--ks", "bank", "-first=1", "[two]=2"}).exit, done);
  EXPECT_EQ(run({"mget", "--ks", "bank", "-first", "[two]"}).out, "-first\t1\n[two]\t2\n");
  // Also after an option that already has its value.
  EXPECT_EQ(run({"mput", "--ks=bank", "[three]=[3]"}).exit, done);
  EXPECT_EQ(run({"mget", "--ks=bank", "[three]"}).out, "[three]\t[3]\n");
  EXPECT_EQ(run({"put", "--ks", "bank", "lang", "++"}).exit, done);
  EXPECT_EQ(run({"mget", "--ks", "bank", "lang", "++"}).out, "lang\t++\n");
}

// Stdout leads to a full disk.
TEST_F(CliTest, AVerbWhoseOutputIsLostFailsAndSaysWhy) {
  const auto into_full = [](std::vector<std::string> words) {
    words.insert(words.begin(), {"/bin/sh", "-c", "exec \"$0\" \"$@\" > /dev/full", test::rift_binary()});
    return nodes_->program().run_program(words);
  };
  ASSERT_EQ(run({"put", "--ks", "bank", "k", std::string(10'000, 'v')}).exit, done);
  for (const std::vector<std::string>& words : std::vector<std::vector<std::string>>{{"version"},
                                                                                     {"--help"},
                                                                                     {"--help-all"},
                                                                                     {"put", "--ks", "bank", "j", "v"},
                                                                                     {"get", "--ks", "bank", "j"},
                                                                                     {"get", "--ks", "bank", "k"},
                                                                                     {"scan", "--ks", "bank"},
                                                                                     {"mget", "--ks", "bank", "j", "k"},
                                                                                     {"mput", "--ks", "bank", "m=1"},
                                                                                     {"keyspace", "ls"},
                                                                                     {"status"},
                                                                                     {"hints"},
                                                                                     {"inspect", "--ks", "bank", "k"},
                                                                                     {"members", "list"},
                                                                                     {"cluster", "status"},
                                                                                     {"net", "show"},
                                                                                     {"net", "heal"}}) {
    for (const std::string form : {"text", "json"}) {
      std::vector<std::string> asked = words;
      if (!words.back().starts_with("--")) asked.insert(asked.end(), {"-o", form});
      const Finished lost = into_full(asked);
      EXPECT_EQ(lost.exit, usage) << words.front() << " " << form;
      EXPECT_NE(lost.err.find("the output is incomplete: "), std::string::npos) << words.front() << " " << lost.err;
      EXPECT_NE(lost.err.find("No space left on device"), std::string::npos) << words.front() << " " << lost.err;
    }
  }
  // The lost output must not hide a worse exit code.
  EXPECT_EQ(into_full({"get", "--ks", "nowhere", "k", "-o", "json"}).exit, not_done);
  EXPECT_EQ(into_full({"cas", "--ks", "bank", "k", "1", "--expect", "0", "-o", "json"}).exit, not_done)
      << "longer than what stdout keeps back";
  const Finished mute = nodes_->program().run_program(
      {"/bin/sh", "-c", "exec \"$0\" get --ks nowhere k 2> /dev/full", test::rift_binary()});
  EXPECT_EQ(mute.exit, not_done);
  const Finished absent = nodes_->program().run_program(
      {"/bin/sh", "-c", "exec \"$0\" get --ks bank absent 2> /dev/full", test::rift_binary()});
  EXPECT_EQ(absent.exit, done) << "what is said beside the answer is no answer";
}

TEST_F(CliTest, ComparesAndSetsByValueByVersionAndByAbsence) {
  EXPECT_EQ(run({"cas", "--ks", "bank", "c", "1", "--absent"}).exit, done);
  EXPECT_EQ(run({"cas", "--ks", "bank", "c", "2", "--expect", "1"}).exit, done);
  const json failed = run_json({"cas", "--ks", "bank", "c", "3", "--expect", "1"}, not_done, "reply");
  EXPECT_EQ(failed.at("code"), "condition_failed");
  EXPECT_EQ(failed.at("value"), "2");
  const std::string revision = failed.at("version").at("modify_revision");
  EXPECT_EQ(run({"cas", "--ks", "bank", "c", "3", "--if-version", revision}).exit, done);
  EXPECT_EQ(run({"cas", "--ks", "bank", "c", "4"}).exit, usage);
  EXPECT_EQ(run({"cas", "--ks", "bank", "c", "4", "--absent", "--expect", "3"}).exit, usage);
}

TEST_F(CliTest, RefusesBadInputByName) {
  const auto code = [](std::vector<std::string> arguments) {
    return run_json(std::move(arguments), not_done, "reply").at("code").get<std::string>();
  };
  const std::string long_key(5000, 'k');
  for (const std::string keyspace : {"bank", "carts"}) {
    EXPECT_EQ(code({"put", "--ks", keyspace, "", "v"}), "invalid");
    EXPECT_EQ(code({"get", "--ks", keyspace, ""}), "invalid");
    EXPECT_EQ(code({"put", "--ks", keyspace, long_key, "v"}), "too_large");
  }
  EXPECT_EQ(code({"put", "--ks", "nowhere", "k", "v"}), "unknown_keyspace");
  EXPECT_EQ(code({"cas", "--ks", "carts", "k", "v", "--absent"}), "unsupported");
  EXPECT_EQ(run({"put", "--ks", "bank", "k", "v", "-c", "some"}).exit, usage);
  EXPECT_EQ(run({"put", "--ks", "bank", "k"}).exit, usage);
  EXPECT_EQ(run({"put", "--ks", "bank", "k", "v", "--deadline", "5"}).exit, usage);
  EXPECT_EQ(run({"frobnicate"}).exit, usage);
  EXPECT_EQ(
      run_json({"get", "--ks", "bank", "k", "--endpoints", "127.0.0.1:1", "--deadline", "1s"}, unreachable, "error")
          .at("code"),
      "unreachable");
}

TEST_F(CliTest, CreatesListsAndDropsKeyspaces) {
  const json made = run_json(
      {"keyspace", "create", "short", "--mode", "ap", "--copies", "2", "--partitions", "4", "--read", "majority"}, done,
      "keyspaces");
  bool found = false;
  for (const json& keyspace : made.at("keyspaces")) {
    if (keyspace.at("name") != "short") continue;
    found = true;
    EXPECT_EQ(keyspace.at("partitions").size(), 4U);
    EXPECT_EQ(keyspace.at("read"), "majority");
  }
  EXPECT_TRUE(found);
  EXPECT_EQ(run_json({"keyspace", "create", "short", "--mode", "cp"}, not_done, "error").at("code"), "already_exists");
  EXPECT_EQ(run_json({"keyspace", "create", "wide", "--mode", "cp", "--copies", "9"}, not_done, "error").at("code"),
            "invalid");
  EXPECT_EQ(run({"keyspace", "create", "odd", "--mode", "xp"}).exit, usage);
  run_json({"keyspace", "drop", "short"}, done, "keyspaces");
  EXPECT_EQ(run_json({"keyspace", "drop", "short"}, not_done, "error").at("code"), "unknown_keyspace");
  run_json({"keyspace", "ls"}, done, "keyspaces");
}

TEST_F(CliTest, ShowsMembersMovesLeadersAndSaysWhy) {
  const json members = run_json({"members", "list"}, done, "members");
  ASSERT_EQ(members.at("members").size(), 3U);
  for (const json& member : members.at("members")) EXPECT_EQ(member.at("role"), "voter");
  run_json({"members", "transfer", "bank", "n2"}, done, "members");
  EXPECT_TRUE(test::eventually([] {
    return run_json({"why-leader", "bank/0"}, done, "why_leader").at("groups").at(0).at("leader") == 2;
  }));
  EXPECT_NE(run({"why-leader", "bank"}).out.find("bank/0: led by n2"), std::string::npos);
  EXPECT_EQ(run_json({"why-leader", "carts"}, not_done, "error").at("code"), "invalid");
  EXPECT_EQ(run_json({"members", "transfer", "bank", "n9"}, not_done, "error").at("code"), "invalid");
  EXPECT_EQ(run_json({"members", "add", "127.0.0.1:1"}, unreachable, "error").at("code"), "unreachable");
  EXPECT_EQ(run_json({"members", "remove", "n1"}, not_done, "error").at("code"), "invalid");
  EXPECT_EQ(run_json({"members", "replace", "n1"}, not_done, "error").at("code"), "already_exists");
  EXPECT_EQ(run_json({"members", "promote", "n1"}, not_done, "error").at("code"), "already_exists");
}

TEST_F(CliTest, AltersAKeyspace) {
  run_json({"keyspace", "create", "loose", "--mode", "cp", "--copies", "1"}, done, "keyspaces");
  const json altered = run_json({"keyspace", "alter", "loose", "--copies", "3", "--read", "one"}, done, "keyspaces");
  for (const json& keyspace : altered.at("keyspaces")) {
    if (keyspace.at("name") != "loose") continue;
    EXPECT_EQ(keyspace.at("copies"), 3);
    EXPECT_EQ(keyspace.at("read"), "one");
  }
  EXPECT_EQ(run({"keyspace", "alter", "loose"}).exit, usage);
  EXPECT_NE(run({"keyspace", "alter", "loose", "--merge", "set"}).err.find("cannot change"), std::string::npos);
  run_json({"keyspace", "drop", "loose"}, done, "keyspaces");
}

TEST_F(CliTest, ShowsStatusOfNodesAndProcesses) {
  const json status = run_json({"status"}, done, "status");
  ASSERT_EQ(status.at("nodes").size(), 3U);
  for (const json& keyspace : status.at("keyspaces")) {
    if (keyspace.at("name") != "bank") continue;
    EXPECT_EQ(keyspace.at("what_can_fail"), "bank: 3 of 3 replicas available; tolerates 1 more failure");
  }
  for (const json& node : status.at("nodes")) EXPECT_TRUE(node.at("ready")) << node;
  const json processes = run_json({"cluster", "status"}, done, "cluster_status");
  EXPECT_EQ(processes.at("nodes").size(), 3U);
  EXPECT_EQ(schema_error(run({"version", "-o", "json"}).out, "version"), "");
  // A second start is refused with `already_exists`, and does not overwrite the log of the first.
  const std::string log = nodes_->folder().path() + "/rift/default/supervisor.log";
  std::ofstream(log, std::ios::app) << "a line of the first\n";
  const json refused = run_json({"cluster", "up"}, usage, "error");
  EXPECT_EQ(refused.at("code"), "already_exists");
  EXPECT_EQ(refused.at("outcome"), "not_done");
  EXPECT_NE(test::read_text(log).find("a line of the first"), std::string::npos);
}

TEST_F(CliTest, TheSimulatorAnswersInItsSchema) {
  const json result = run_json({"sim", "--seeds", "1..2", "--storm", "1s"}, done, "sim");
  EXPECT_EQ(result.at("passed"), "2");
  EXPECT_TRUE(result.at("trace_repeatable"));
  const json rows = run_json({"sim", "--row", "C5-halves", "--seeds", "1"}, done, "sim_rows");
  EXPECT_EQ(rows["rows"][0]["verdict"], "PASS");
  EXPECT_EQ(rows["rows"][0]["runs"][0]["replay"], "rift sim --row even-split --seeds 1");
  EXPECT_EQ(run({"sim", "--row", "C99"}).exit, usage);
  EXPECT_EQ(run({"sim", "--seeds", "5..1"}).exit, usage);
}

TEST_F(CliTest, ARepeatedTransactionSaysThatItIsADuplicate) {
  const std::vector<std::string> words = {"txn", "--ks", "bank", "--request-id", "twice", "then incr repeated 1"};
  EXPECT_EQ(run(words).err.find("duplicate request"), std::string::npos);
  EXPECT_NE(run(words).err.find("duplicate request"), std::string::npos);
}

}  // namespace
}  // namespace rift::cli_test
