// Ride hailing, with both modes. Positions are ap: a stale one is better than none, and the next
// report replaces it. Assignments are cp: a car must never get two riders. During a network
// partition, cars on both sides report, and only the majority side hands out rides.
#include "lab.h"

constexpr riftkv::Level one = riftkv::Level::one;

// Returns the nearest car. Positions are kilometres along one road.
std::string nearest(const riftkv::Keyspace& positions, std::int64_t rider_at) {
  std::optional<riftkv::Item> best;
  for (const riftkv::Item& car : positions.scan("")) {
    if (!best || std::abs(car.number() - rider_at) < std::abs(best->number() - rider_at)) best = car;
  }
  return best.value().key();
}

std::string assign(const riftkv::Keyspace& rides, const std::string& car, const std::string& rider) {
  auto taken = rides.put_if_absent(car, rider);
  if (taken.is_unknown()) taken = taken.resolve();
  if (taken.is_done()) return car + " comes";
  if (taken.code() == riftkv::Code::condition_failed)
    return car + " is taken by " + taken.error().current.at(0).value();
  return car + " is nearest, but cannot be confirmed";
}

int main() {
  const lab::Keyspace positions("positions", "ap");
  const lab::Keyspace rides("rides", "cp");
  const auto small = positions.small_side();
  const auto large = positions.large_side();
  large.put_all({{"car 1", "10"}, {"car 2", "50"}}, {.level = one}).or_throw();
  positions.converge();

  lab::split();
  small.put("car 1", "12", {.level = one}).or_throw();
  large.put("car 2", "48", {.level = one}).or_throw();
  std::cout << "both sides accepted a position update\n";
  std::cout << "majority side, Ann: " << assign(rides.large_side(), nearest(large, 11), "Ann") << '\n';
  std::cout << "minority side, Bob: " << assign(rides.small_side(), nearest(small, 13), "Bob") << '\n';

  lab::heal();
  positions.converge();
  std::cout << "Bob: " << assign(rides.large_side(), nearest(large, 13), "Bob") << '\n';
  std::cout << "car 1 is at " << large.get("car 1", {.level = one})->number() << '\n';
}
