// The input of the tools around a cluster: experiments, the lab, the recorder and `rift import`.
#include <array>

#include "base/assert.h"
#include "chaos/experiment/built_in.h"
#include "chaos/lab/sim/scenario.h"
#include "chaos/lab_host/gate.h"
#include "chaos/live/packet.h"
#include "chaos/record/redis_dialogue.h"
#include "chaos/search/points.h"
#include "chaos/stores/protocol.h"
#include "chaos/stores/recipe.h"
#include "pairs/pair_file.h"
#include "tests/fuzz/support.h"

namespace rift::fuzz {
namespace {

// Through read_text(), as in find_recipe().
bool recipes(ByteView bytes) {
  const auto text = read_text(file_with(bytes), limits::mebi);
  return text && chaos::stores::parse_recipe(*text, "recipe.toml");
}

Seeds recipe_seeds() {
  Seeds seeds;
  for (const auto& [name, text] : chaos::stores::recipe_files()) {
    if (name.ends_with(".toml")) seeds.emplace_back(text);
  }
  return seeds;
}

bool variations(ByteView bytes) {
  static const auto draft = MUST(chaos::search::Draft::as_written(*chaos::experiment::find_experiment("slow-links")));
  auto variation = chaos::search::parse_variation(bytes);
  if (!variation) return false;
  ASSERT(!variation->values.empty());
  variation->values.resize(1);
  return chaos::search::points_of(draft, {*variation}).has_value();
}

Seeds variation_seeds() {
  return {"step.1.by=0ms..0.2s:50ms,1s", "load.all.level=one,all", "keyspace.bank.copies=1..5",
          "step.1.delay=n1, n2 / rest;all", "expect.bank.strict=false"};
}

bool packets(ByteView bytes) {
  std::string packet(bytes);
  if (!chaos::live::destination_of(packet)) return false;
  chaos::live::translate_alias(packet);
  const auto segment = chaos::live::tcp_segment_of(packet);
  if (segment) ASSERT(chaos::live::tcp_segment_of(chaos::live::reset_for(*segment))->to_port == segment->from_port);
  return true;
}

Seeds packet_seeds() { return {chaos::live::reset_for({.from_address = 0x7f4d0001, .to_address = 0x7f4d0002})}; }

// The id of the reply chooses the request.
bool store_replies(ByteView line) {
  const auto function_of = [](std::uint64_t id) {
    constexpr std::array functions = {"read", "status", "dump", "incr", "cas", "", "txn", "audit"};
    return functions.at(id % functions.size());
  };
  return chaos::stores::parse_reply(line, function_of).has_value();
}

Seeds store_reply_seeds() {
  return {R"({"id":0,"type":"ok","value":"some text"})",
          R"({"id":1,"type":"ok","value":{"ready":true,"leader":false,"term":1}})",
          R"({"id":2,"type":"ok","value":{"key":"value"}})",
          R"({"id":3,"type":"ok","value":-7})",
          R"({"id":4,"type":"fail","error":"condition","value":null})",
          R"({"id":6,"type":"ok","value":[["append","x","b"],["r","x",["a","b"]],["r","y",null]]})",
          R"({"id":7,"type":"ok","value":["93",null,-7]})"};
}

Result<chaos::lab::Link> link_in(const std::string& text) {
  const auto body = TRY(chaos::lab::Body::parse(text));
  return chaos::lab::read_link(body, {});
}

bool lab_links(ByteView bytes) {
  const auto link = link_in(std::string(bytes));
  if (!link) return false;
  for (const auto& action : link->scenario.actions) ASSERT(!in_words(action).empty());
  const auto again = link_in(to_json(*link));
  ASSERT(again && to_json(*again) == to_json(*link));
  return true;
}

Seeds lab_link_seeds() {
  return {R"({"seed":7,"nodes":3,"regions":true,"lesson":"A1","at":5000000,"digest":"0123456789abcdef"})",
          R"({"lesson":"\"","digest":"\""})",
          R"({"actions":[{"at":1,"strike":{"action":"kill","where":"n1"}},{"at":2,"key":{"key":"k","value":"v"}}]})"};
}

bool lab_requests(ByteView bytes) {
  const auto request = server::parse_head(bytes);
  if (!request) return false;
  const auto answer = chaos::lab::pass_gate(*request, "secret");
  ASSERT((answer && answer->status >= 400) || bytes.find("secret") != bytes.npos);
  return true;
}

Seeds lab_request_seeds() {
  return {"GET /?token=secret HTTP/1.1\r\nHost: [::1]\r\nSec-Fetch-Site: same-site",
          "POST /heal HTTP/1.1\r\nHost: localhost:1\r\nOrigin: http://localhost:1\r\nCookie: a=b; rift_lab_1=secret\r\n"
          "Content-Type: application/json"};
}

