// connect() without endpoints. tests/clients/test_install.py tries it with a real local cluster.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/file.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "fake_node.h"
#include "riftkv/client.h"

namespace rift {
namespace {

class SdkDiscovery : public testing::Test {
 protected:
  SdkDiscovery() {
    ASSERT(::mkdtemp(home_.data()) != nullptr);
    set("HOME", home_);
    set("XDG_STATE_HOME", home_);
    for (const char* name : {"RIFT_ENDPOINTS", "RIFT_CLUSTER", "RIFT_TLS", "RIFT_TOKEN", "RIFT_TOKEN_FILE"})
      set(name, std::nullopt);
  }
  ~SdkDiscovery() override {
    for (const auto& [name, value] : saved_) set(name, value);
    if (lock_ >= 0) ::close(lock_);
    std::filesystem::remove_all(home_);
  }

  void set(const std::string& name, const std::optional<std::string>& value) {
    const char* before = std::getenv(name.c_str());
    saved_.try_emplace(name, before != nullptr ? std::optional<std::string>(before) : std::nullopt);
    EXPECT_EQ(value ? ::setenv(name.c_str(), value->c_str(), /*overwrite=*/1) : ::unsetenv(name.c_str()), 0);
  }
  // Makes the fake nodes a running local cluster.
  void bring_up(const std::string& directory = "/rift/default") {
    std::filesystem::create_directories(home_ + directory);
    std::ofstream(home_ + directory + "/cluster.json")
        << R"({"name": "x", "nodes": [{"dial": {}, "listen": ")" << cluster_.address() << R"(", "node": 1}]})";
    lock_ = ::open((home_ + directory + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    ASSERT_EQ(::flock(lock_, LOCK_EX), 0);
  }
  static std::string outcome() { return riftkv::Client::connect().error().message(); }

  std::string home_ = testing::TempDir() + "rift-discovery-XXXXXX";
  std::map<std::string, std::optional<std::string>> saved_;
  int lock_ = -1;
  FakeCluster cluster_;
};

TEST_F(SdkDiscovery, FindsTheLocalCluster) {
  bring_up();
  EXPECT_EQ(outcome(), "done");
  EXPECT_TRUE(riftkv::Client::connect({.read_own = true}).is_done());
  EXPECT_TRUE(riftkv::Client::async_connect().wait().is_done());
}

TEST_F(SdkDiscovery, FindsANamedClusterInTheHomeDirectory) {
  bring_up("/.local/state/rift/two");
  set("XDG_STATE_HOME", std::nullopt);
  set("RIFT_CLUSTER", "two");
  EXPECT_EQ(outcome(), "done");
  set("RIFT_CLUSTER", "../rift/two");
  EXPECT_THAT(outcome(), testing::HasSubstr("(invalid): RIFT_CLUSTER"));
}

TEST_F(SdkDiscovery, TakesEndpointsFromTheEnvironment) {
  set("RIFT_ENDPOINTS", cluster_.address() + "," + cluster_.address());
  EXPECT_EQ(outcome(), "done");
}

TEST_F(SdkDiscovery, BadEndpointsNeverFallBackToTheLocalCluster) {
  bring_up();
  EXPECT_EQ(riftkv::Client::connect("").code(), riftkv::Code::invalid);
  EXPECT_EQ(riftkv::Client::async_connect("").wait().code(), riftkv::Code::invalid);
  set("RIFT_ENDPOINTS", "127.0.0.1");
  EXPECT_EQ(riftkv::Client::connect().code(), riftkv::Code::invalid);
  EXPECT_TRUE(riftkv::Client::connect(cluster_.address()).is_done());
}

TEST_F(SdkDiscovery, TheLocalClusterDoesNotGetTheCredentialsOfASecuredOne) {
  bring_up();
  set("RIFT_TOKEN_FILE", home_ + "/missing");
  EXPECT_THAT(outcome(), testing::HasSubstr("cannot read"));
  set("RIFT_TLS", home_);
  EXPECT_EQ(outcome(), "done");
}

TEST_F(SdkDiscovery, TheErrorSaysWhyThereIsNoCluster) {
  EXPECT_THAT(outcome(), testing::ContainsRegex("unreachable.*no local cluster in .*rift cluster up"));
  bring_up();
  ASSERT_EQ(::flock(lock_, LOCK_UN), 0);
  EXPECT_THAT(outcome(), testing::HasSubstr("is down"));
  for (const char* text : {"", "[]", R"({"nodes": []})", R"({"nodes": [{}]})", R"({"nodes": [{"listen": 1}]})"}) {
    std::ofstream(home_ + "/rift/default/cluster.json") << text;
    EXPECT_THAT(outcome(), testing::HasSubstr("cluster.json is corrupt"));
  }
}

}  // namespace
}  // namespace rift
