// For libFuzzer: any bytes as a stored value, and from a Redis client in pieces of any size. They
// reach the parser, every command and the interpreter of scripts.
#include "base/assert.h"
#include "redis/value.h"
#include "tests/unit/redis/port.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace rift;
  const ByteView bytes(reinterpret_cast<const char*>(data), size);
  const Bytes stored = "\xffRIFT" + std::string(bytes);
  const redis::Value value = redis::decode_value(stored);
  ASSERT(redis::decode_value(redis::encode_value(value)) == value);

  redis::Port port;
  port.keys["stored"].value = stored;
  const redis::SessionId id = port.open();
  const std::size_t piece = size % 61 + 1;
  for (std::size_t at = 0; at < size && port.gateway.session(id).wants_input(); at += piece) {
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
  return 0;
}
