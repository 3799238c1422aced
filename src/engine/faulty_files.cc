#include "engine/faulty_files.h"

#include <rocksdb/file_system.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace rift::engine {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

IOStatus no_space() { return IOStatus::NoSpace("No space left on device", "injected fault"); }

// Runs `call`, a sync by RocksDB that returns a status.
template <class F>
IOStatus sync(DiskFaults& faults, const std::string& path, F call) {
  IOStatus status;
  const bool is_synced = faults.sync(path, [&] {
    status = call();
    return status.ok();
  });
  if (is_synced || !status.ok()) return status;
  return IOStatus::IOError("injected fault: cannot sync " + path, std::strerror(EIO));
}

// A file that RocksDB writes. It only ever appends.
class FaultyFile final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  FaultyFile(std::unique_ptr<rocksdb::FSWritableFile> file, std::string path, DiskFaults& faults)
      : FSWritableFileOwnerWrapper(std::move(file)), path_(std::move(path)), faults_(faults) {}

  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options, IODebugContext* context) override {
    return append(data.size(), [&] { return FSWritableFileOwnerWrapper::Append(data, options, context); });
  }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  const rocksdb::DataVerificationInfo& verification, IODebugContext* context) override {
    return append(data.size(),
                  [&] { return FSWritableFileOwnerWrapper::Append(data, options, verification, context); });
  }
  IOStatus Allocate(std::uint64_t offset, std::uint64_t size, const IOOptions& options,
                    IODebugContext* context) override {
    const DiskFaults::Change change(faults_);
    if (faults_.free_bytes() < size) return no_space();
    auto status = FSWritableFileOwnerWrapper::Allocate(offset, size, options, context);
    if (status.ok()) allocated_ = std::max(allocated_, offset + size);
    return status;
  }
  // Only a hint: RocksDB does not learn whether there was space.
  void PrepareWrite(std::size_t offset, std::size_t size, const IOOptions& options, IODebugContext* context) override {
    const DiskFaults::Change change(faults_);
    if (!faults_.is_full()) FSWritableFileOwnerWrapper::PrepareWrite(offset, size, options, context);
  }
  IOStatus Truncate(std::uint64_t size, const IOOptions& options, IODebugContext* context) override {
    const DiskFaults::Change change(faults_);
    return FSWritableFileOwnerWrapper::Truncate(size, options, context);
  }
  // Frees the space behind the end of the file.
  IOStatus Close(const IOOptions& options, IODebugContext* context) override {
    const DiskFaults::Change change(faults_);
    return FSWritableFileOwnerWrapper::Close(options, context);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* context) override {
    return sync(faults_, path_, [&] { return FSWritableFileOwnerWrapper::Sync(options, context); });
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* context) override {
    return sync(faults_, path_, [&] { return FSWritableFileOwnerWrapper::Fsync(options, context); });
  }

 private:
  template <class F>
  IOStatus append(std::uint64_t size, F call) {
    const DiskFaults::Change change(faults_);
    // Space that was allocated before the disk was full remains usable.
    if (written_ + size > allocated_ && faults_.free_bytes() < size) return no_space();
    auto status = call();
    if (status.ok()) written_ += size;
    return status;
  }

  const std::string path_;
  DiskFaults& faults_;
  std::uint64_t written_ = 0;
  std::uint64_t allocated_ = 0;
};

class FaultyDirectory final : public rocksdb::FSDirectoryWrapper {
 public:
  FaultyDirectory(std::unique_ptr<rocksdb::FSDirectory> directory, std::string path, DiskFaults& faults)
      : FSDirectoryWrapper(std::move(directory)), path_(std::move(path)), faults_(faults) {}
  IOStatus Fsync(const IOOptions& options, IODebugContext* context) override {
    return sync(faults_, path_, [&] { return FSDirectoryWrapper::Fsync(options, context); });
  }
  IOStatus FsyncWithDirOptions(const IOOptions& options, IODebugContext* context,
                               const rocksdb::DirFsyncOptions& how) override {
    return sync(faults_, path_, [&] { return FSDirectoryWrapper::FsyncWithDirOptions(options, context, how); });
  }

 private:
  const std::string path_;
  DiskFaults& faults_;
};

// RocksDB's own log file does not pass here. Nobody relies on its content.
class FaultyFiles final : public rocksdb::FileSystemWrapper {
 public:
  FaultyFiles(const std::shared_ptr<rocksdb::FileSystem>& target, DiskFaults& faults)
      : FileSystemWrapper(target), faults_(faults) {}
  const char* Name() const override { return "rift.faulty_files"; }

  IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* file, IODebugContext* context) override {
    const DiskFaults::Change change(faults_);
    auto status = FileSystemWrapper::NewWritableFile(path, options, file, context);
    if (!status.ok()) return status;
    faults_.created(path);
    *file = std::make_unique<FaultyFile>(std::move(*file), path, faults_);
    return status;
  }
  IOStatus NewDirectory(const std::string& path, const IOOptions& options,
                        std::unique_ptr<rocksdb::FSDirectory>* directory, IODebugContext* context) override {
    auto status = FileSystemWrapper::NewDirectory(path, options, directory, context);
    if (status.ok()) *directory = std::make_unique<FaultyDirectory>(std::move(*directory), path, faults_);
    return status;
  }
  IOStatus RenameFile(const std::string& from, const std::string& to, const IOOptions& options,
                      IODebugContext* context) override {
    const DiskFaults::Change change(faults_);
    auto status = FileSystemWrapper::RenameFile(from, to, options, context);
    if (status.ok()) faults_.renamed(from, to);
    return status;
  }
  IOStatus DeleteFile(const std::string& path, const IOOptions& options, IODebugContext* context) override {
    const DiskFaults::Change change(faults_);
    auto status = FileSystemWrapper::DeleteFile(path, options, context);
    if (status.ok()) faults_.deleted(path);
    return status;
  }

 private:
  DiskFaults& faults_;
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> make_faulty_files(const std::shared_ptr<rocksdb::FileSystem>& target,
                                                       DiskFaults& faults) {
  return std::make_shared<FaultyFiles>(target, faults);
}

}  // namespace rift::engine
