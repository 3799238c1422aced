// Scratch: the folder of a throw-away cluster. Its path is short, because the path of the socket in
// it has a length limit. Its user decides whether it stays.
#pragma once

#include <string>

#include "base/result.h"

namespace rift::chaos::runner {

class Scratch {
 public:
  // Makes rift-NAME-XXXXXX in $TMPDIR, or in /tmp if that is not set or too long.
  static Result<Scratch> make(const std::string& name);
  explicit Scratch(std::string path) : path_(std::move(path)) {}  // adopts a folder of make()
  const std::string& path() const { return path_; }
  void remove() const;
  // Deletes the folder if it is empty. Returns whether it still exists.
  bool remains_unless_empty() const;

 private:
  std::string path_;
};

}  // namespace rift::chaos::runner
