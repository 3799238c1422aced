#include "base/durable_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <random>

#include <fmt/core.h>

namespace rift {
namespace {

Failed cannot_write(const std::string& path) {
  return fail(Code::io, fmt::format("cannot write {}: {}", path, std::strerror(errno)));
}

std::string folder_of(const std::string& path) {
  const std::string parent = std::filesystem::path(path).parent_path();
  return parent.empty() ? "." : parent;
}

}  // namespace

Result<DurableFile> DurableFile::create(const std::string& path, Readers readers) {
  std::error_code absent;
  const auto present = std::filesystem::status(path, absent);
  if (!absent && !std::filesystem::is_regular_file(present))
    return fail(Code::invalid, path + " is not a regular file; refusing to replace it");
  DurableFile made;
  const std::string behind_links = std::filesystem::canonical(path, absent);
  made.path_ = absent ? path : behind_links;
  // A file without a name vanishes with the process. Some file systems lack such files.
  const bool has_proc = ::access("/proc/self/fd", X_OK) == 0;
  int descriptor = has_proc ? ::open(folder_of(made.path_).c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600) : -1;
  if (descriptor < 0) {
    made.draft_ = made.path_ + ".XXXXXX";
    descriptor = ::mkostemp(made.draft_.data(), O_CLOEXEC);  // for the owner alone
  }
  if (descriptor < 0) return cannot_write(path);
  made.file_.reset(::fdopen(descriptor, "w"));
  if (!made.file_ || (readers == Readers::everybody && ::fchmod(descriptor, 0644) != 0)) return cannot_write(path);
  struct stat folder {};
  const bool is_for_another = readers != Readers::writer && ::geteuid() == 0 &&
                              ::stat(folder_of(made.path_).c_str(), &folder) == 0 && folder.st_uid != 0;
  if (is_for_another && ::fchown(descriptor, folder.st_uid, folder.st_gid) != 0) return cannot_write(path);
  return made;
}

DurableFile::~DurableFile() {
  if (file_ && !draft_.empty()) ::unlink(draft_.c_str());
}

Result<void> DurableFile::append(ByteView bytes) {
  if (!bytes.empty() && std::fwrite(bytes.data(), bytes.size(), 1, file_.get()) != 1) return cannot_write(path_);
  return {};
}

// linkat() cannot replace a file, so the draft needs a name for rename().
Result<void> DurableFile::name_draft() {
  const std::string name = fmt::format("{}.{:08x}", path_, std::random_device()());
  const std::string open_file = fmt::format("/proc/self/fd/{}", ::fileno(file_.get()));
  if (::linkat(AT_FDCWD, open_file.c_str(), AT_FDCWD, name.c_str(), AT_SYMLINK_FOLLOW) != 0) return cannot_write(path_);
  draft_ = name;
  return {};
}

Result<void> DurableFile::commit() {
  if (std::fflush(file_.get()) != 0) return cannot_write(path_);
  if (draft_.empty()) TRY(name_draft());
  if (::fsync(::fileno(file_.get())) != 0 || ::rename(draft_.c_str(), path_.c_str()) != 0) return cannot_write(path_);
  file_.reset();
  return sync_folder(folder_of(path_));
}

Result<void> write_durably(const std::string& path, ByteView content, Readers readers) {
  DurableFile file = TRY(DurableFile::create(path, readers));
  TRY(file.append(content));
  return file.commit();
}

Result<void> sync_folder(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return cannot_write(path);
  Result<void> synced = ::fsync(descriptor) == 0 ? Result<void>() : cannot_write(path);
  ::close(descriptor);
  return synced;
}

}  // namespace rift
