// The memory that requests and answers take, beside footprint(Request). api and client use it to
// bound what is in flight on a connection, cp and node to bound what a round answers. Callable
// from any thread.
#pragma once

#include "kv/request.h"

namespace rift {

std::size_t weight(const Response& response);
std::size_t weight(const Boxed<Collection>& collection);
// The bytes that this request takes on a connection while it is open: its own, and a full page if
// several values may answer it. The single value of a get or cas is not counted. A watch weighs
// nothing, because it stays open for as long as its client likes: watches are limited by number.
std::size_t weight_in_flight(const Request& request);

}  // namespace rift
