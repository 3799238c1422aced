// A local cluster and its folder: removed or replaced while the cluster runs, accessible to other
// accounts, or left incomplete by an interrupted start. Also the environment variables of the shell
// that starts it.
#include <sys/stat.h>

#include <csignal>
#include <filesystem>

#include "cluster/child.h"
#include "tests/e2e/lives.h"
#include "tests/integration/program.h"
#include "tests/remove_folder.h"
#include "tests/unit/cluster/listener.h"

namespace rift::folders_test {
namespace {

namespace fs = std::filesystem;

using cluster::Child;
using cluster::test::Listener;
using test::eventually;
using test::Finished;
using test::Folder;
using test::is_gone;
using test::read_text;

class Folders : public testing::Test {
 protected:
  ~Folders() override {
    for (const std::string& dir : {dir_, moved_}) (void)rift({"cluster", "down", "--dir", dir});
  }
  Finished rift(std::vector<std::string> arguments, std::vector<std::string> environment = {}) const {
    return test::Program(folder_, std::move(environment)).run(std::move(arguments));
  }
  // Runs `rift` on the cluster in dir_.
  Finished run(std::vector<std::string> arguments, std::vector<std::string> environment = {}) const {
    arguments.insert(arguments.end(), {"--dir", dir_});
    return rift(std::move(arguments), std::move(environment));
  }
  void up(const std::string& nodes, std::vector<std::string> environment = {}) const {
    const Finished up = run({"cluster", "up", "--nodes", nodes}, std::move(environment));
    ASSERT_EQ(up.exit, 0) << up.err;
  }
  cluster::Plan plan() const { return MUST(cluster::read_plan(dir_)); }
  std::string wrong(const std::string& key, const std::string& value) const {
    const Finished got = run({"get", "--ks", "bank", key, "--deadline", "20s"});
    return got.out == value + "\n" ? "" : got.out + got.err;
  }

