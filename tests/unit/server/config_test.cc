#include "server/config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <unistd.h>

#include "tests/places.h"

namespace rift::server {
namespace {

using ::testing::HasSubstr;

// A file that is deleted with the object.
class File {
 public:
  explicit File(const std::string& text) {
    path_ = (std::filesystem::temp_directory_path() / ("rift-config-" + std::to_string(::getpid()) + ".toml")).string();
    std::ofstream(path_) << text;
  }
  ~File() { std::filesystem::remove(path_); }
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

std::string refusal(const ConfigSource& source) {
  const auto config = load_config(source);
  EXPECT_FALSE(config.has_value());
  return config ? "" : config.error().detail;
}
ConfigSource with(std::vector<std::string> overrides) {
  overrides.insert(overrides.begin(), {"node.id=3", "node.data=/tmp/x"});
  return {.path = {}, .overrides = std::move(overrides), .environment = {}};
}

TEST(Config, ShardsFollowTheCoresUnlessTheyAreSet) {
  const Config unset = MUST(load_config(with({})));
  for (const auto& [cores, shards] : std::map<std::size_t, std::size_t>{{0, 1}, {2, 1}, {4, 2}, {8, 4}, {96, 8}})
    EXPECT_EQ(shards_of(unset, cores), shards) << cores;
  EXPECT_EQ(shards_of(MUST(load_config(with({"node.shards=Auto"}))), 8), 4U);
  EXPECT_EQ(shards_of(MUST(load_config(with({"node.shards=64"}))), 2), 64U);
  for (const std::string wrong : {"0", "65", "-1", "2x", ""})
    EXPECT_THAT(refusal(with({"node.shards=" + wrong})), HasSubstr("use auto, or a number from 1 to 64")) << wrong;
}

TEST(Config, CachesFollowTheMemoryUnlessTheyAreSet) {
  const auto mebibytes = [](const std::string& value) {
    const CacheSizes sizes = caches_of(MUST(load_config(with({"node.memory=" + value}))), 1024 * limits::mebi);
    return (sizes.records + sizes.blocks) / limits::mebi;
  };
  EXPECT_EQ(mebibytes("Auto"), 128U);
  EXPECT_EQ(mebibytes("1.5 GiB"), 1536U);
  for (const std::string wrong : {"0", "512", "-1GiB", "nan", "1e30", "50%", "800mbit", ""})
    EXPECT_THAT(refusal(with({"node.memory=" + wrong})), HasSubstr("use auto, or a size from 16MiB")) << wrong;
}

TEST(Config, CachesBeyondTheMemoryAreNamed) {
  const Config config = MUST(load_config(with({"node.memory=2GiB"})));
  EXPECT_EQ(describe_caches(config, 4096 * limits::mebi),
            "caches take up to 2048 MiB of the 4096 MiB that the node can use (node.memory)");
  EXPECT_THAT(describe_caches(config, 1024 * limits::mebi), HasSubstr("lower node.memory"));
}

TEST(Config, ReadsAFile) {
  const File file(
      "[node]\nid = 3\ndata = \"/var/lib/rift\"\nlisten = \"127.0.0.1:7001\"\nlog_level = \"warn\"\n[dial]\nn2 = "
      "\"127.0.0.1:9002\"\n");
  const auto config = load_config({.path = file.path(), .overrides = {}, .environment = {}});
  ASSERT_TRUE(config.has_value()) << config.error().detail;
  EXPECT_EQ(config->node, NodeId(3));
  EXPECT_EQ(config->data, "/var/lib/rift");
  EXPECT_EQ(config->listen, "127.0.0.1:7001");
  EXPECT_EQ(config->log_level, LogLevel::warn);
  EXPECT_EQ(config->dial, (std::map<NodeId, std::string>{{NodeId(2), "127.0.0.1:9002"}}));
  EXPECT_TRUE(config->http.empty());
}

TEST(Config, FlagsWinOverTheEnvironmentAndThatOverTheFile) {
  const File file("[node]\nid = 1\ndata = \"file\"\nhttp = \"127.0.0.1:1\"\n");
  const auto config = load_config(
      {.path = file.path(),
       .overrides = {"node.id=3"},
       .environment = {{"RIFT_NODE_ID", "2"}, {"RIFT_NODE_DATA", "environment"}, {"RIFT_ENDPOINTS", "not ours"}}});
  ASSERT_TRUE(config.has_value()) << config.error().detail;
  EXPECT_EQ(config->node, NodeId(3));
  EXPECT_EQ(config->data, "environment");
  EXPECT_EQ(config->http, "127.0.0.1:1");
}

TEST(Config, AFlagWinsOverTheFileWhicheverNameOfTheNodeTheyUse) {
  for (const std::string in_file : {"n2", "2", "02"}) {
    const File file("[node]\nid = 1\ndata = \"x\"\n[dial]\n" + in_file + " = \"file:1\"\n");
    for (const std::string in_flag : {"n2", "2", "02"}) {
      const auto config =
          load_config({.path = file.path(), .overrides = {"dial." + in_flag + "=flag:2"}, .environment = {}});
      ASSERT_TRUE(config.has_value()) << config.error().detail;
      EXPECT_EQ(config->dial, (std::map<NodeId, std::string>{{NodeId(2), "flag:2"}})) << in_file << " " << in_flag;
    }
  }
}

TEST(Config, AnEmptyAddressToDialIsTheAdvertisedOne) {
  const File file("[node]\nid = 1\ndata = \"x\"\n[dial]\nn2 = \"file:1\"\nn3 = \"\"\n");
  const auto config = load_config({.path = file.path(), .overrides = {"dial.n2="}, .environment = {}});
  ASSERT_TRUE(config.has_value()) << config.error().detail;
  EXPECT_TRUE(config->dial.empty());
}

TEST(Config, NamesWhatItTookFromTheEnvironment) {
  const auto config = load_config({.path = {},
                                   .overrides = {"node.id=3", "node.log=x"},
                                   .environment = {{"RIFT_NODE_ID", "2"},
                                                   {"RIFT_NODE_LOG", "y"},
                                                   {"RIFT_NODE_DATA", "/elsewhere"},
                                                   {"RIFT_ENDPOINTS", "not ours"}}});
  ASSERT_TRUE(config.has_value()) << config.error().detail;
  EXPECT_EQ(config->environment.taken, std::vector<std::string>{"RIFT_NODE_DATA=/elsewhere"});
  EXPECT_TRUE(config->environment.ignored.empty());
}

TEST(Config, NamesTheEnvironmentBesideWhatItRefuses) {
  const File file("[node]\nid = 3\ndata = \"/data\"\n");
  EXPECT_THAT(
      refusal({.path = file.path(), .overrides = {}, .environment = {{"RIFT_NODE_DATA", ""}}}),
      HasSubstr(
          "node.data is missing; set it to this node's data directory (set in the environment: RIFT_NODE_DATA=)"));
}

// The variables that Kubernetes sets for services with the names rift-node and rift-node-http.
TEST(Config, IgnoresWhatAnOrchestratorTellsOfItsServices) {
  const std::map<std::string, std::string> environment = {{"RIFT_NODE_SERVICE_HOST", "10.0.0.11"},
                                                          {"RIFT_NODE_SERVICE_PORT", "7001"},
                                                          {"RIFT_NODE_SERVICE_PORT_CLIENTS", "7001"},
                                                          {"RIFT_NODE_PORT", "tcp://10.0.0.11:7001"},
                                                          {"RIFT_NODE_PORT_7001_TCP", "tcp://10.0.0.11:7001"},
                                                          {"RIFT_NODE_PORT_7001_TCP_PROTO", "tcp"},
                                                          {"RIFT_NODE_PORT_7001_TCP_PORT", "7001"},
                                                          {"RIFT_NODE_PORT_7001_TCP_ADDR", "10.0.0.11"},
                                                          {"RIFT_NODE_HTTP_PORT", "tcp://10.0.0.12:8001"},
                                                          {"RIFT_NODE_HTTP_SERVICE_HOST", "10.0.0.12"}};
  ConfigSource source = with({});
  source.environment = environment;
  const auto config = load_config(source);
  ASSERT_TRUE(config.has_value()) << config.error().detail;
  EXPECT_TRUE(config->http.empty());
  EXPECT_TRUE(config->environment.taken.empty());
  EXPECT_EQ(config->environment.ignored.size(), environment.size());
  source.environment = {{"RIFT_NODE_PORT", "7001"}};
  EXPECT_THAT(refusal(source), HasSubstr("RIFT_NODE_PORT is not a known setting"));
}

TEST(Config, NamesTheNearestSpellingAndThePlace) {
  const File file("[node]\nid = 1\nlissen = \"127.0.0.1:7001\"\n");
  const std::string why = refusal({.path = file.path(), .overrides = {}, .environment = {}});
  EXPECT_THAT(why, HasSubstr("unknown key 'node.lissen'; did you mean 'node.listen'?"));
  EXPECT_THAT(why, HasSubstr(":3:"));
  EXPECT_THAT(refusal(with({"node.dta=x"})), HasSubstr("did you mean 'node.data'?"));
  EXPECT_THAT(refusal({.path = {}, .overrides = {}, .environment = {{"RIFT_NODE_LISTN", "x"}}}),
              HasSubstr("RIFT_NODE_LISTN is not a known setting; did you mean RIFT_NODE_LISTEN?"));
}

TEST(Config, RefusesWhatItCannotMean) {
  EXPECT_THAT(refusal({.path = {}, .overrides = {"node.data=x"}, .environment = {}}), HasSubstr("node.id is missing"));
  EXPECT_THAT(refusal({.path = {}, .overrides = {"node.id=1"}, .environment = {}}), HasSubstr("node.data is missing"));
  EXPECT_THAT(refusal(with({"node.id=0"})), HasSubstr("node.id is '0'"));
  EXPECT_THAT(refusal(with({"node.data=~/d"})), HasSubstr("~ is not expanded"));
  EXPECT_THAT(refusal(with({"node.id=-3"})), HasSubstr("node.id is '-3'"));
  EXPECT_THAT(refusal(with({"node.listen=nowhere"})), HasSubstr("node.listen is 'nowhere'; use host:port"));
  EXPECT_THAT(refusal(with({"node.listen=h:65536"})), HasSubstr("use host:port"));
  EXPECT_THAT(refusal(with({"node.listen="})), HasSubstr("cannot be empty"));
  EXPECT_THAT(refusal(with({"node.log_level=loud"})), HasSubstr("use debug, info, warn or error"));
  EXPECT_THAT(refusal(with({"dial.everybody=h:1"})), HasSubstr("does not name a node"));
  EXPECT_THAT(refusal(with({"node.id"})), HasSubstr("expected --set key=value"));
}

TEST(Config, RefusesASectionThatItDoesNotKnowEvenAnEmptyOne) {
  for (const char* section : {"[extra]\n", "[dial.n2]\n", "[node.more]\n"}) {
    const File file(std::string("[node]\nid = 1\ndata = \"x\"\n") + section);
    EXPECT_THAT(refusal({.path = file.path(), .overrides = {}, .environment = {}}), HasSubstr("unknown section ["))
        << section;
  }
  const File empty("[node]\nid = 1\ndata = \"x\"\n[dial]\n");
  EXPECT_TRUE(load_config({.path = empty.path(), .overrides = {}, .environment = {}}).has_value());
}

TEST(Config, TunesTheRepairOfApKeyspaces) {
  using namespace std::chrono_literals;
  ConfigSource source = with({"node.compare_every=500ms", "node.scrub_every=7d"});
  source.environment = {{"RIFT_NODE_PURGE_AFTER", "1.5m"}};
  const ap::Tuning tuning = MUST(load_config(source)).ap;
  EXPECT_EQ(tuning.compare_every, 500ms);
  EXPECT_EQ(tuning.purge_after, 90s);
  EXPECT_EQ(tuning.scrub_every, 168h);
  const std::map<std::string, std::uint64_t> rates = {
      {"16MiB", 16 << 20}, {"500 kB/s", 500'000}, {"1.5mb", 1'500'000}, {"100mbit", 12'500'000}, {"4096", 4096}};
  for (const auto& [text, rate] : rates) {
    const Config config = MUST(load_config(with({"node.repair_rate=" + text})));
    EXPECT_EQ(config.ap.repair_bytes_per_second, rate) << text;
  }
}

TEST(Config, RefusesToSwitchTheRepairOff) {
  for (const std::string key : {"node.compare_every", "node.purge_after", "node.scrub_every", "node.repair_rate"}) {
    for (const std::string value : {"0", "0s", "0MiB", "", "-1s", "10", "d", "1000000d", "nan", "1e99GB", "often"})
      EXPECT_THAT(refusal(with({key + "=" + value})), HasSubstr(key + " is '" + value + "'; use a "));
  }
}

TEST(Config, WantsAnIpAddressForHttp) {
  EXPECT_THAT(refusal(with({"node.http=localhost:0"})),
              HasSubstr("node.http is 'localhost:0'; use an IP address and a port"));
  EXPECT_TRUE(load_config(with({"node.http=127.0.0.1:0"})).has_value());
  EXPECT_TRUE(load_config(with({"node.http=::1:8001"})).has_value());
  EXPECT_TRUE(load_config(with({"node.http="})).has_value());
}

TEST(Config, KeepsTheBracketsOfIpv6) {
  const auto config = load_config(with({"node.listen=[::1]:7001", "node.peer_listen=::1:7101", "node.http=::1:8001",
                                        "node.advertise=[2001:DB8::1]:7001", "dial.n2=[::1]:9002"}));
  ASSERT_TRUE(config.has_value()) << config.error().detail;
  EXPECT_EQ(config->listen, "[::1]:7001");
  EXPECT_EQ(config->peer_listen, "[::1]:7101");
  EXPECT_EQ(config->http, "[::1]:8001");
  EXPECT_EQ(config->advertise, "[2001:DB8::1]:7001");
  EXPECT_EQ(config->dial.at(NodeId(2)), "[::1]:9002");
  EXPECT_THAT(refusal(with({"node.listen=::1"})), HasSubstr("node.listen is '::1'; use host:port"));
}

TEST(Config, TakesWhatGrpcCanDial) {
  for (const std::string name : {"dns:///kv-1:7001", "ipv6:[::1]:7001", "ipv4:127.0.0.1:7001"}) {
    const auto config = load_config(with({"node.advertise=" + name, "node.peer_advertise=" + name, "dial.n2=" + name}));
    ASSERT_TRUE(config.has_value()) << config.error().detail;
    EXPECT_EQ(config->advertise, name);
    EXPECT_EQ(config->peer_advertise, name);
    EXPECT_EQ(config->dial.at(NodeId(2)), name);
    EXPECT_THAT(refusal(with({"node.listen=" + name})), HasSubstr("use host:port"));
  }
  EXPECT_THAT(refusal(with({"node.advertise=dns:///kv-1"})), HasSubstr("use host:port"));
}

TEST(Config, ReadsAFileHoweverAnEditorHasSavedIt) {
  const std::string text = "[node]\nid = 3\ndata = \"x\"\nlog_level = \"WARN\"\n";
  std::string utf16 = "\xFF\xFE";
  for (const char letter : text) utf16 += {letter, '\0'};
  std::string old_mac = text;
  std::replace(old_mac.begin(), old_mac.end(), '\n', '\r');
  for (const std::string& saved : {text, "\xEF\xBB\xBF" + text, utf16, old_mac}) {
    const File file(saved);
    const auto config = load_config({.path = file.path(), .overrides = {}, .environment = {}});
    ASSERT_TRUE(config.has_value()) << config.error().detail;
    EXPECT_EQ(config->node, NodeId(3));
    EXPECT_EQ(config->log_level, LogLevel::warn);
  }
  const File empty("\xFF\xFE");
  EXPECT_THAT(refusal({.path = empty.path(), .overrides = {}, .environment = {}}),
              HasSubstr("node.id is missing in " + empty.path() +
                        "; set it to a positive integer that is unique in the cluster"));
  const File latin1("# Zo\xEB\n" + text);
  EXPECT_THAT(refusal({.path = latin1.path(), .overrides = {}, .environment = {}}),
              HasSubstr(":1: byte 5 of the line is 0xEB, which is not valid UTF-8; save it as UTF-8"));
}

TEST(Config, EverySettingStandsInTheReference) {
  std::ifstream file(places::source_dir() + "/docs/reference/serve.md");
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  for (const std::string& key : config_keys())
    EXPECT_THAT(text, HasSubstr("| `" + key + "` | `" + variable_of(key) + "` |"));
}

TEST(Config, RefusesAFileThatItCannotRead) {
  EXPECT_FALSE(refusal({.path = "/nowhere/at/all.toml", .overrides = {}, .environment = {}}).empty());
  const File broken("[node\nid = 1\n");
  EXPECT_THAT(refusal({.path = broken.path(), .overrides = {}, .environment = {}}), HasSubstr(":1:"));
  const File list("[node]\nid = [1]\n");
  EXPECT_THAT(refusal({.path = list.path(), .overrides = {}, .environment = {}}),
              HasSubstr("must be a string or an integer"));
}

}  // namespace
}  // namespace rift::server
