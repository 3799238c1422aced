// A protobuf encoding written by hand: it computes the exact size, allocates once, and slices
// byte fields instead of copying them. Internal to wire; pure, any thread.
//
// Sizer and Writer, and in proto_parser.h Reset, Parser and Check, are the types of `io` for the
// functions fields(io, message) that codec.h describes. The files in proto/riftkv/internal describe
// the same messages for readers, and the tests compare against them.
//
// This codec is stricter than protobuf: it refuses unknown, repeated and missing fields. A node
// that skips a field which it does not know would do something else than the sender asked for.
#pragma once

#include <array>
#include <concepts>
#include <cstring>
#include <optional>
#include <string>
#include <vector>

#include "base/assert.h"
#include "base/bytes.h"
#include "wire/codec.h"
#include "wire/proto_scalar.h"

namespace rift::wire::proto {

class Sizer {
 public:
  std::size_t size() const { return size_; }

  template <class T>
  void scalar(unsigned number, const T& value) {
    if (const auto bits = Scalar<T>::to(value); bits != 0) size_ += tag_size(number) + varint_size(bits);
  }
  template <class T>
  void fixed(unsigned number, const T& value) {
    if (Scalar<T>::to(value) != 0) size_ += tag_size(number) + 8;
  }
  template <class T>
  void enumeration(unsigned number, const T& value) {
    if (value != T{}) size_ += tag_size(number) + varint_size(static_cast<std::uint64_t>(value));
  }
  template <class T>
  void maybe(unsigned number, const std::optional<T>& value) {
    if (value) size_ += tag_size(number) + varint_size(Scalar<T>::to(*value));
  }
  void bytes(unsigned number, ByteView value) {
    if (!value.empty()) size_ += tag_size(number) + varint_size(value.size()) + value.size();
  }
  template <class T>
  void required(unsigned number, const T& value) {
    if constexpr (std::convertible_to<T, ByteView>) {
      bytes(number, value);
    } else {
      scalar(number, value);
    }
  }
  template <class T>
  void packed(unsigned number, const std::vector<T>& values) {
    if (!values.empty()) add_delimited(number, packed_size(values));
  }
  template <class M>
  void message(unsigned number, const M& value) {
    if (const std::size_t size = size_of(value); size != 0) add_delimited(number, size);
  }
  template <class Maybe>
  void maybe_message(unsigned number, const Maybe& value) {
    if (value) add_delimited(number, size_of(*value));
  }
  template <class M>
  void messages(unsigned number, const std::vector<M>& values, std::size_t) {
    for (const M& value : values) add_delimited(number, size_of(value));
  }

  template <class M>
  static std::size_t size_of(const M& value) {
    Sizer sizer;
    fields(sizer, value);
    return sizer.size();
  }
  template <class T>
  static std::size_t packed_size(const std::vector<T>& values) {
    std::size_t size = 0;
    for (const T& value : values) size += varint_size(Scalar<T>::to(value));
    return size;
  }

 private:
  void add_delimited(unsigned number, std::size_t size) { size_ += tag_size(number) + varint_size(size) + size; }
  std::size_t size_ = 0;
};

// Writes into a buffer of the size that Sizer has computed.
class Writer {
 public:
  explicit Writer(char* out) : out_(out) {}
  const char* position() const { return out_; }

  void raw(ByteView value) {
    if (value.empty()) return;
    std::memcpy(out_, value.data(), value.size());
    out_ += value.size();
  }
  void header(unsigned number, std::size_t size) {
    tag(number, WireType::delimited);
    varint(size);
  }

  template <class T>
  void scalar(unsigned number, const T& value) {
    const auto bits = Scalar<T>::to(value);
    if (bits == 0) return;
    tag(number, WireType::varint);
    varint(bits);
  }
  template <class T>
  void fixed(unsigned number, const T& value) {
    const auto bits = Scalar<T>::to(value);
    if (bits == 0) return;
    tag(number, WireType::fixed64);
    for (unsigned shift = 0; shift < 64; shift += 8) *out_++ = static_cast<char>((bits >> shift) & 0xffU);
  }
  template <class T>
  void enumeration(unsigned number, const T& value) {
    scalar(number, static_cast<std::uint64_t>(value));
  }
  template <class T>
  void maybe(unsigned number, const std::optional<T>& value) {
    if (!value) return;
    tag(number, WireType::varint);
    varint(Scalar<T>::to(*value));
  }
  void bytes(unsigned number, ByteView value) {
    if (value.empty()) return;
    header(number, value.size());
    raw(value);
  }
  template <class T>
  void required(unsigned number, const T& value) {
    if constexpr (std::convertible_to<T, ByteView>) {
      bytes(number, value);
    } else {
      scalar(number, value);
    }
  }
  template <class T>
  void packed(unsigned number, const std::vector<T>& values) {
    if (values.empty()) return;
    header(number, Sizer::packed_size(values));
    for (const T& value : values) varint(Scalar<T>::to(value));
  }
  template <class M>
  void message(unsigned number, const M& value) {
    if (const std::size_t size = Sizer::size_of(value); size != 0) nested(number, size, value);
  }
  template <class Maybe>
  void maybe_message(unsigned number, const Maybe& value) {
    if (value) nested(number, Sizer::size_of(*value), *value);
  }
  template <class M>
  void messages(unsigned number, const std::vector<M>& values, std::size_t) {
    for (const M& value : values) nested(number, Sizer::size_of(value), value);
  }

 private:
  template <class M>
  void nested(unsigned number, std::size_t size, const M& value) {
    header(number, size);
    fields(*this, value);
  }
  void tag(unsigned number, WireType type) { varint((number << 3) | static_cast<unsigned>(type)); }
  void varint(std::uint64_t value) {
    char* out = out_;  // unlike the member, this can stay in a register
    for (; value >= 0x80; value >>= 7) *out++ = static_cast<char>((value & 0x7fU) | 0x80U);
    *out = static_cast<char>(value);
    out_ = out + 1;
  }

  char* out_;
};

// Returns `prefix` followed by the encoded message.
template <class M>
std::string serialize(const M& message, ByteView prefix = {}) {
  std::string out(prefix.size() + Sizer::size_of(message), '\0');
  Writer writer(out.data());
  writer.raw(prefix);
  fields(writer, message);
  ASSERT(writer.position() == out.data() + out.size());
  return out;
}

}  // namespace rift::wire::proto
