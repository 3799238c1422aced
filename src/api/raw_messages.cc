#include "api/raw_messages.h"

#define ZLIB_CONST
#include <zlib.h>

#include <array>
#include <optional>
#include <string>

#include <fmt/format.h>
#include <google/protobuf/message_lite.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/proto_buffer_reader.h>

#include "base/limits.h"

namespace rift::api {
namespace {

// gRPC does not tell whether a message is compressed. As a protobuf tag, the first byte of gzip is
// invalid, and that of deflate is field 15.
bool may_be_compressed(grpc::ByteBuffer& bytes) {
  grpc::ProtoBufferReader reader(&bytes);
  const void* piece = nullptr;
  for (int size = 0; reader.Next(&piece, &size);) {
    if (size == 0) continue;
    const Bytef first = *static_cast<const Bytef*>(piece);
    return first == 0x1F || first == 0x78;
  }
  return false;
}

// Stops as soon as the result exceeds the limit. Returns nothing if the bytes are not compressed.
std::optional<std::string> inflate_to_limit(const grpc::ByteBuffer& bytes) {
  constexpr int gzip_or_deflate = MAX_WBITS + 32;
  grpc::Slice input;
  z_stream stream{};
  if (!bytes.DumpToSingleSlice(&input).ok() || inflateInit2(&stream, gzip_or_deflate) != Z_OK) return std::nullopt;
  stream.next_in = input.begin();
  stream.avail_in = static_cast<uInt>(input.size());
  std::string plain;
  std::array<char, 16 * limits::kibi> piece{};
  int state = Z_OK;
  while (state == Z_OK && plain.size() <= limits::grpc_message_bytes_max) {
    stream.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream.avail_out = piece.size();
    state = inflate(&stream, Z_NO_FLUSH);
    plain.append(piece.data(), piece.size() - stream.avail_out);
  }
  inflateEnd(&stream);
  const bool is_sound = state == Z_OK || (state == Z_STREAM_END && stream.avail_in == 0);
  return is_sound ? std::optional(std::move(plain)) : std::nullopt;
}

}  // namespace

grpc::Status decode_request(grpc::ByteBuffer& bytes, google::protobuf::MessageLite& message) {
  grpc::ByteBuffer taken;
  taken.Swap(&bytes);
  const auto plain = may_be_compressed(taken) ? inflate_to_limit(taken) : std::nullopt;
  if (plain && plain->size() > limits::grpc_message_bytes_max) {
    return {grpc::StatusCode::RESOURCE_EXHAUSTED,
            fmt::format("too_large: the request has more than {} bytes after decompression",
                        limits::grpc_message_bytes_max)};
  }
  grpc::ProtoBufferReader reader(&taken);
  if (plain ? message.ParseFromString(*plain) : message.ParseFromZeroCopyStream(&reader)) return grpc::Status::OK;
  return {grpc::StatusCode::INTERNAL, "invalid: the request is not a valid protobuf message"};
}

grpc::ByteBuffer encode_response(const google::protobuf::MessageLite& message) {
  grpc_slice raw = grpc_slice_malloc(message.ByteSizeLong());
  (void)message.SerializeWithCachedSizesToArray(GRPC_SLICE_START_PTR(raw));  // an end pointer
  const grpc::Slice slice(raw, grpc::Slice::STEAL_REF);
  return {&slice, 1};
}

}  // namespace rift::api
