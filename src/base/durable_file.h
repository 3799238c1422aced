// Writes files that are whole or absent after a crash: certificates, settings, backups. A file
// gets its name only when its content is on disk. Blocks.
#pragma once

#include <cstdio>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace rift {

enum class Readers : std::uint8_t { owner, everybody };

class DurableFile {
 public:
  static Result<DurableFile> create(const std::string& path, Readers readers);
  DurableFile(DurableFile&&) = default;
  ~DurableFile();  // without commit(), removes what was written

  Result<void> append(ByteView bytes);
  // Replaces any file of this name. The new one gets its owner from the folder, so that a service
  // can read what root has renewed for it.
  Result<void> commit();

 private:
  struct Close {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };
  DurableFile() = default;

  std::string path_;
  std::string draft_;
  std::unique_ptr<std::FILE, Close> file_;
};

Result<void> write_durably(const std::string& path, ByteView content, Readers readers);
Result<void> sync_folder(const std::string& path);

}  // namespace rift