// Returns the replies before the first error.
std::string replies_in(ByteView bytes, std::size_t piece) {
  chaos::record::ReplyReader reader;
  std::string replies;
  for (std::size_t at = 0; at < bytes.size(); at += piece) {
    reader.add(bytes.substr(at, piece));
    auto reply = reader.next();
    for (; reply && *reply; reply = reader.next()) replies += redis::encode(**reply, redis::Protocol::resp3);
    if (!reply) break;
  }
  return replies;
}

bool recorded_replies(ByteView bytes) {
  const std::string replies = replies_in(bytes, bytes.size());
  ASSERT(replies_in(bytes, bytes.size() % 7 + 1) == replies);
  return !replies.empty();
}

Seeds recorded_reply_seeds() {
  return {"+OK\r\n-ERR no\r\n:-7\r\n$2\r\nab\r\n$-1\r\n", "%1\r\n,1.5\r\n~2\r\n_\r\n#t\r\n>1\r\n*0\r\n=5\r\ntxt:a\r\n"};
}

// Client and server take turns at each '|'.
bool dialogues(ByteView bytes) {
  static const std::vector<topology::KeyspaceSpec> databases = {{.name = "bank"}, {.name = "carts", .mode = Mode::ap}};
  bool has_reported = false;
  chaos::record::RedisDialogue dialogue(databases, [&](const history::Operation&) { has_reported = true; });
  while (!bytes.empty()) {
    if (!dialogue.from_client(take_until('|', bytes), Time())) break;
    if (!dialogue.from_server(take_until('|', bytes), Time())) break;
  }
  dialogue.end(Time());
  return has_reported;
}

// Also every command of the Redis port's seeds, with each kind of reply.
Seeds dialogue_seeds() {
  Seeds seeds = {"multi\nincr k\nget k\nexec\n|+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n$1\r\n1\r\n",
                 "subscribe a\n|*3\r\n+subscribe\r\n+a\r\n:1\r\n|unsubscribe\n|>3\r\n+unsubscribe\r\n+a\r\n:0\r\n"};
  for (const std::string& line : lines_in(source_file("tests/fuzz/redis_seeds.txt"))) {
    for (const char* reply : {"+OK", ":1", "_", "-UNKNOWN", "*2\r\n$1\r\na\r\n_"}) {
      std::string& seed = seeds.emplace_back();
      for (ByteView rest = line; !rest.empty();)
        seed.append(take_until(';', rest)).append("\n|").append(reply).append("\r\n|");
    }
  }
  return seeds;
}

// The first byte chooses the format, --exact, and a nested key with --whole.
bool pair_files(ByteView bytes) {
  if (bytes.empty()) return false;
  constexpr std::array forms = {"", "csv", "tsv", "jsonl"};
  const std::size_t choice = static_cast<unsigned char>(bytes.front());
  const auto layout = (choice & 8U) != 0 ? pairs::PairLayout{.key = "a.0.b", .is_whole = true} : pairs::PairLayout();
  auto file = pairs::PairFile::open({.path = file_with(bytes.substr(1)), .is_exact = (choice & 4U) != 0},
                                    forms.at(choice % forms.size()), layout);
  if (!file) return false;
  auto pair = file->next();
  while (pair && *pair) pair = file->next();
  for (const std::string& remark : file->remarks()) ASSERT(!remark.empty());
  return pair.has_value();
}

Seeds pair_file_seeds() {
  using namespace std::string_literals;
  return {"0a=1\r\nb=2\r\n",
          "0SET a=1\n",
          R"(8{"a":[{"b":7},[]],"a.1":{}})",
          "1sep=;\nkey;value;ttl\n\"a\n\"\"b\";1;5s\n",
          "1item,count\na,1\nb,2.5\ntotal,3.5\n",
          "6a\t1\nb\t\"2\n",
          R"(3{"key":"a","value":"1"})",
          "0\xff\xfek\0=\0v\0"s};
}

}  // namespace

std::vector<Target> tool_targets() {
  return {{"recipes", recipes, recipe_seeds, slow_target_runs},
          {"variations", variations, variation_seeds, slow_target_runs},
          {"packets", packets, packet_seeds},
          {"store_replies", store_replies, store_reply_seeds},
          {"lab_links", lab_links, lab_link_seeds},
          {"lab_requests", lab_requests, lab_request_seeds},
          {"recorded_replies", recorded_replies, recorded_reply_seeds},
          {"dialogues", dialogues, dialogue_seeds},
          {"pair_files", pair_files, pair_file_seeds}};
}

}  // namespace rift::fuzz
