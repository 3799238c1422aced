#include "redis/census_message.h"

#include "base/coding.h"
#include "redis/limits.h"

namespace rift::redis {
namespace {

constexpr ByteView ended_claim("\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 16);

void put_name(std::string& out, ByteView name) {
  put_u32(out, static_cast<std::uint32_t>(name.size()));
  out += name;
}

Result<std::string> take_name(KeyReader& reader, std::size_t bytes_max) {
  const std::size_t size = TRY(reader.u32());
  const ByteView rest = reader.rest();
  if (size > bytes_max || size > rest.size()) return fail(Code::corruption, "a name is too long");
  reader = KeyReader(rest.substr(size));
  return std::string(rest.substr(0, size));
}

}  // namespace

std::string CensusMessage::encode() const {
  std::string out(ended_claim);
  put_u32(out, static_cast<std::uint32_t>(kind));
  put_u32(out, from.value());
  put_u64(out, id);
  put_name(out, pattern);
  put_name(out, cursor);
  for (const auto& [name, subscribers] : names) {
    put_name(out, name);
    put_u32(out, subscribers);
  }
  return out;
}

Result<CensusMessage> CensusMessage::decode(ByteView bytes) {
  if (!bytes.starts_with(ended_claim)) return fail(Code::invalid, "a claim");
  KeyReader reader(bytes.substr(ended_claim.size()));
  const std::uint32_t number = TRY(reader.u32());
  if (number > static_cast<std::uint32_t>(Kind::numpat)) return fail(Code::invalid, "an unknown kind");
  CensusMessage message{.kind = static_cast<Kind>(number)};
  message.from = NodeId(TRY(reader.u32()));
  message.id = TRY(reader.u64());
  message.pattern = TRY(take_name(reader, pattern_bytes_max));
  message.cursor = TRY(take_name(reader, limits::key_bytes_max));
  while (!reader.rest().empty()) {
    std::string name = TRY(take_name(reader, limits::key_bytes_max));
    message.names[std::move(name)] = TRY(reader.u32());
  }
  return message;
}

}  // namespace rift::redis
