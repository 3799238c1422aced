// The optional first line of a script, such as `#!lua flags=no-writes`.
#pragma once

#include "base/bytes.h"
#include "base/result.h"

namespace rift::redis {

struct Shebang {
  std::size_t bytes = 0;  // without the line end, so that line numbers stay right; 0: there is none
  bool forbids_writes = false;
};

Result<Shebang> shebang_of(ByteView source);

}  // namespace rift::redis
