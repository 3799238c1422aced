#include "transport/codec.h"

#include <grpcpp/support/byte_buffer.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <memory>
#include <optional>
#include <utility>

#include "base/limits.h"

namespace rift::transport {
namespace {

constexpr char frame_tag = 0x0a;                // field 1, length-delimited
constexpr char part_tag = 0x12;                 // field 2
constexpr std::size_t shared_bytes_min = 4096;  // smaller frames are cheaper to copy than to share

void put_varint(std::string& out, std::size_t value) {
  while (value >= 0x80) {
    out.push_back(static_cast<char>((value & 0x7f) | 0x80));
    value >>= 7;
  }
  out.push_back(static_cast<char>(value));
}

// A frame that gRPC borrows and releases on a thread of its own. The flag orders the two threads
// for TSan too, which does not see into gRPC.
struct Lent {
  explicit Lent(const Bytes& frame) : bytes(frame) { ready.store(true, std::memory_order_release); }
  Bytes bytes;
  std::atomic<bool> ready{false};
};

// Returns a slice that keeps the frame's bytes alive until gRPC has sent them.
grpc::Slice share(const Bytes& frame) {
  Lent* lent = std::make_unique<Lent>(frame).release();
  const auto give_back = [](void* held) {
    const std::unique_ptr<Lent> taken(static_cast<Lent*>(held));
    ASSERT(taken->ready.load(std::memory_order_acquire));
  };
  return grpc::Slice(const_cast<char*>(frame.data()), frame.size(), give_back, lent);
}

// Reads a message across its slices.
class Cursor {
 public:
  explicit Cursor(const std::vector<grpc::Slice>& slices) : slices_(slices) { skip_empty(); }

  bool at_end() const { return slice_ == slices_.size(); }

  // Appends `size` bytes to `out`. Returns false if the message ends before.
  bool read(std::size_t size, std::string& out) {
    const std::size_t end = out.size() + size;
    out.reserve(end);  // the caller bounds `size`
    while (out.size() < end && !at_end()) {
      const grpc::Slice& slice = slices_[slice_];
      const std::size_t take = std::min(end - out.size(), slice.size() - offset_);
      out.append(reinterpret_cast<const char*>(slice.begin()) + offset_, take);
      offset_ += take;
      skip_empty();
    }
    return out.size() == end;
  }

  std::optional<std::uint64_t> varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 35 && !at_end(); shift += 7) {
      const auto byte = static_cast<std::uint64_t>(slices_[slice_].begin()[offset_++]);
      skip_empty();
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    return std::nullopt;
  }

 private:
  void skip_empty() {
    while (slice_ < slices_.size() && offset_ == slices_[slice_].size()) {
      ++slice_;
      offset_ = 0;
    }
  }
  const std::vector<grpc::Slice>& slices_;
  std::size_t slice_ = 0;
  std::size_t offset_ = 0;
};

}  // namespace

grpc::ByteBuffer encode_frames(std::span<const Bytes> frames) {
  std::vector<grpc::Slice> slices;
  std::string copied;
  for (const Bytes& frame : frames) {
    copied.push_back(frame_tag);
    put_varint(copied, frame.size());
    if (frame.size() < shared_bytes_min) {
      copied.append(frame.view());
      continue;
    }
    slices.emplace_back(copied);
    copied.clear();
    slices.push_back(share(frame));
  }
  if (!copied.empty() || slices.empty()) slices.emplace_back(copied);
  return grpc::ByteBuffer(slices.data(), slices.size());
}

grpc::ByteBuffer encode_part(const Bytes& part) {
  std::string header(1, part_tag);
  put_varint(header, part.size());
  const std::array<grpc::Slice, 2> slices{grpc::Slice(header), share(part)};
  return grpc::ByteBuffer(slices.data(), slices.size());
}

Result<std::vector<Bytes>> FrameReader::read(const grpc::ByteBuffer& message) {
  std::vector<grpc::Slice> slices;
  if (!message.Dump(&slices).ok()) return fail(Code::invalid, "cannot read the peer message");
  std::vector<Bytes> frames;
  Cursor cursor(slices);
  while (!cursor.at_end()) {
    const auto tag = cursor.varint();
    if (tag != std::uint64_t{frame_tag} && tag != std::uint64_t{part_tag})
      return fail(Code::invalid, "the peer message has a field that is not a frame");
    const auto size = cursor.varint();
    if (!size) return fail(Code::invalid, "a frame in the peer message has no length");
    if (*size == 0) return fail(Code::invalid, "a frame in the peer message is empty");
    if (begun_.size() + *size > limits::frame_bytes_max)
      return fail(Code::invalid, "a frame is too large: " + std::to_string(begun_.size() + *size) + " bytes");
    if (!cursor.read(*size, begun_)) return fail(Code::invalid, "a frame in the peer message is truncated");
    if (tag == std::uint64_t{frame_tag}) frames.emplace_back(std::exchange(begun_, {}));
  }
  return frames;
}

}  // namespace rift::transport
