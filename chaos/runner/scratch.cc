#include "chaos/runner/scratch.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>

namespace rift::chaos::runner {

Result<Scratch> Scratch::make(const std::string& name) {
  constexpr std::size_t parent_bytes_max = 64;
  const char* wanted = std::getenv("TMPDIR");
  const bool fits = wanted != nullptr && *wanted == '/' && std::string_view(wanted).size() <= parent_bytes_max;
  const std::filesystem::path parent = fits ? wanted : "/tmp";
  std::string path = parent / ("rift-" + name + "-XXXXXX");
  if (::mkdtemp(path.data()) == nullptr) return rift::fail(Code::io, "cannot create a directory in " + parent.string());
  return Scratch(path);
}

void Scratch::remove() const {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

bool Scratch::remains_unless_empty() const {
  std::error_code ignored;
  return ::rmdir(path_.c_str()) != 0 && std::filesystem::exists(path_, ignored);
}

}  // namespace rift::chaos::runner
