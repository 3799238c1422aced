// Login sessions with a TTL (ap). A network partition must not lock people out, so both sides stay
// available. The price: a logout on one side reaches the other only after the network heals. The
// TTL bounds how long a session can be wrong, because every node expires it independently.
#include <thread>

#include "lab.h"

using namespace std::chrono_literals;

void log_in(const riftkv::Keyspace& sessions, const std::string& token, riftkv::Duration valid_for) {
  sessions.put(token, "signed in", {.level = riftkv::Level::one, .ttl = valid_for}).or_throw();
}

std::string state(const riftkv::Keyspace& sessions, const std::string& token) {
  return sessions.get(token, {.level = riftkv::Level::one})->value_or("signed out");
}

int main() {
  const lab::Keyspace sessions("sessions", "ap");
  const auto small = sessions.small_side();
  const auto large = sessions.large_side();
  log_in(large, "ann", 30min);
  sessions.converge();

  lab::split();
  log_in(small, "bob", 30min);
  std::cout << "minority side, Bob logs in: " << state(small, "bob") << '\n';
  large.del("ann", {.level = riftkv::Level::one}).or_throw();
  std::cout << "majority side, Ann logs out: " << state(large, "ann") << '\n';
  std::cout << "minority side, Ann is still " << state(small, "ann") << '\n';
  log_in(small, "guest", 1s);
  while (state(small, "guest") == "signed in") std::this_thread::sleep_for(100ms);
  std::cout << "minority side, a session of one second has expired\n";

  lab::heal();
  sessions.converge();
  std::cout << "Ann is " << state(small, "ann") << ", Bob is " << state(large, "bob") << '\n';
}
