#include "tests/fuzz/targets.h"

#include <algorithm>
#include <array>
#include <cstring>

#include <grpcpp/support/byte_buffer.h>

#include "access/token.h"
#include "api/raw_messages.h"
#include "backup/manifest.h"
#include "base/address.h"
#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"
#include "base/units.h"
#include "caller/scan.h"
#include "chaos/check/ap_version.h"
#include "chaos/experiment/file.h"
#include "chaos/experiment/regions.h"
#include "chaos/fault/where.h"
#include "chaos/live/network.h"
#include "cli/admin/invitation.h"
#include "cli/data/context_text.h"
#include "cli/data/txn_text.h"
#include "history/document.h"
#include "history/lines.h"
#include "kv/position.h"
#include "kv/token.h"
#include "pairs/csv_row.h"
#include "pairs/json_pair.h"
#include "redis/value.h"
#include "riftkv/v1/admin.pb.h"
#include "rpc/admin_messages.h"
#include "rpc/catalog.h"
#include "rpc/kv_messages.h"
#include "server/config_text.h"
#include "server/http_request.h"
#include "tests/fuzz/support.h"
#include "tests/unit/redis/port.h"
#include "topology/durability.h"
#include "wire/ap_messages.h"
#include "wire/cp_messages.h"
#include "wire/frame.h"
#include "wire/keys.h"
#include "wire/node_messages.h"
#include "wire/records.h"
#include "wire/split_record.h"
#include "wire/two_phase.h"

