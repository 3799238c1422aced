// The last item in stock (cp). Two customers want it, one on each side of a network partition. The
// minority side could read its stale replica and sell the item again, so it does not sell at all.
#include "lab.h"

std::string buy(const riftkv::Keyspace& shop, const std::string& item) {
  auto stock = shop.get(item);
  for (; stock.is_done(); stock = shop.get(item)) {
    if (stock->number() <= 0) return "sold out";
    const auto taken = shop.cas(*stock, std::to_string(stock->number() - 1), {.sure = true});
    if (taken.is_done()) return "bought";
    if (taken.is_unknown()) return "we will let you know";
    if (taken.code() != riftkv::Code::condition_failed) break;
  }
  return "the shop is closed for a moment";
}

int main() {
  const lab::Keyspace shop("shop", "cp");
  const auto small = shop.small_side();
  const auto large = shop.large_side();
  large.put("tea", "1").or_throw();
  shop.converge();

  lab::split();
  std::cout << "majority side: " << buy(large, "tea") << '\n';
  std::cout << "minority side: its replica still says " << small.get("tea", {.level = riftkv::Level::one})->number()
            << '\n';
  std::cout << "minority side: " << buy(small, "tea") << '\n';

  lab::heal();
  shop.converge();
  std::cout << "second customer: " << buy(large, "tea") << '\n';
}
