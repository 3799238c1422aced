// A shopping cart (ap). A customer must always be able to add something, so both sides of a network
// partition accept writes. Of two writes to one key, only the later survives. So each item gets a
// key of its own, and the cart is a scan. A cart in one value, shown beside it, loses an item.
#include <set>

#include "lab.h"

constexpr riftkv::Level one = riftkv::Level::one;

void add(const riftkv::Keyspace& carts, const std::string& item) {
  carts.put("cart:7:" + item, item, {.level = one}).or_throw();
  const std::string whole = carts.get("whole:7", {.level = one})->value_or("");
  carts.put("whole:7", whole + " " + item, {.level = one}).or_throw();
}

std::string items(const riftkv::Keyspace& carts) {
  std::set<std::string> sorted;  // an ap keyspace scans in no useful order
  for (const riftkv::Item& item : carts.scan("cart:7:")) sorted.insert(item.value());
  std::string text;
  for (const std::string& item : sorted) text += " " + item;
  return text;
}

int main() {
  const lab::Keyspace carts("carts", "ap");
  const auto phone = carts.small_side();
  const auto laptop = carts.large_side();
  add(laptop, "bread");
  carts.converge();

  lab::split();
  add(phone, "milk");
  add(laptop, "tea");
  std::cout << "minority side:" << items(phone) << "\nmajority side:" << items(laptop) << '\n';

  lab::heal();
  carts.converge();
  std::cout << "a key for each item:" << items(phone) << '\n';
  std::cout << "one value:" << phone.get("whole:7", {.level = one})->value() << '\n';
}