namespace rift::fuzz {
namespace {

namespace v1 = riftkv::v1;

// No mutation would find a valid checksum. It is the first field, at the start of a frame or
// behind the format byte of a record (wire/checksum.h).
Bytes with_checksum(ByteView given) {
  std::string bytes(given);
  const std::size_t tag = bytes.substr(0, 2).find('\x7d');
  if (tag == bytes.npos || bytes.size() < tag + 5) return Bytes(given);
  const std::uint32_t crc = crc32c(ByteView(bytes).substr(tag + 5));
  std::memcpy(bytes.data() + tag + 1, &crc, sizeof crc);
  return Bytes(std::move(bytes));
}

Seeds golden_bytes() {
  Seeds seeds;
  for (const std::string& line : lines_in(source_file("tests/unit/wire/golden.txt"))) {
    if (line.empty() || line.find_first_not_of("0123456789abcdef") != line.npos) continue;
    std::string& bytes = seeds.emplace_back();
    for (std::size_t i = 0; i + 1 < line.size(); i += 2)
      bytes += static_cast<char>(std::stoi(line.substr(i, 2), nullptr, 16));
  }
  return seeds;
}

bool frames(ByteView given) {
  const Bytes bytes = with_checksum(given);
  const auto frame = wire::decode_frame(bytes);
  ASSERT(!frame || wire::decode_frame(wire::encode_frame(*frame)) == *frame);
  return any({frame.has_value(), wire::decode_hello(bytes).has_value(),
              wire::decode<wire::NodeMessage>(bytes).has_value(), wire::decode<wire::CpMessage>(bytes).has_value(),
              wire::decode<wire::ApMessage>(bytes).has_value()});
}

template <class T>
bool survives(const Result<T>& decoded, const auto& decode) {
  ASSERT(!decoded || decode(wire::encode(*decoded)) == *decoded);
  return decoded.has_value();
}

bool records(ByteView given) {
  using namespace wire;
  const Bytes bytes = with_checksum(given);
  const auto both_ways = [&](const auto& decode) { return survives(decode(bytes), decode); };
  return any({both_ways(decode_identity),
              both_ways(decode_catalog),
              both_ways(decode_hard_state),
              both_ways(decode_cp_value),
              both_ways(decode_split_record),
              both_ways(decode_dedup_row),
              both_ways(decode_txn_message),
              both_ways(decode_txn_reply),
              both_ways(decode_txn_record),
              both_ways(decode_applied),
              both_ways(decode_envelope),
              both_ways(decode_state),
              both_ways(decode_leaf),
              both_ways(decode_horizon),
              both_ways(decode_hint),
              decode_ledger(bytes).has_value(),
              decode_config(bytes).has_value(),
              decode_snapshot_meta(bytes).has_value(),
              decode_starts(bytes).has_value(),
              decode_config_indexes(bytes).has_value(),
              decode_log_record(bytes, LogIndex(1)).has_value(),
              decode_commands(bytes).has_value(),
              decode_history(bytes).has_value(),
              decode_config_at(bytes).has_value(),
              decode_u64(bytes).has_value(),
              raft::decode_config(bytes).has_value(),
              parse_log_key(bytes).has_value(),
              parse_cp_history_key(bytes).has_value(),
              parse_cp_dedup_key(bytes).has_value(),
              parse_ap_merkle_key(bytes).has_value(),
              parse_bulk_hint_key(bytes).has_value(),
              parse_cp_data_key(bytes).has_value(),
              parse_cp_expiry_key(bytes).has_value(),
              parse_ap_data_key(bytes).has_value(),
              parse_hint_key(bytes).has_value(),
              parse_ledger_key(bytes).has_value()});
}

topology::Catalog some_catalog() {
  const topology::Member member{.node = NodeId(1), .client_address = "a:1", .peer_address = "a:2", .disk = {1, 2}};
  return *topology::create_keyspace(*topology::found({1, 2}, {member}),
                                    {.name = "carts", .mode = Mode::ap, .partitions = 2});
}

// A map that an administrator's request has led to must be one that every node can read.
bool changes(const auto& change, const auto& apply) {
  static const topology::Catalog before = some_catalog();
  const auto after = change ? apply(before, *change) : Failed(change.error());
  ASSERT(!after || wire::decode_catalog(wire::encode(*after)) == *after);
  return after.has_value();
}

bool requests(ByteView bytes) {
  const auto as = [bytes](auto message) {
    if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) message.Clear();
    return message;
  };
  v1::Operation operation = as(v1::Operation());
  const auto request = rpc::to_request(RequestId(1), operation);
  v1::Reply reply = as(v1::Reply());
  rpc::to_response(RequestId(1), reply);
  rpc::to_node_status(as(v1::StatusResponse()));
  return any({request && validate(*request), rpc::to_catalog(as(v1::Catalog())).has_value() && !bytes.empty(),
              changes(rpc::to_keyspace_spec(as(v1::CreateKeyspaceRequest())), topology::create_keyspace),
              changes(rpc::to_alteration(as(v1::AlterKeyspaceRequest())), topology::alter_keyspace),
              changes(rpc::to_change(as(v1::MemberChange())), topology::change_members),
              changes(rpc::to_user_change(as(v1::ChangeUsersRequest())), topology::change_users)});
}

Seeds request_seeds() {
  Seeds seeds;
  const auto add = [&](const auto& value, auto message) {
    rpc::fill(value, message);
    seeds.push_back(message.SerializeAsString());
  };
  for (int verb = 1; verb <= static_cast<int>(Verb::remove); ++verb) {
    Request request;
    request.keyspace = "bank";
    request.verb = static_cast<Verb>(verb);
    request.key = "k";
    request.operands =
        Operands{.ttl = std::chrono::seconds(1), .then_steps = {{.verb = Verb::put, .key = "k"}}, .elements = {"e"}};
    add(request, v1::Operation());
  }
  add(some_catalog(), v1::Catalog());
  add(topology::KeyspaceSpec{.name = "bank", .copies = 1, .redis_db = 1, .era_min = 2}, v1::CreateKeyspaceRequest());
  add(topology::KeyspaceAlteration{.name = "carts", .read = Level::one, .write = {}}, v1::AlterKeyspaceRequest());
  add(
      topology::MemberChange{
          .member = {.node = NodeId(2), .client_address = "b:1", .peer_address = "b:2", .disk = {3, 4}}},
      v1::MemberChange());
  add(topology::UserChange{.user = {.name = "shop", .token_hash = std::string(32, 'h'), .grants = {{.keyspace = "*"}}}},
      v1::ChangeUsersRequest());
  return seeds;
}

bool compressed_requests(ByteView bytes) {
  const grpc::Slice slice(bytes.data(), bytes.size());
  grpc::ByteBuffer buffer(&slice, 1);
  v1::Operation operation;
  return api::decode_request(buffer, operation).ok();
}

Seeds compressed_request_seeds() {
  Seeds seeds = request_seeds();
  seeds.push_back(from_hex("789ce352484acccbc68701d9660d0b").value());  // deflate
  return seeds;
}

// Through a file, so that the detection of encodings takes part.
bool toml(ByteView bytes) {
  return any({server::load_config({.path = file_with(bytes), .overrides = {}, .environment = {}}).has_value(),
              chaos::experiment::parse_experiment(std::string(bytes), "fuzz.toml").has_value()});
}

Seeds toml_seeds() {
  Seeds seeds = {
      "[node]\nid = 1\ndata = \"d\"\ninsecure = true\nrepair_rate = \"1MiB\"\npurge_after = \"7d\"\n[dial]\nn2 = "
      "\"[::1]:1\"\n"};
  for (const char* name : {"ap-no-fault", "ap-bridge"})
    seeds.push_back(source_file(std::string("chaos/experiment/files/") + name + ".toml"));
  return seeds;
}

bool http(ByteView head) {
  const auto request = server::parse_head(head);
  if (!request) return false;
  const std::string authorization = request->header("authorization");
  const std::string_view token = access::bearer_token(authorization);
  ASSERT(token.empty() || head.find(token) != head.npos);
  return true;
}

Seeds http_seeds() { return {"GET http://a/metrics?x HTTP/1.1\r\nAuthorization:  Bearer rift_00\r\n\r\n"}; }

bool histories(ByteView text) {
  const auto history = history::read_history(text);
  ASSERT(!history || history::read_history(history::write_history(*history)).has_value());
  return history.has_value();
}

Seeds history_seeds() {
  Seeds seeds = lines_in(source_file("docs/reference/history.md"));
  std::erase_if(
      seeds, [](const std::string& line) { return line.find("{\"") != line.find_first_not_of(' ') || line.empty(); });
  // The manual has a history without keys, and then one with keys.
  std::string examples[2];
  for (const std::string& line : seeds) examples[line.find("\"ks\"") == std::string::npos ? 0 : 1] += line + "\n";
  seeds.insert(seeds.end(), std::begin(examples), std::end(examples));
  seeds.emplace_back(R"({"type":"ok","f":"add","value":[0,2],"start":1,"time":2})"
                     "\n"
                     R"({"type":"ok","f":"read","value":[0,2],"start":3,"time":4})");
  seeds.emplace_back(R"({"type":"ok","f":"txn","value":[["append",0,"a"],["r","y",[1,2]]],"start":1,"time":2})");
  return seeds;
}

// The events of a document must not depend on where its blocks end.
bool documents(ByteView text) {
  const auto events_of = [text](std::size_t block_bytes) {
    std::string events;
    std::string_view rest = text;
    const auto next_block = [&]() -> Result<std::string_view> {
      const std::string_view block = rest.substr(0, block_bytes);
      rest.remove_prefix(block.size());
      return block;
    };
    const auto cut = history::read_document(next_block, [&](std::string_view json, std::uint64_t line) -> Result<void> {
      events += std::to_string(line).append(json);
      return {};
    });
    return events + (cut ? std::to_string(cut->value_or(0)) : cut.error().detail);
  };
  ASSERT(events_of(1) == events_of(text.size()));
  return histories(text);
}

Seeds document_seeds() {
  return {
      R"(; a comment
[{:type :invoke, :f :cas, :value [:k [nil 2N]], :process 0} #_{:a \]}
 #x.Op{:type :info, :f :cas, :process 0, :error {:via [(a.B <init> "B\n" 0x1f)], #{1/2} #<C d>, ^:m k ##Inf}}
 {:type :info, :f [:cut #"\d" #'v], :process :nemesis, :value {"n1" #{"n2"}}}])",
      R"({:type :invoke, :f :transfer, :value {:from 0, :to :b, :amount 2}, :process 0, :time 1, :index 0}
{:type :invoke, :f :read, :process 1, :time 2, :index 1}
{:type :ok, :f :read, :value {0 -2, :b nil}, :process 1, :time 3, :index 2})",
      R"(({:type :invoke :f :acquire :process 0} {:type :ok :f :acquire :process 0}))",
      R"([{"type":"invoke","f":"add","value":"}\"","process":0},{"type":"fail","f":"add","process":0,"error":{}}])"};
}