  Folder folder_;
  const std::string dir_ = folder_.path() + "/c";
  const std::string moved_ = folder_.path() + "/moved";
};

TEST_F(Folders, AClusterThatHasLostItsQuorumComesUpAndNamesTheWayOut) {
  up("3");
  ASSERT_EQ(run({"cluster", "down"}).exit, 0);
  for (const char* node : {"/n2", "/n3"}) test::remove_folder(dir_ + node + "/data");
  const Finished again = run({"cluster", "up"});
  ASSERT_EQ(again.exit, 0) << again.err;
  for (const char* words : {"is not ready: it knows no leader", "rift cluster kill", "rift members recover --lost"})
    EXPECT_NE(again.out.find(words), std::string::npos) << again.out;
  for (const char* node : {"n2", "n3"}) ASSERT_EQ(run({"cluster", "kill", node}).exit, 0);
  const Finished recovered = run({"members", "recover", "--lost", "n2,n3", "--accept-loss"});
  EXPECT_EQ(recovered.exit, 0) << recovered.out << recovered.err;
}

// The folder of a running cluster is deleted, and a new cluster takes its place. The old nodes
// still have files open whose names the new cluster uses again, and must not touch them.
TEST_F(Folders, AForgottenClusterLeavesItsSuccessorAlone) {
  up("3");
  const Finished merged = test::Program(folder_).run_program(
      {"/bin/sh", "-c", R"("$0" cluster down --dir "$1" 2>&1)", test::rift_binary(), dir_});
  ASSERT_EQ(merged.exit, 0);
  EXPECT_TRUE(merged.out.starts_with("cluster stopped")) << "the hint comes last: " << merged.out;
  up("3");
  const cluster::Plan forgotten = plan();
  test::remove_folder(dir_);
  up("3");
  ASSERT_EQ(run({"keyspace", "create", "bank", "--mode", "cp"}).exit, 0);
  for (const std::string key : {"a", "b", "c"}) ASSERT_EQ(run({"put", "--ks", "bank", key, "kept " + key}).exit, 0);

  ::kill(forgotten.supervisor_pid, SIGTERM);  // as a logout does
  EXPECT_TRUE(
      eventually([&] { return is_gone(forgotten.supervisor_pid) && test::are_gone(test::node_pids(forgotten)); }));
  const Finished down = run({"cluster", "down"});
  ASSERT_EQ(down.exit, 0) << "its control socket is its own: " << down.err;
  up("3");
  for (const std::string key : {"a", "b", "c"}) EXPECT_EQ(wrong(key, "kept " + key), "");
}

TEST_F(Folders, ASupervisorWhoseFolderIsLostEndsWithItsNodesAndTouchesNothingThere) {
  struct Accident {
    std::string what;
    std::function<void()> happens;
  };
  const auto removes = [&](const std::string& name) { return [this, name] { fs::remove_all(dir_ + "/" + name); }; };
  for (const Accident& accident :
       {Accident{"the folder is removed", removes("")}, Accident{"its lock is removed", removes("lock")},
        Accident{"its plan is removed", removes("cluster.json")}, Accident{"it is replaced", [&] {
                                                                             fs::rename(dir_, moved_);
                                                                             fs::create_directories(dir_ + "/n1/data");
                                                                             std::ofstream(dir_ + "/control.sock")
                                                                                 << "another's";
                                                                           }}}) {
    SCOPED_TRACE(accident.what);
    up("1");
    const cluster::Plan before = plan();
    accident.happens();
    EXPECT_TRUE(eventually([&] { return is_gone(before.supervisor_pid) && test::are_gone(test::node_pids(before)); },
                           std::chrono::seconds(10)));
  }
  EXPECT_EQ(read_text(dir_ + "/control.sock"), "another's");
  EXPECT_FALSE(fs::exists(dir_ + "/cluster.json"));
  EXPECT_TRUE(fs::is_empty(dir_ + "/n1/data"));
  EXPECT_NE(read_text(moved_ + "/supervisor.log").find(dir_ + " was removed, renamed or replaced"), std::string::npos);
  // The folder that was moved away still holds a working cluster.
  EXPECT_EQ(rift({"cluster", "up", "--dir", moved_}).exit, 0);
}

TEST_F(Folders, ASocketThatIsRemovedCostsNothing) {
  up("1");
  const cluster::Plan before = plan();
  fs::remove(dir_ + "/control.sock");
  EXPECT_TRUE(eventually([&] { return fs::exists(dir_ + "/control.sock"); }));
  EXPECT_FALSE(is_gone(before.supervisor_pid));
  EXPECT_EQ(run({"cluster", "down"}).exit, 0);
  EXPECT_TRUE(is_gone(before.supervisor_pid));
}

TEST_F(Folders, NodesGetNoSettingsFromTheShell) {
  const std::string elsewhere = folder_.path() + "/elsewhere";
  up("1", {"RIFT_NODE_DATA=" + elsewhere, "RIFT_NODE_PORT=tcp://10.0.0.1:7001", "RIFT_NODE_LOG_LEVEL=loud"});
  EXPECT_FALSE(fs::exists(elsewhere));
  EXPECT_TRUE(fs::exists(dir_ + "/n1/data/store"));
}

// An interrupted start must leave either a running cluster or nothing that blocks the next start.
TEST_F(Folders, AnInterruptedStartIsNotInTheWayOfTheNext) {
  struct Case {
    int signal;
    std::string after;  // send the signal when this file exists
  };
  for (const Case& interrupted : {Case{SIGINT, "supervisor.log"}, Case{SIGTERM, "n3/node.toml"},
                                  Case{SIGHUP, "n1/data/store/IN_USE"}, Case{SIGKILL, "cluster.json"}}) {
    SCOPED_TRACE(interrupted.after);
    test::remove_folder(dir_);
    Child start = MUST(Child::start({.command = {test::rift_binary(), "cluster", "up", "--nodes", "3", "--dir", dir_},
                                     .stderr_path = folder_.path() + "/started"}));
    ASSERT_TRUE(eventually([&] { return fs::exists(dir_ + "/" + interrupted.after); }));
    ASSERT_TRUE(start.signal(interrupted.signal));
    ASSERT_TRUE(start.wait(test::patience));
    // The start may have been complete when the signal arrived.
    const Finished next = run({"cluster", "up", "--nodes", "3"});
    EXPECT_TRUE(next.exit == 0 || next.err.find("already_exists") != std::string::npos) << next.err;
    EXPECT_EQ(test::processes_of(dir_).size(), 4U) << "three nodes and their supervisor";
    const Finished made = run({"keyspace", "create", "bank", "--mode", "cp"});
    ASSERT_EQ(made.exit, 0) << made.err;
    ASSERT_EQ(run({"cluster", "down"}).exit, 0);
  }
}

// Nodes can move to free ports, because they tell each other. Clients may have a port in their
// settings, so the port for clients changes only if the user asks for it.
TEST_F(Folders, APortThatAnotherProgramTookDoesNotKeepAClusterDown) {
  up("3");
  ASSERT_EQ(run({"keyspace", "create", "bank", "--mode", "cp"}).exit, 0);
  ASSERT_EQ(run({"put", "--ks", "bank", "a", "kept", "-c", "all"}).exit, 0);
  ASSERT_EQ(run({"cluster", "down"}).exit, 0);
  const cluster::Plan before = plan();
  std::vector<std::unique_ptr<Listener>> others;
  for (const auto& node : before.nodes) others.push_back(std::make_unique<Listener>(node.peer_listen));
  others.push_back(std::make_unique<Listener>(before.nodes[0].http));
  const Finished moved = run({"cluster", "up", "-o", "json"});
  ASSERT_EQ(moved.exit, 0) << moved.out << moved.err;
  EXPECT_EQ(test::schema_error(moved.out, "cluster_up"), "") << moved.out;
  EXPECT_EQ(test::json::parse(moved.out).at("moved_ports").size(), 4U);
  EXPECT_EQ(wrong("a", "kept"), "");
  EXPECT_EQ(run({"put", "--ks", "bank", "a", "after", "-c", "all", "--deadline", "20s"}).exit, 0);
  ASSERT_EQ(run({"cluster", "down"}).exit, 0);

  others.push_back(std::make_unique<Listener>(before.nodes[1].listen));
  const Finished refused = run({"cluster", "up"});
  EXPECT_EQ(refused.exit, 1);
  for (const std::string& said : {"n2 needs its client address " + before.nodes[1].listen,
                                  "(pid " + std::to_string(::getpid()) + ")", std::string("--new-ports")})
    EXPECT_NE(refused.err.find(said), std::string::npos) << refused.err;
  const Finished renewed = run({"cluster", "up", "--new-ports"});
  ASSERT_EQ(renewed.exit, 0) << renewed.err;
  EXPECT_EQ(wrong("a", "after"), "");
  EXPECT_NE(plan().nodes[1].listen, before.nodes[1].listen);
  EXPECT_TRUE(eventually([&] {
    return run({"members", "list"}).out.find(plan().nodes[1].listen) != std::string::npos;
  }));
}

TEST_F(Folders, AreListedAndDeletedByName) {
  const std::vector<std::string> home = {"XDG_STATE_HOME=" + folder_.path()};
  const std::string dir = folder_.path() + "/rift/class";
  const std::vector<std::string> rm = {"cluster", "rm", "--name", "class"};
  const std::vector<std::string> rm_yes = {"cluster", "rm", "--name", "class", "--yes", "-o", "json"};
  ASSERT_EQ(rift({"cluster", "up", "--name", "class", "--nodes", "1"}, home).exit, 0);
  const Finished second = run({"cluster", "up", "--nodes", "1"}, home);
  EXPECT_NE(second.out.find("--name class"), std::string::npos) << second.out;
  const Finished listed = rift({"cluster", "ls", "-o", "json"}, home);
  EXPECT_EQ(test::schema_error(listed.out, "cluster_ls"), "") << listed.out;
  for (const std::string& found : {dir, dir_}) EXPECT_NE(listed.out.find(found), std::string::npos) << listed.out;

  const Finished is_up = rift(rm_yes, home);
  EXPECT_EQ(is_up.exit, 2);
  EXPECT_NE(is_up.out.find("rift cluster down --name class"), std::string::npos) << is_up.out;
  ASSERT_EQ(rift({"cluster", "down", "--name", "class"}, home).exit, 0);
  EXPECT_NE(rift({"cluster", "ls"}, home).out.find("down   1 node   --name class "), std::string::npos);
  for (const std::vector<std::string>& unclear : {rm, {"cluster", "rm", "--yes"}})
    EXPECT_EQ(rift(unclear, home).exit, 2) << "nobody can be asked, or no cluster is named";
  EXPECT_TRUE(fs::exists(dir + "/n1/data/store"));
  const Finished gone = rift(rm_yes, home);
  EXPECT_EQ(gone.exit, 0) << gone.out;
  EXPECT_EQ(test::schema_error(gone.out, "cluster_change"), "") << gone.out;
  EXPECT_FALSE(fs::exists(dir));
  EXPECT_EQ(rift(rm_yes, home).exit, 2);
}

// A copy of the folder names the same addresses, at which the original answers.
TEST_F(Folders, ACopyThatIsDownIsNotTheClusterThatIsUp) {
  up("1");
  ASSERT_EQ(run({"keyspace", "create", "bank", "--mode", "cp"}).exit, 0);
  ASSERT_EQ(run({"cluster", "down"}).exit, 0);
  std::filesystem::copy(dir_, moved_, std::filesystem::copy_options::recursive);
  ASSERT_EQ(run({"cluster", "up"}).exit, 0);
  ASSERT_EQ(run({"put", "--ks", "bank", "a", "v"}).exit, 0);
  for (const std::vector<std::string>& verb : {std::vector<std::string>{"get", "--ks", "bank", "a"},
                                               {"del", "--ks", "bank", "a", "--via", "n1"},
                                               {"keyspace", "drop", "bank"}}) {
    std::vector<std::string> words = verb;
    words.insert(words.end(), {"--dir", moved_});
    const Finished refused = rift(words);
    EXPECT_EQ(refused.exit, 5) << verb.front();
    EXPECT_NE(refused.err.find("the local cluster in " + moved_ + " is down"), std::string::npos) << refused.err;
  }
  EXPECT_EQ(run({"get", "--ks", "bank", "a"}).out, "v\n");
}

// `rift members` changes which nodes belong to a cluster, but the folder lists the nodes that it
// was created with. Commands on the folder must handle both kinds of difference.
TEST_F(Folders, NodesThatCameOrWentAreKnownForWhatTheyAre) {
  up("4");
  const Finished went = run({"members", "remove", "n4"});
  ASSERT_EQ(went.exit, 0) << went.err;
  EXPECT_TRUE(test::eventually([&] {
    return run({"status", "--via", "n4"}).out.find("or was removed") != std::string::npos;
  }));
  ASSERT_EQ(run({"cluster", "down"}).exit, 0);
  const Finished again = run({"cluster", "up"});
  ASSERT_EQ(again.exit, 0) << again.err;
  EXPECT_NE(again.out.find("excluded: n4 was removed"), std::string::npos) << again.out;

  Child added = MUST(Child::start(
      {.command = {test::rift_binary(), "serve", "--set", "node.id=6", "--set", "node.listen=127.0.0.1:0", "--set",
                   "node.peer_listen=127.0.0.1:0", "--set", "node.data=" + folder_.path() + "/n6"},
       .stderr_path = folder_.path() + "/n6.log"}));
  const auto line = test::json::parse(added.read_line(test::patience).value_or(""), nullptr, false);
  ASSERT_TRUE(line.is_object());
  const Finished came = run({"members", "add", line.at("listen").get<std::string>()});
  ASSERT_EQ(came.exit, 0) << came.err;
  ASSERT_EQ(run({"keyspace", "create", "bank", "--mode", "cp"}).exit, 0);
  const Finished put = run({"put", "--ks", "bank", "a", "v", "--via", "n6", "--deadline", "20s"});
  EXPECT_EQ(put.exit, 0) << put.err;
  EXPECT_NE(run({"put", "--ks", "bank", "a", "v", "--via", "n7"}).err.find("there is no node n7"), std::string::npos);
}

TEST_F(Folders, AClusterThatIsUpIsNotToBeStarted) {
  up("1");
  ASSERT_EQ(run({"cluster", "kill", "n1"}).exit, 0);
  for (const std::vector<std::string>& verb : {std::vector<std::string>{"keyspace", "ls"}, {"members", "list"}}) {
    const std::string why = run(verb).err;
    EXPECT_EQ(why.find("rift cluster up"), std::string::npos) << why;
  }
  EXPECT_NE(run({"keyspace", "ls"}).err.find("rift cluster status --dir "), std::string::npos);
}

unsigned mode_of(const std::string& path) {
  struct stat file {};
  return ::stat(path.c_str(), &file) == 0 ? file.st_mode & ALLPERMS : 0;
}

TEST_F(Folders, BelongToTheirOwnerAloneUnlessTheyAreSharedByIntent) {
  const mode_t before = ::umask(0);
  up("1");
  for (const std::string folder : {"", "/n1", "/n1/data", "/n1/data/store"}) EXPECT_EQ(mode_of(dir_ + folder), 0700U);
  for (const std::string file : {"/control.sock", "/n1/log", "/supervisor.log"})
    EXPECT_EQ(mode_of(dir_ + file), 0600U) << file;
  ASSERT_EQ(run({"cluster", "down"}).exit, 0);

  // The permissions with which older versions created the folders.
  const std::vector<std::string> folders = {"/n1", "/n1/data", "/n1/data/store"};
  for (const std::string& folder : folders) ASSERT_EQ(::chmod((dir_ + folder).c_str(), 0755), 0);
  ASSERT_EQ(::chmod(dir_.c_str(), 01777), 0);
  up("1");
  EXPECT_EQ(mode_of(dir_), 01777U) << "it may hold other things, as /tmp does";
  for (const std::string& folder : folders) EXPECT_EQ(mode_of(dir_ + folder), 0700U) << folder;
  ASSERT_EQ(run({"cluster", "down"}).exit, 0);

  ASSERT_EQ(::chmod(dir_.c_str(), 02775), 0);
  up("1");
  EXPECT_EQ(mode_of(dir_), 02775U);
  EXPECT_EQ(mode_of(dir_ + "/control.sock"), 0660U);
  ::umask(before);
}

}  // namespace
}  // namespace rift::folders_test
