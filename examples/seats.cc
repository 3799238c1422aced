// Seat booking (cp). A party gets all its seats or none, and no seat is sold twice. During a
// network partition, the minority side cannot book: it cannot know what the other side has sold.
#include "lab.h"

riftkv::Answer<riftkv::Committed> book(const riftkv::Keyspace& hall, const std::string& party,
                                       const std::vector<std::string>& seats) {
  riftkv::Txn txn = hall.txn();
  for (const std::string& seat : seats) txn.if_absent(seat).put(seat, party);
  // The id makes a second click on the button harmless: it gets the first response.
  return txn.commit({.request_id = "order of " + party});
}

void tell(const std::string& party, const riftkv::Answer<riftkv::Committed>& booked) {
  std::cout << party << ": " << (booked.is_done() ? "booked" : "not confirmed");
  for (const riftkv::Item& seat : booked.error().current) {
    if (seat.found()) std::cout << ", " << seat.key() << " belongs to " << seat.value();
  }
  std::cout << '\n';
}

int main() {
  const lab::Keyspace hall("hall", "cp");
  const auto small = hall.small_side();
  const auto large = hall.large_side();

  lab::split();
  tell("majority side, the Reds", book(large, "Reds", {"A1", "A2"}));
  tell("majority side, the Reds click again", book(large, "Reds", {"A1", "A2"}));
  tell("minority side, the Blues", book(small, "Blues", {"A2", "A3"}));

  lab::heal();
  hall.converge();
  tell("the Blues click again", book(large, "Blues", {"A2", "A3"}));
  for (const riftkv::Item& seat : large.scan("A")) std::cout << seat.key() << ": " << seat.value() << '\n';
}
