#include "backup/layer_file.h"

#include <cerrno>
#include <cstring>
#include <fstream>

#include <fmt/core.h>

#include "base/coding.h"
#include "base/durable_file.h"
#include "base/hash.h"
#include "base/limits.h"

namespace rift::backup {
namespace {

constexpr std::size_t record_bytes_max = 4 * limits::value_bytes_max;
constexpr std::uint64_t expiry_ms_max = std::uint64_t{1} << 43;  // in the year 2248
// Set in the expiry, so that earlier releases refuse the record.
constexpr std::uint64_t has_rows_bit = std::uint64_t{1} << 63;

void put_sized(std::string& out, ByteView bytes) {
  put_u32(out, static_cast<std::uint32_t>(bytes.size()));
  out += bytes;
}

Result<Bytes> take_sized(KeyReader& reader) {
  const std::uint32_t size = TRY(reader.u32());
  const ByteView rest = reader.rest();
  if (size > rest.size()) return fail(Code::corruption, "a field extends past the end of its record");
  reader = KeyReader(rest.substr(size));
  return Bytes(rest.substr(0, size));
}

class LayerReader {
 public:
  LayerReader(std::string path, Layer expected) : path_(std::move(path)), expected_(std::move(expected)) {}

  Result<std::optional<Record>> next() {
    if (!file_.is_open()) file_.open(path_, std::ios::binary);
    if (!file_.is_open()) return fail(Code::corruption, fmt::format("cannot read {}: {}", path_, std::strerror(errno)));
    auto record = read();
    if (!record) return fail(Code::corruption, fmt::format("{} is corrupt: {}", path_, record.error().detail));
    return record;
  }

 private:
  Result<std::optional<Record>> read() {
    if (file_.peek() == std::ifstream::traits_type::eof()) {
      if (bytes_ != expected_.bytes)
        return fail(Code::corruption, fmt::format("it has {} bytes, expected {}", bytes_, expected_.bytes));
      if (crc_ != expected_.crc) return fail(Code::corruption, "checksum mismatch");
      return std::nullopt;
    }
    const Bytes length = TRY(take(sizeof(std::uint32_t)));
    const std::uint32_t size = TRY(KeyReader(length).u32());
    if (size > record_bytes_max) return fail(Code::corruption, "a record is too large");
    const Bytes body = TRY(take(size));
    return TRY(decode_record(body));
  }

  Result<Bytes> take(std::size_t size) {
    std::string bytes(size, '\0');
    if (!file_.read(bytes.data(), std::ssize(bytes))) return fail(Code::corruption, "the last record is truncated");
    bytes_ += size;
    crc_ = crc32c(bytes, crc_);
    return Bytes(std::move(bytes));
  }

  const std::string path_;
  const Layer expected_;
  std::ifstream file_;
  std::uint64_t bytes_ = 0;
  std::uint32_t crc_ = 0;
};

}  // namespace

std::string encode(const Record& record) {
  std::string body;
  const bool has_rows = !record.item.rows.empty();
  put_u64(body, static_cast<std::uint64_t>(record.expiry.time_since_epoch().count()) | (has_rows ? has_rows_bit : 0));
  put_sized(body, record.item.key);
  if (has_rows) put_sized(body, record.item.rows);
  for (const Bytes& value : values_of(record)) put_sized(body, value);
  std::string out;
  put_sized(out, body);
  return out;
}

Result<Record> decode_record(const Bytes& body) {
  KeyReader reader(body);
  const std::uint64_t first = TRY(reader.u64());
  const std::uint64_t expiry_ms = first & ~has_rows_bit;
  if (expiry_ms > expiry_ms_max) return fail(Code::corruption, "a key's expiry time is out of range");
  Record record{.expiry = WallTime(std::chrono::milliseconds(expiry_ms))};
  record.item.key = TRY(take_sized(reader));
  if (first != expiry_ms) record.item.rows = TRY(take_sized(reader));
  std::vector<Bytes> values;
  while (!reader.rest().empty()) values.push_back(TRY(take_sized(reader)));
  record.item.found = !values.empty();
  if (values.size() == 1) record.item.value = values.front();
  if (values.size() > 1) record.item.collection = Collection{.values = std::move(values)};
  return record;
}

Result<Layer> write_layer(const std::string& file, Layer layer, const Records& records) {
  DurableFile out = TRY(DurableFile::create(file, Readers::owner));
  const auto append = [&](const Record& record) {
    const std::string bytes = encode(record);
    layer.bytes += bytes.size();
    layer.crc = crc32c(bytes, layer.crc);
    return out.append(bytes);
  };
  TRY(for_each(records, append));
  TRY(out.commit());
  return layer;
}

Records read_layer(const std::string& folder, const Layer& layer) {
  return [reader = std::make_shared<LayerReader>(folder + "/" + layer.path, layer)] { return reader->next(); };
}

}  // namespace rift::backup
