// Replies to Redis clients, as values and in the bytes of RESP2 and RESP3.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "kv/request.h"

namespace rift::redis {

enum class Protocol : std::uint8_t { resp2 = 2, resp3 = 3 };

struct Reply {
  // RESP2 has a plainer form for each kind from `real` on. `pairs` holds members and scores in
  // turn, which RESP3 sends as arrays of two. `nested_map` holds arrays of two, which it sends as
  // a map.
  enum class Kind : std::uint8_t {
    null,
    null_array,
    status,
    error,
    integer,
    bulk,
    array,
    real,
    map,
    set,
    pairs,
    nested_map,
    push
  };
  Kind kind = Kind::null;
  std::int64_t number = 0;
  Bytes text{};
  std::vector<Reply> elements{};  // of a map: keys and values in turn

  static Reply null() { return {}; }
  static Reply null_array() { return {.kind = Kind::null_array}; }
  static Reply ok() { return status("OK"); }
  static Reply status(Bytes text) { return {.kind = Kind::status, .text = std::move(text)}; }
  // The first word of `text` is the kind of the error, such as ERR.
  static Reply error(Bytes text) { return {.kind = Kind::error, .text = std::move(text)}; }
  template <std::integral Number>
  static Reply integer(Number number) {
    return {.kind = Kind::integer, .number = static_cast<std::int64_t>(number)};
  }
  static Reply bulk(Bytes text) { return {.kind = Kind::bulk, .text = std::move(text)}; }
  static Reply bulk_or_null(const Bytes* text) { return text != nullptr ? bulk(*text) : null(); }
  static Reply bulk_or_null(const std::optional<Bytes>& text) { return text ? bulk(*text) : null(); }
  static Reply real(double number);
  static Reply array(std::vector<Reply> elements) { return {.kind = Kind::array, .elements = std::move(elements)}; }
  static Reply of(Kind kind, std::vector<Reply> elements) { return {.kind = kind, .elements = std::move(elements)}; }
  template <class Strings>
  static Reply bulks(const Strings& strings, Kind kind = Kind::array) {
    Reply reply{.kind = kind};
    for (const auto& text : strings) reply.elements.push_back(bulk(text));
    return reply;
  }
};

// Appends the reply. One that would make `out` longer than reply_bytes_max becomes an error, and
// the result is false.
bool encode(const Reply& reply, Protocol protocol, std::string& out);
std::string encode(const Reply& reply, Protocol protocol);
// The reply to a command that failed. Handlers put its whole text into Error::detail.
inline Reply reply_of(Result<Reply> result) {
  return result ? std::move(*result) : Reply::error(result.error().detail);
}
// The error for a request that the store has not done. It begins with UNKNOWN if it yet may.
Reply error_of(const Response& response);

// Shortens a client's text for an error message.
std::string in_quotes(ByteView text);

}  // namespace rift::redis