bool expressions(ByteView bytes) {
  static const topology::Catalog catalog = some_catalog();
  const std::string text(bytes);
  static const chaos::fault::Geography world = chaos::fault::three_continents(9);
  std::vector<cli::Statement> statements;
  for (const std::string& line : lines_in(text)) statements.push_back({.text = line});
  std::set<std::string> ignored;
  const auto address = parse_address(text);
  ASSERT(!address || parse_address(to_string(*address)) == *address);
  static_cast<void>(pairs::CsvRow(',').add(text, "\n"));
  return any({cli::parse_txn(statements).has_value(), pairs::pair_of_json(text, ignored).has_value(),
              cli::parse_context(text).has_value(), cli::parse_invitation(text).has_value(),
              parse_token(text).has_value(), parse_watch_position(text).has_value(), parse_duration(text).has_value(),
              parse_rate(text).has_value(), address.has_value(), chaos::fault::parse_where(text).has_value(),
              chaos::live::parse_groups(text).has_value(),
              chaos::live::parse_groups(text, world, {NodeId(1), NodeId(2)}).has_value(),
              chaos::fault::parse_where(text, world).has_value(),
              chaos::experiment::parse_regions({.regions = text, .round_trips = {"1ms"}}).has_value(),
              chaos::experiment::parse_regions({.regions = "us,eu", .round_trips = lines_in(text)}).has_value(),
              chaos::check::parse_ap_version(text).has_value(), topology::parse_durability(text).has_value(),
              topology::parse_merge(text).has_value(),
              caller::Scan::create({.cursor = text}, catalog.keyspaces.at("carts")).has_value()});
}

