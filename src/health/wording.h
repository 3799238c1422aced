// Times, sizes and lists in the messages about a cluster's health.
#pragma once

#include <string>
#include <vector>

#include "base/time.h"

namespace rift::health {

std::string short_time(Duration time);        // "0.25 ms", "1.5 s", "12 min"
std::string short_size(std::uint64_t bytes);  // "12 kB", "4.2 MB"
// "bank/0, bank/1, bank/2 and 5 more"
std::string short_list(const std::vector<std::string>& items, std::size_t shown_max = 3);

}  // namespace rift::health
