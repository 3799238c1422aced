#include "env/fault_board.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <cstring>

namespace rift::env {
namespace {

constexpr std::uint64_t board_magic = 0x6472616f62746672;  // "rftboard"
constexpr std::uint32_t board_version = 1;

Error io_error(const std::string& what, const std::string& path) {
  return Error{Code::io, "cannot " + what + " the fault injection file " + path + ": " + std::strerror(errno)};
}

// Closes the file at the end of a scope. A mapping stays valid without it.
struct File {
  explicit File(int opened) : descriptor(opened) {}
  ~File() {
    if (descriptor >= 0) ::close(descriptor);
  }
  File(const File&) = delete;
  File& operator=(const File&) = delete;
  const int descriptor;
};

}  // namespace

// The content of the file. Each process reads it through its own mapping, so all fields must be
// free of locks.
struct FaultBoard::Fields {
  std::uint64_t magic = board_magic;
  std::uint32_t version = board_version;
  std::atomic<std::uint32_t> is_power_lost{0};
  std::atomic<std::int64_t> clock_offset_ms{0};
  std::atomic<std::int64_t> sync_delay_ns{0};
  std::atomic<std::uint32_t> is_disk_full{0};
  std::atomic<std::uint32_t> do_syncs_fail{0};
};

Result<FaultBoard::Fields*> FaultBoard::map(int file, int protection, const std::string& path) {
  static_assert(std::atomic<std::int64_t>::is_always_lock_free && std::atomic<std::uint32_t>::is_always_lock_free);
  static_assert(sizeof(Fields) == 40);
  void* const mapped = ::mmap(nullptr, sizeof(Fields), protection, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) return Failed(io_error("map", path));
  return static_cast<Fields*>(mapped);
}

Result<std::unique_ptr<FaultBoard>> FaultBoard::create(const std::string& path) {
  const File file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0666));
  if (file.descriptor < 0) return Failed(io_error("create", path));
  std::uint64_t magic = 0;
  const ssize_t found = ::pread(file.descriptor, &magic, sizeof magic, 0);
  if (found < 0) return Failed(io_error("read", path));
  if (found != 0 && magic != board_magic)
    return fail(Code::invalid, path + " exists and is not a fault injection file");
  // Written, not mapped: on a full disk, the first access to a page without a block is a SIGBUS.
  const Fields fresh;
  if (::pwrite(file.descriptor, &fresh, sizeof fresh, 0) != static_cast<ssize_t>(sizeof fresh))
    return Failed(io_error("write", path));
  return std::unique_ptr<FaultBoard>(new FaultBoard(*TRY(map(file.descriptor, PROT_READ | PROT_WRITE, path))));
}

Result<std::unique_ptr<const FaultBoard>> FaultBoard::open(const std::string& path) {
  const File file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.descriptor < 0) return Failed(io_error("open", path));
  struct stat info {};
  if (::fstat(file.descriptor, &info) != 0) return Failed(io_error("read", path));
  if (info.st_size < static_cast<off_t>(sizeof(Fields)))
    return fail(Code::invalid, path + " is not a fault injection file");
  std::unique_ptr<const FaultBoard> board(new FaultBoard(*TRY(map(file.descriptor, PROT_READ, path))));
  if (board->fields_.magic != board_magic) return fail(Code::invalid, path + " is not a fault injection file");
  if (board->fields_.version != board_version)
    return fail(Code::invalid, path + " is a fault injection file from another version of RiftKV");
  return board;
}

FaultBoard::~FaultBoard() { ::munmap(&fields_, sizeof(Fields)); }

std::chrono::milliseconds FaultBoard::clock_offset() const {
  return std::chrono::milliseconds(fields_.clock_offset_ms.load());
}

DiskFault FaultBoard::disk() const {
  return DiskFault{.is_full = fields_.is_disk_full.load() != 0,
                   .do_syncs_fail = fields_.do_syncs_fail.load() != 0,
                   .sync_delay = Duration(fields_.sync_delay_ns.load())};
}

bool FaultBoard::is_power_lost() const { return fields_.is_power_lost.load() != 0; }

void FaultBoard::set_clock_offset(std::chrono::milliseconds offset) { fields_.clock_offset_ms = offset.count(); }

void FaultBoard::set_disk(const DiskFault& fault) {
  fields_.is_disk_full = fault.is_full ? 1 : 0;
  fields_.do_syncs_fail = fault.do_syncs_fail ? 1 : 0;
  fields_.sync_delay_ns = fault.sync_delay.count();
}

void FaultBoard::set_power_lost(bool is_lost) { fields_.is_power_lost = is_lost ? 1 : 0; }

}  // namespace rift::env
