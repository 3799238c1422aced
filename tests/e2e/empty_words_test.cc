// An unset shell variable leaves an empty argument: `rift del --ks bank "$X" --prefix` would delete
// every key.
#include <atomic>

#include "cluster/control.h"
#include "tests/e2e/terminal.h"
#include "tests/integration/program.h"

namespace rift::empty_words_test {
namespace {

using test::Finished;
using test::Terminal;

class EmptyWords : public testing::Test {
 protected:
  EmptyWords() : nodes_(1) { nodes_.create({.name = "bank", .mode = Mode::cp}); }
  std::vector<std::string> del(std::vector<std::string> words) const {
    words.insert(words.begin(), {"del", "--ks", "bank"});
    words.insert(words.end(), {"--endpoints", nodes_.addresses().front()});
    return words;
  }
  void fill() {
    const auto client = nodes_.client();
    for (const char* key : {"a", "b", "c"}) ASSERT_TRUE(client->put("bank", key, "v").is_done());
  }
  std::string keys() const {
    return test::Program(folder_)
        .run({"scan", "--ks", "bank", "--keys-only", "--endpoints", nodes_.addresses().front()})
        .out;
  }

  test::Folder folder_;
  test::Nodes nodes_;
};

TEST_F(EmptyWords, DeleteWhatTheyAlwaysDidAndSaySoWhereNobodyCanBeAsked) {
  const auto run = [&](std::vector<std::string> words) { return test::Program(folder_).run(del(std::move(words))); };
  struct Case {
    std::vector<std::string> words;
    std::string told;
  };
  for (const Case& range : {Case{{"", "--prefix"}, "every key of bank: 3 deleted"},
                            Case{{"b", "--range", ""}, "every key of bank from b onward: 2 deleted"},
                            Case{{"", "--range", "c", "-o", "json"}, "every key of bank before c: 2 deleted"},
                            Case{{"", "--prefix", "--all"}, ""}, Case{{"--all"}, ""}}) {
    fill();
    const Finished done = run(range.words);
    EXPECT_EQ(done.exit, 0) << done.err;
    EXPECT_NE(done.err.find(range.told), std::string::npos) << done.err;
    EXPECT_EQ(done.err.empty(), range.told.empty()) << done.err;
  }
  EXPECT_EQ(keys(), "");
  fill();
  for (const std::vector<std::string>& unclear : {std::vector<std::string>{}, {"--prefix"}, {"a", "--all"}})
    EXPECT_EQ(run(unclear).exit, 1);
  EXPECT_EQ(keys(), "a\nb\nc\n");
}

// Returns the exit status of the command.
int answer_on_terminal(std::vector<std::string> words, const std::string& question, const std::string& answer) {
  words.insert(words.begin(), test::rift_binary());
  Terminal terminal(words);
  EXPECT_TRUE(terminal.shows(question + " [y/N]")) << terminal.said();
  terminal.press(answer);
  const auto status = terminal.exit_status();
  EXPECT_TRUE(status) << terminal.said();
  return WEXITSTATUS(status.value_or(-1));
}

TEST_F(EmptyWords, AreAskedAboutOnATerminal) {
  fill();
  struct Case {
    std::vector<std::string> words;
    std::string range;
    std::string answer;
  };
  for (const Case& asked :
       {Case{{"", "--prefix"}, "", "\n"}, Case{{"", "--prefix", "-o", "json"}, "", "n\n"},
        Case{{"a", "--range", ""}, " from a onward", "\x04"}, Case{{"a", "--range", ""}, " from a onward", "yes\n"}}) {
    EXPECT_EQ(keys(), "a\nb\nc\n") << asked.answer;
    const std::string question = "every key of bank" + asked.range + ": delete them?";
    EXPECT_EQ(answer_on_terminal(del(asked.words), question, asked.answer), asked.answer == "yes\n" ? 0 : 2);
  }
  EXPECT_EQ(keys(), "");
}

TEST(EmptyName, OfACutMeansEveryCutAndIsAskedAboutOnATerminal) {
  const test::Folder folder;
  std::atomic<int> heals = 0;
  const auto supervisor =
      MUST(cluster::ControlServer::create(cluster::control_path(folder.path()), [&](const std::string& request) {
        if (request.find("heal") == std::string::npos) return std::string(R"({"ok":true,"links":[]})");
        ++heals;
        return std::string(R"({"ok":true,"healed":[{"cut":"cut-1","groups":"n1 / n2","proof":[]}]})");
      }));
  const std::vector<std::string> words = {"net", "heal", "", "--dir", folder.path()};
  const Finished done = test::Program(folder).run(words);
  EXPECT_EQ(done.exit, 0);
  EXPECT_EQ(done.err,
            "the cut name was empty, which selects every cut: 1 healed; omit the name to heal all cuts without this "
            "warning\n");
  EXPECT_EQ(answer_on_terminal(words, "every cut: heal them all?", "\n"), 2);
  EXPECT_EQ(heals, 1);
  EXPECT_EQ(answer_on_terminal(words, "every cut: heal them all?", "y\n"), 0);
  EXPECT_EQ(heals, 2);
  EXPECT_EQ(test::Program(folder).run({"net", "heal", "--dir", folder.path()}).err, "");
}

// The question names the folder: it is the user's last chance to notice that it is the wrong one.
TEST(Deletion, OfAClusterIsAskedAboutOnATerminal) {
  const test::Folder folder;
  const std::string dir = folder.path() + "/c";
  std::filesystem::create_directory(dir);
  ASSERT_TRUE(cluster::write_plan(MUST(cluster::make_plan("test", dir, 1))));
  const std::vector<std::string> words = {"cluster", "rm", "--dir", dir};
  EXPECT_EQ(answer_on_terminal(words, "delete the cluster in " + dir + " and all its data?", "\n"), 2);
  EXPECT_TRUE(std::filesystem::exists(dir));
  EXPECT_EQ(answer_on_terminal(words, "delete the cluster in " + dir + " and all its data?", "y\n"), 0);
  EXPECT_FALSE(std::filesystem::exists(dir));
}

}  // namespace
}  // namespace rift::empty_words_test
