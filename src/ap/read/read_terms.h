// What a client's read of one key asks for. The terms are fixed when the read begins.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/boxed.h"
#include "kv/request.h"

namespace rift::ap {

// Names the multi_get to which a read belongs, and the key's position in it.
struct ReadPart {
  std::uint64_t joint = 0;  // 0: a single get
  std::size_t position = 0;
};

struct ReadTerms {
  RequestId request;
  ReadPart part{};
  Bytes key;
  Level asked = Level::one;
  bool write_back = true;  // respond only once as many owners as needed hold the winner
  // The client will name the answer's version later, so that must be on an owner's disk.
  bool mints_token = false;
  Time sought_until{};  // how long to look for Request::seen in silent owners
  // At ONE, a node that is catching up waits until then for owners that may be far away. After
  // that it answers from its own copy.
  Time patient_until{};
  Time deadline{};
  Boxed<Request> write{};  // for Reads::gather()
};

}  // namespace rift::ap
