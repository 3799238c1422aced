// The libraries that we give to Lua scripts.
#include <fmt/format.h>

#include "base/assert.h"
#include "redis/lua/decoding.h"
#include "redis/lua/pattern.h"
#include "redis/lua/shebang.h"
#include "tests/fuzz/support.h"
#include "tests/unit/redis/port.h"

namespace rift::fuzz {
namespace {

// Returns whether the script has returned 1. It must not return 0.
bool script_succeeds(ByteView script, std::vector<ByteView> words) {
  words.insert(words.begin(), {"eval", script, "0"});
  std::string command = fmt::format("*{}\r\n", words.size());
  for (const ByteView word : words) command += fmt::format("${}\r\n{}\r\n", word.size(), word);
  redis::Port port;
  const redis::SessionId id = port.open();
  port.send(id, command);
  port.run(std::chrono::seconds(1));
  const std::string reply = port.read(id);
  ASSERT(reply == ":1\r\n" || reply.starts_with('-'));
  return reply.starts_with(':');
}

// The first line is a pattern, both of Lua and of KEYS. The rest is a text.
bool patterns(ByteView text) {
  const ByteView source = take_until('\n', text);
  redis::matches(source, text);
  auto pattern = redis::Pattern::compile(source);
  if (!pattern) return false;
  redis::CpuBudget budget(std::chrono::milliseconds(10));
  const auto found = pattern->find(text, 0, budget);
  if (!found) return true;
  ASSERT(found->begin <= found->end && found->end <= text.size());
  for (const auto& capture : pattern->captures())
    ASSERT(found->begin <= capture.span.begin && capture.span.end <= found->end);
  return true;
}

// The lines are a pattern, a text and a replacement.
bool replacements(ByteView bytes) {
  const ByteView pattern = take_until('\n', bytes);
  const ByteView text = take_until('\n', bytes);
  return script_succeeds(R"(
    local pattern, text, replacement = unpack(ARGV)
    string.find(text, pattern, tonumber(replacement), true)
    string.match(text, pattern, tonumber(replacement))
    for _ in string.gmatch(text, pattern) do end
    string.gsub(text, pattern, replacement)
    return string.gsub(text, pattern, '%0') == text and 1 or 0)",
                         {pattern, text, bytes});
}

Seeds pattern_seeds() {
  return {"^(%a+)%s*=%s*(.-)$\nkey = value\n%2%%%1", "%f[%w]()[^%d_a-c]?%b()\nx f(a(b))\n-3", "(['\"])(.*)%1\n'a'\n1e9",
          "h[^a-c]?*\\o\nhello"};
}

bool cjson(ByteView bytes) {
  const auto text = redis::decode_json(redis::encode_json(bytes));  // fails unless it is UTF-8
  ASSERT(!text || std::get<std::string>(text->at(0)) == bytes);
  return redis::decode_json(bytes) && script_succeeds(R"(
    local text = cjson.encode(cjson.decode(ARGV[1]))
    return #cjson.encode(cjson.decode(text)) > 0 and 1 or 0)",
                                                      {bytes});
}

Seeds cjson_seeds() { return {R"({"name":[1,-2.5e3,null,true,{}],"b":"\u00e9\n"})", R"([[],"some text",1e308])"}; }

bool cmsgpack(ByteView bytes) {
  ASSERT(std::get<std::string>(redis::decode_msgpack(redis::encode_msgpack(bytes)).value().at(0)) == bytes);
  return redis::decode_msgpack(bytes) && script_succeeds(R"(
    local packed = cmsgpack.pack(cmsgpack.unpack(ARGV[1]))
    return select('#', cmsgpack.unpack(packed)) == select('#', cmsgpack.unpack(ARGV[1])) and 1 or 0)",
                                                         {bytes});
}

Seeds cmsgpack_seeds() { return {"\x82\xa1k\x93\x01\xff\xc3\xa1m\x80", "\xc0\xc4\x02xy" + redis::encode_msgpack(0.1)}; }

// The first line is a format, and the rest a record.
bool structs(ByteView bytes) {
  const ByteView format = take_until('\n', bytes);
  return script_succeeds(R"(
    local format, record = unpack(ARGV)
    pcall(struct.pack, format, #record, record, -2^#record, record)
    pcall(struct.unpack, format, record, record:byte())
    local values = {struct.unpack(format, record)}
    local used = table.remove(values) - 1
    local has_size, size = pcall(struct.size, format)
    if used > #record or has_size and size ~= used then return 0 end
    return (format:find('c0') or #struct.pack(format, unpack(values)) == used) and 1 or 0)",
                         {format, bytes});
}

Seeds struct_seeds() {
  return {">!4 bHi3xf<d\n" + std::string(40, '\xf1'), "Bc0c2I16lT\n\x03" + std::string(50, 'a'),
          std::string("sh\ntext") + '\0' + "more"};
}

bool shebangs(ByteView source) {
  const auto shebang = redis::shebang_of(source);
  ASSERT(!shebang || shebang->bytes == 0 || source.at(shebang->bytes) == '\n');
  return shebang.has_value();
}

Seeds shebang_seeds() { return {"#!lua flags=no-writes,allow-oom flags='no-cluster'\r\nreturn 1", "#!lua\n"}; }

}  // namespace

std::vector<Target> lua_targets() {
  return {{"patterns", patterns, pattern_seeds},
          {"replacements", replacements, pattern_seeds, slow_target_runs},
          {"cjson", cjson, cjson_seeds, slow_target_runs},
          {"cmsgpack", cmsgpack, cmsgpack_seeds, slow_target_runs},
          {"struct", structs, struct_seeds, slow_target_runs},
          {"shebang", shebangs, shebang_seeds}};
}

}  // namespace rift::fuzz