Seeds expression_seeds() {
  return {"if a = \"1 2\"\nthen put a 2 ttl 5s\nelse get a",
          "then get a",
          R"({"key":"a","value_base64":"AA==","ttl":"1s"})",
          "1.5s",
          "2mbit",
          "[fe80::1%eth0]:7001",
          "n1,n2 / rest",
          "us=3,eu",
          "us.eu=90ms\n1s",
          "a,\"b\"\"\"",
          "2:17",
          "1.2.6b",
          "1f.2.a.7",
          cli::invitation_text({.node = NodeId(2), .endpoints = {"a:1"}, .identity = {}})};
}

bool backups(ByteView bytes) {
  const auto record = backup::decode_record(Bytes(bytes));
  ASSERT(!record || ByteView(backup::encode(*record)).substr(4) == bytes);
  return any({record.has_value(), backup::parse_manifest(std::string(bytes)).has_value()});
}

Seeds backup_seeds() {
  const backup::SavedPartition partition{.id = PartitionId(2), .layers = {{.path = "000001/2.layer"}}};
  return {backup::encode({.item = {.key = "k", .found = true, .value = "v"}}).substr(4),
          backup::to_text({.number = 1,
                           .keyspaces = {{.spec = {.name = "bank"}, .partitions = {partition}}},
                           .users = {{.name = "shop"}}})};
}

// The bytes as a stored value, and from a client in pieces of any size. They reach the parser,
// every command and the interpreter of scripts.
bool redis_port(ByteView bytes) {
  const Bytes stored = "\xffRIFT" + std::string(bytes);
  const redis::Value value = redis::decode_value(stored);
  ASSERT(redis::decode_value(redis::encode_value(value)) == value);

  redis::Port port;
  port.keys["stored"].value = stored;
  const redis::SessionId id = port.open();
  const std::size_t piece = bytes.size() % 61 + 1;
  for (std::size_t at = 0; at < bytes.size() && port.gateway.session(id).wants_input(); at += piece) {
    port.send(id, bytes.substr(at, piece));
    port.run(std::chrono::milliseconds(10));
    port.read(id);
  }
  // Whatever was sent, the session ends once its client does.
  port.gateway.session(id).end_input();
  do {
    port.run(std::chrono::seconds(1));
  } while (!port.read(id).empty());
  ASSERT(port.gateway.session(id).is_finished());
  return !port.requests.empty();
}

// Each line of the file is one connection, and a semicolon ends a command.
bool redis_census(ByteView bytes) {
  const auto message = redis::CensusMessage::decode(bytes);
  ASSERT(!message || redis::CensusMessage::decode(message->encode()).value() == *message);
  redis::Port port;
  const redis::SessionId id = port.open();
  port.ask(id, "subscribe a b\npsubscribe *");
  port.gateway.on_publication({.channel = Bytes(redis::Claims::channel), .message = Bytes(bytes)}, port.now);
  ASSERT(port.ask(id, "").empty());
  return message.has_value();
}

