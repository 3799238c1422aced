// Writes files that are whole or absent after a crash: certificates, settings, backups. A file
// gets its name only when its content is on disk. Blocks.
#pragma once

#include <cstdio>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace rift {

// If root writes the file, it goes to the owner of its folder, except with `writer`. So a service
// can read what root has renewed for it.
enum class Readers : std::uint8_t { writer, owner, everybody };

class DurableFile {
 public:
  static Result<DurableFile> create(const std::string& path, Readers readers);
  DurableFile(DurableFile&&) = default;
  ~DurableFile();  // without commit(), removes what was written

  Result<void> append(ByteView bytes);
  // Replaces any file of this name.
  Result<void> commit();

 private:
  struct Close {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };
  DurableFile() = default;
  Result<void> name_draft();

  std::string path_;
  std::string draft_;  // empty while the file has no name
  std::unique_ptr<std::FILE, Close> file_;
};

Result<void> write_durably(const std::string& path, ByteView content, Readers readers);
Result<void> sync_folder(const std::string& path);

}  // namespace rift
