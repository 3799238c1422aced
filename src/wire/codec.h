// How the messages between nodes become bytes. Each message is a plain struct with the number of
// its kind, which no other message has. Right below it, a function fields(io, message) names every
// field with its number, from 1 to 63. Measuring, writing, parsing and checking are different types
// of `io` (proto_codec.h).
//
// Enter a new message or field in proto/riftkv/internal too, because tests compare the bytes. Some
// messages have other names there, but the same numbers. Numbers are never reused: those files
// reserve the old ones.
//
// A node refuses a message with a field that it does not know. Zero and empty fields are not
// written, so older nodes understand a message as long as its new fields are not used. A sender
// must leave these out for a node that does not know them (node/peers/peers.h).
#pragma once

#include <concepts>
#include <type_traits>

#include "base/bytes.h"
#include "base/result.h"

namespace rift::wire {

// M is T or const T: one function writes and parses.
template <class M, class T>
concept Is = std::same_as<std::remove_const_t<M>, T>;

// Every `io` has these verbs:
//   scalar(n, x)         integer, bool, id, time or Hlc as a varint; zero is not written
//   fixed(n, x)          the same in 8 bytes, for numbers that use all their bits
//   enumeration(n, x)    varint; is_valid(x) must hold after parsing, even if the field is absent
//   maybe(n, x)          std::optional of a scalar
//   bytes(n, x)          Bytes or std::string; empty is not written
//   required(n, x)       scalar or bytes; zero, empty or absent is refused
//   packed(n, v)         vector of scalars
//   message(n, m)        nested message; not written if all its fields are zero
//   maybe_message(n, o)  std::optional or Boxed of a nested message
//   messages(n, v, max)  vector of nested messages; only the parser refuses more than max

// Decodes a message of one protocol: NodeMessage, CpMessage or ApMessage. Accepts any bytes.
// Payloads of appends and envelopes are slices of `bytes` where that saves a copy.
template <class Message>
Result<Message> decode(const Bytes& bytes);

}  // namespace rift::wire
