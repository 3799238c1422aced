// Lets the SDK be built without the package tl-expected: C++23 has the same types.
#pragma once

#include <expected>

namespace tl {
using std::bad_expected_access;
using std::expected;
using std::in_place_t;
using std::unexpect_t;
using std::unexpected;
}  // namespace tl
