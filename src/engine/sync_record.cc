#include "engine/sync_record.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "base/coding.h"
#include "base/hash.h"
#include "engine/directory.h"

namespace rift::engine {
namespace {

constexpr std::size_t slot_bytes = 48;
// Sectors have up to 4 KiB. Each slot has a sector of its own, so a torn write damages only one.
constexpr std::array<off_t, 2> slots = {4096, 8192};
constexpr off_t file_bytes = 12288;
// Earlier versions kept both slots in one sector. Nothing writes there any more. They are read
// until both new slots have been written.
constexpr std::array<off_t, 2> earlier_slots = {0, 512};
constexpr std::uint32_t slot_format = 0x52570001;

struct Slot {
  std::uint64_t sequence = 0;  // the slot with the higher number is the newer one
  DurableMark mark;
};

std::string encode(const Slot& slot) {
  std::string out;
  put_u32(out, slot_format);
  put_u64(out, slot.sequence);
  put_u64(out, slot.mark.batch);
  put_u64(out, slot.mark.manifest.number);
  put_u64(out, slot.mark.manifest.bytes);
  put_u64(out, slot.mark.manifest.hash);
  put_u32(out, crc32c(out));
  return out;
}

std::optional<Slot> decode(ByteView bytes) {
  constexpr std::size_t covered = 44;
  if (bytes.size() < covered + 4) return std::nullopt;
  KeyReader reader(bytes);
  const auto format = reader.u32();
  const auto sequence = reader.u64();
  const auto batch = reader.u64();
  const auto number = reader.u64();
  const auto size = reader.u64();
  const auto hash = reader.u64();
  const auto crc = reader.u32();
  if (!format || *format != slot_format || !crc || *crc != crc32c(bytes.substr(0, covered))) return std::nullopt;
  return Slot{
      .sequence = *sequence,
      .mark = DurableMark{.batch = *batch, .manifest = ManifestMark{.number = *number, .bytes = *size, .hash = *hash}}};
}

Error io_error(const std::string& what, const std::string& path) {
  return Error{Code::io, "cannot " + what + " " + path + ": " + std::strerror(errno)};
}

// Returns nothing if the disk cannot read the sector, and zeros if the slot was never written.
std::optional<std::string> read_slot(int file, off_t offset) {
  std::string bytes(slot_bytes, '\0');
  if (::pread(file, bytes.data(), bytes.size(), offset) < 0) return std::nullopt;
  return bytes;
}

Result<Slot> newest(int file, const std::string& path) {
  std::optional<Slot> best;
  const auto consider = [&](const std::optional<std::string>& bytes) {
    const auto slot = bytes ? decode(*bytes) : std::nullopt;
    if (slot && (!best || slot->sequence > best->sequence)) best = slot;
  };
  bool is_any_blank = false;
  for (const off_t offset : slots) {
    const auto bytes = read_slot(file, offset);
    is_any_blank = is_any_blank || bytes == std::string(slot_bytes, '\0');
    consider(bytes);
  }
  for (const off_t offset : earlier_slots) {
    if (is_any_blank) consider(read_slot(file, offset));
  }
  if (best) return *best;
  return fail(Code::corruption,
              path +
                  " is corrupt, so the node cannot check for lost writes; restore the directory from a backup, or "
                  "start the node with an empty one and rebuild it with `rift members replace`");
}

}  // namespace

Result<std::optional<DurableMark>> SyncRecord::read(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0 && errno == ENOENT) return std::optional<DurableMark>();
  if (file < 0) return Failed(io_error("open", path));
  const auto slot = newest(file, path);
  ::close(file);
  if (!slot) return Failed(slot.error());
  return std::optional<DurableMark>(slot->mark);
}

Result<std::unique_ptr<SyncRecord>> SyncRecord::open(const std::string& path, DiskFaults* faults) {
  const bool fresh = ::access(path.c_str(), F_OK) != 0;
  if (fresh) {
    // Write a complete file under another name first, so that a crash cannot leave an empty
    // record.
    const std::string draft = path + ".new";
    const int file = ::open(draft.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (file < 0) return Failed(io_error("create", draft));
    const std::string bytes = encode(Slot{});
    const bool written = ::pwrite(file, bytes.data(), bytes.size(), slots[0]) == static_cast<ssize_t>(bytes.size()) &&
                         ::ftruncate(file, file_bytes) == 0 && ::fsync(file) == 0;
    ::close(file);
    if (!written || ::rename(draft.c_str(), path.c_str()) != 0) return Failed(io_error("write", draft));
    TRY(sync_directory(path.substr(0, path.rfind('/'))));
  }
  const int file = ::open(path.c_str(), O_RDWR | O_CLOEXEC);
  if (file < 0) return Failed(io_error("open", path));
  // Allocate both slots at once: on a full disk, a slot without a block could not be written. If
  // this fails, write() will report it.
  (void)::posix_fallocate(file, 0, file_bytes);
  auto record = std::unique_ptr<SyncRecord>(new SyncRecord(file, path, faults));
  const Slot last = TRY(newest(file, path));
  record->sequence_ = last.sequence;
  // An earlier process may have ended, or failed, before the newest slot was on disk. Then only the
  // page cache holds it, and the next write() would overwrite the only slot that the disk has.
  TRY(record->write_slot(last.mark));
  return record;
}

SyncRecord::~SyncRecord() { ::close(file_); }

Result<void> SyncRecord::write(const DurableMark& mark) {
  ++sequence_;
  return write_slot(mark);
}

Result<void> SyncRecord::write_slot(const DurableMark& mark) {
  const std::string bytes = encode(Slot{.sequence = sequence_, .mark = mark});
  if (::pwrite(file_, bytes.data(), bytes.size(), slots[sequence_ % 2]) != static_cast<ssize_t>(bytes.size())) {
    return Failed(io_error("write", path_));
  }
  if (!sync_data(file_, path_, faults_)) return Failed(io_error("sync", path_));
  return {};
}

}  // namespace rift::engine
