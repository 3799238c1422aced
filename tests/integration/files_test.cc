// Input files for `rift mput` and `rift txn`, against a cluster of one real process.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/integration/nodes.h"

namespace rift::files_test {
namespace {

using test::Finished;
using test::Folder;
using testing::HasSubstr;
using testing::StartsWith;

class FilesTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    nodes_.emplace(test::Nodes::ByCommand{.count = 1});
    nodes_->must({"keyspace", "create", "bank", "--mode", "cp"});
  }
  static void TearDownTestSuite() { nodes_.reset(); }
  ~FilesTest() override { EXPECT_EQ(rift({"del", "--ks", "bank", "--all"}).exit, 0); }

  static Finished rift(std::vector<std::string> words) { return nodes_->run(std::move(words)); }
  Finished put(const std::string& name, const std::string& text, std::vector<std::string> more = {}) const {
    std::vector<std::string> words = {"mput", "--ks", "bank", "--file", folder_.write(name, text)};
    words.insert(words.end(), more.begin(), more.end());
    return rift(std::move(words));
  }
  Finished txn(const std::string& text) const {
    return rift({"txn", "--ks", "bank", "--file", folder_.write("moves.txt", text)});
  }
  static std::string stored() { return rift({"scan", "--ks", "bank"}).out; }

  const Folder folder_;

 private:
  static inline std::optional<test::Nodes> nodes_;
};

TEST_F(FilesTest, LinesOfWindowsHoldNumbers) {
  const Finished done = put("stock.txt",
                            "\xEF\xBB\xBF"
                            "tea=5\r\nmilk=7\r\n");
  EXPECT_EQ(done.exit, 0) << done.err;
  EXPECT_THAT(done.out, HasSubstr("\n2 lines of " + folder_.path() + "/stock.txt read as pairs\n"));
  EXPECT_EQ(rift({"incr", "--ks", "bank", "tea"}).out, "6\n");
  EXPECT_EQ(stored(), "milk\t7\ntea\t6\n");
}

TEST_F(FilesTest, NothingIsPutOfAFileWithAMistake) {
  const Finished refused = put("stock.txt", "tea=5\nmilk = 7\n");
  EXPECT_EQ(refused.exit, 1);
  EXPECT_THAT(refused.err, HasSubstr("stock.txt:2: the key 'milk ' begins or ends with whitespace; use --exact"));
  EXPECT_EQ(stored(), "");
  EXPECT_EQ(put("stock.txt", "tea=5\nmilk = 7\n", {"--exact"}).exit, 0);
  EXPECT_EQ(stored(), "milk \t 7\ntea\t5\n");
}

TEST_F(FilesTest, ATableBringsItsTimesToLive) {
  const Finished done = put("stock.csv", "key;value;ttl\r\ntea;\"5;6\";\r\nmilk;7;1h\r\nmilk;8;\r\n", {"-o", "json"});
  EXPECT_EQ(done.exit, 0) << done.err;
  EXPECT_EQ(test::schema_error(done.out, "mput"), "") << done.out;
  EXPECT_EQ(test::json::parse(done.out).at("lines"), 4);
  EXPECT_EQ(stored(), "milk\t8\ntea\t5;6\n") << "of a key that comes twice the last value stays";
  EXPECT_EQ(put("brief.csv", "key,value,ttl\ncup,1,1ms\n").exit, 0);
  EXPECT_THAT(rift({"watch", "--ks", "bank", "cup", "--from", "1", "--count", "2"}).out, HasSubstr("expired\tcup"));
}

TEST_F(FilesTest, WhatAScanPrintsCanBePutAgain) {
  ASSERT_EQ(rift({"put", "--ks", "bank", "bytes", "\xff\n"}).exit, 0);
  const auto page = test::json::parse(rift({"scan", "--ks", "bank", "-o", "json"}).out);
  std::string lines;
  for (const auto& item : page.at("results").at("items")) lines += item.dump() + "\n";
  ASSERT_EQ(rift({"del", "--ks", "bank", "bytes"}).exit, 0);
  EXPECT_EQ(put("saved.jsonl", lines).exit, 0);
  EXPECT_EQ(rift({"get", "--ks", "bank", "bytes"}).out, "\xff\n\n");
}

TEST_F(FilesTest, AFolderIsRefusedAsNotDone) {
  for (const std::string verb : {"mput", "txn"}) {
    const Finished refused = rift({verb, "--ks", "bank", "--file", folder_.path()});
    EXPECT_EQ(refused.exit, 1);
    EXPECT_THAT(refused.err, StartsWith("NOT DONE"));
    EXPECT_THAT(refused.err, HasSubstr("cannot read " + folder_.path() + ": Is a directory"));
  }
}

TEST_F(FilesTest, ATransactionTellsWhatItHasPut) {
  const Finished done =
      rift({"txn", "--ks", "bank", "then put t1 1", "then incr t1 2", "then put gone x", "then del gone"});
  EXPECT_THAT(done.out, HasSubstr("\nt1\t1\nt1\t3\ngone\tx\n"));
  EXPECT_EQ(done.err, "gone\tabsent\n");
}

TEST_F(FilesTest, ATransactionIsReadFromAnyFile) {
  for (const std::string end : {"\n", "\r\n", "\r"}) {
    const Finished done = txn("\xEF\xBB\xBF# a move" + end + "then put a \"two words\"" + end + "then put b 5" + end);
    EXPECT_EQ(done.exit, 0) << done.err;
    EXPECT_EQ(done.err, "lines read: 3\n");
    EXPECT_EQ(stored(), "a\ttwo words\nb\t5\n");
  }
  const Finished empty = txn("");
  EXPECT_EQ(empty.exit, 1);
  EXPECT_THAT(empty.err, HasSubstr("has no statements"));
  EXPECT_THAT(txn("then get a\nthen put a\n").err, HasSubstr("moves.txt:2: 'then put a'"));
}

}  // namespace
}  // namespace rift::files_test
