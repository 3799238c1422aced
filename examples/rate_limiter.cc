// A rate limiter (ap). Each gateway counts in a key that only it writes, and adds all counts up.
// During a network partition, each side allows the whole limit. That is better than a cp keyspace,
// whose minority side would turn everybody away. After the network heals, the sum is right again.
#include "lab.h"

constexpr std::int64_t limit = 5;

// `window` names the user and the minute. Its keys expire automatically.
bool allow(const riftkv::Keyspace& counts, const std::string& window, std::size_t gateway) {
  const std::vector<riftkv::Item> both =
      *counts.multi_get({window + ":0", window + ":1"}, {.level = riftkv::Level::one});
  if (both[0].number() + both[1].number() >= limit) return false;
  const riftkv::Item& own = both[gateway];
  counts.put(own.key(), std::to_string(own.number() + 1), {.level = riftkv::Level::one, .ttl = std::chrono::minutes(2)})
      .or_throw();
  return true;
}

int allowed(const riftkv::Keyspace& counts, std::size_t gateway, int requests) {
  int passed = 0;
  for (int i = 0; i < requests; ++i) passed += allow(counts, "ann:12:00", gateway) ? 1 : 0;
  return passed;
}

int main() {
  const lab::Keyspace counts("limits", "ap");
  const auto small = counts.small_side();
  const auto large = counts.large_side();
  std::cout << "the limit is " << limit << "; allowed of 2: " << allowed(large, 1, 2) << '\n';
  counts.converge();

  lab::split();
  std::cout << "minority side, allowed of 10: " << allowed(small, 0, 10) << '\n';
  std::cout << "majority side, allowed of 10: " << allowed(large, 1, 10) << '\n';

  lab::heal();
  counts.converge();
  std::cout << "allowed of 10: " << allowed(small, 0, 10) << '\n';
}
