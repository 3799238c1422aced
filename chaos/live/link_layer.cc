#include "chaos/live/link_layer.h"

#include <fmt/core.h>

namespace rift::chaos::live {

void add_to(LinkCounters& sum, const LinkCounters& more) {
  using C = LinkCounters;
  for (const auto field :
       {&C::open, &C::accepted, &C::bytes_forward, &C::bytes_back, &C::bytes_held, &C::connections_held,
        &C::connections_reset, &C::connections_refused, &C::pieces_slowed, &C::packets_cut, &C::packets_lost})
    sum.*field += more.*field;
}

std::string to_string(LinkId link) {
  const auto name_of = [](NodeId node) { return node == NodeId() ? "c" : to_string(node); };
  return fmt::format("{}>{}", name_of(link.from), name_of(link.to));
}

}  // namespace rift::chaos::live