Seeds census_seeds() {
  using Message = redis::CensusMessage;
  return {Message{.kind = Message::Kind::channels, .pattern = "[a-c]*", .cursor = "b"}.encode(),
          Message{.kind = Message::Kind::numsub, .pattern = "*", .names = {{"a", 0}, {"news", 0}}}.encode()};
}

Seeds redis_seeds() {
  Seeds seeds = lines_in(source_file("tests/fuzz/redis_seeds.txt"));
  for (std::string& seed : seeds) std::ranges::replace(seed += ';', ';', '\n');
  using namespace std::string_literals;
  seeds.insert(seeds.end(), {"*2\r\n$3\r\nget\r\n$6\r\nstored\r\n", "z\0\0\0\1m\077\360\0\0\0\0\0\0"s});
  return seeds;
}

// The dictionary of the two targets below. Each byte of their input chooses a word.
constexpr std::array lua_functions = {"unpack",     "select",        "tonumber",       "tostring",     "next",
                                      "error",      "table.concat",  "table.insert",   "table.remove", "table.sort",
                                      "table.maxn", "table.foreach", "table.foreachi", "string.byte",  "string.char",
                                      "string.sub", "string.format", "string.reverse", "math.ldexp",   "math.fmod",
                                      "redis.call", "redis.pcall"};
constexpr std::array lua_values = {"{}", "{3,1,2}",    "'ab'",        "'%99.99f'", "nil",  "type",  "0",   "1",
                                   "-1", "2147483647", "-2147483648", "2^32",      "2^63", "1e308", "1/0", "0/0"};
constexpr std::array json_words = {"1",    "-0",          "1e999",       "18446744073709551616",
                                   "null", R"("\ud800")", R"("\u0000")", "{}"};

const char* take_word(const auto& words, ByteView& bytes) {
  if (bytes.empty()) return words.front();
  const auto choice = static_cast<unsigned char>(bytes.front());
  bytes.remove_prefix(1);
  return words.at(choice % words.size());
}

bool scripts(ByteView bytes) {
  std::string call = take_word(lua_functions, bytes) + std::string("(");
  for (int count = 0; count < 4 && !bytes.empty(); ++count)
    call.append(count > 0 ? "," : "").append(take_word(lua_values, bytes));
  redis::Port port;
  return port.ask(port.open(), "eval \"return {" + call + ")}\" 0", std::chrono::seconds(1)).starts_with('*');
}

// Each function with a table and with a string, then 0, then each value.
Seeds script_seeds() {
  Seeds seeds;
  for (std::size_t function = 0; function < lua_functions.size(); ++function) {
    for (std::size_t value = 0; value < lua_values.size(); ++value) {
      for (const char first : {'\1', '\2'})
        seeds.push_back({static_cast<char>(function), first, '\6', static_cast<char>(value)});
    }
  }
  return seeds;
}

// The first byte chooses how deeply the value is nested, which no short input could do itself.
bool imports(ByteView bytes) {
  if (bytes.empty()) return false;
  const std::size_t root = static_cast<unsigned char>(bytes.front());
  const std::size_t depth = root == UINT8_MAX ? 1'000'000 : 4 * root;
  bytes.remove_prefix(1);
  std::string line = R"({"key":"k","value":)" + std::string(depth, '[') + take_word(json_words, bytes);
  line.append(depth, ']').append(bytes).append("}");
  std::set<std::string> ignored;
  return pairs::pair_of_json(line, ignored).has_value();
}

Seeds import_seeds() { return {std::string(2, '\0'), "\1\1", "\2\4,\"ttl\":\"1s\""}; }

}  // namespace

std::vector<Target> targets() {
  std::vector<Target> all = {{"frames", frames, golden_bytes},
                             {"records", records, golden_bytes},
                             {"requests", requests, request_seeds},
                             {"compressed", compressed_requests, compressed_request_seeds},
                             {"toml", toml, toml_seeds},
                             {"http", http, http_seeds},
                             {"histories", histories, history_seeds},
                             {"documents", documents, document_seeds},
                             {"expressions", expressions, expression_seeds},
                             {"backups", backups, backup_seeds},
                             {"scripts", scripts, script_seeds},
                             {"imports", imports, import_seeds},
                             {"census", redis_census, census_seeds},
                             {"redis", redis_port, redis_seeds}};
  for (const auto& more : {lua_targets(), storage_targets(), tool_targets()})
    all.insert(all.end(), more.begin(), more.end());
  return all;
}

}  // namespace rift::fuzz
