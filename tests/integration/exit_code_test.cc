// Every exit code in docs/reference/errors.md, each from a run of the program on real
// processes.
#include <atomic>
#include <thread>

#include <gtest/gtest.h>

#include "cluster/plan.h"
#include "tests/integration/nodes.h"
#include "tests/integration/program.h"

namespace rift::exit_code_test {
namespace {

using test::eventually;
using test::Finished;
using test::Folder;
using test::Program;

class ExitCode : public testing::Test {
 protected:
  ExitCode() { nodes_.must({"keyspace", "create", "bank", "--mode", "cp"}); }

  Finished run(std::vector<std::string> words) const { return nodes_.run(std::move(words)); }

  // The leader has the value, but its links are too slow for a majority to get it before the
  // deadline.
  Finished write_of_unknown_outcome() const {
    EXPECT_EQ(run({"members", "transfer", "bank", "n1"}).exit, 0);
    const std::string value = nodes_.folder().write("value", std::string(900'000, 'v'));
    for (const char* link : {"n1>n2", "n1>n3"}) EXPECT_EQ(run({"net", "limit", link, "500kbit"}).exit, 0);
    Finished put = run({"put", "--ks", "bank", "k", "--value-file", value, "--via", "n1", "--deadline", "2s"});
    for (const char* link : {"n1>n2", "n1>n3"}) EXPECT_EQ(run({"net", "limit", link, "0"}).exit, 0);
    return put;
  }

  // A client from outside writes into the demo's cluster, so that the demo's clients read values
  // that none of them wrote.
  Finished demo_with_a_violation() const {
    const Folder elsewhere;
    Finished demo;
    std::atomic<bool> is_over = false;
    std::thread telling([&] {
      demo = Program(elsewhere).run({"demo", "--auto", "--nodes", "3", "--out", elsewhere.path() + "/out", "--calm",
                                     "1s", "--split", "1s", "--healed", "2s"});
      is_over = true;
    });
    std::string folder;
    std::unique_ptr<Client> stranger;
    eventually([&] {
      folder = demo_folder(test::read_text(elsewhere.path() + "/stderr"));
      if (!stranger) stranger = client_of(folder);
      if (stranger) (void)stranger->put("bank", "still00", "of nobody", {.deadline = std::chrono::seconds(1)});
      return is_over.load();
    });
    telling.join();
    if (!folder.empty()) std::filesystem::remove_all(folder);
    return demo;
  }

 private:
  static std::string demo_folder(const std::string& said) {
    const std::string start = "/tmp/rift-demo-";
    const std::size_t at = said.find(start);
    return at == std::string::npos ? "" : said.substr(at, start.size() + 6);
  }
  // Returns null while the cluster in the folder is not up.
  static std::unique_ptr<Client> client_of(const std::string& folder) {
    const auto plan = cluster::read_plan(folder);
    if (!plan || plan->nodes.empty()) return nullptr;
    auto client = Client::connect({.endpoints = {plan->nodes.front().listen}});
    return client ? std::move(*client) : nullptr;
  }

  test::Nodes nodes_{test::Nodes::ByCommand{}};
};

TEST_F(ExitCode, EachIsProducedByTheProgram) {
  const Finished done = run({"put", "--ks", "bank", "k", "v"});
  EXPECT_EQ(done.exit, 0) << done.err;
  const Finished usage = run({"put", "--ks", "bank", "k"});
  EXPECT_EQ(usage.exit, 1) << usage.err;
  const Finished not_done = run({"cas", "--ks", "bank", "k", "w", "--expect", "u"});
  EXPECT_EQ(not_done.exit, 2) << not_done.err;
  const Finished unknown = write_of_unknown_outcome();
  EXPECT_EQ(unknown.exit, 3) << unknown.out << unknown.err;
  const Finished violation = demo_with_a_violation();
  EXPECT_EQ(violation.exit, 4) << violation.out << violation.err;
  const Finished unreachable = run({"get", "--ks", "bank", "k", "--endpoints", "127.0.0.1:1", "--deadline", "500ms"});
  EXPECT_EQ(unreachable.exit, 5) << unreachable.err;
}

}  // namespace
}  // namespace rift::exit_code_test
