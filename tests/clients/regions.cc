// Prints where the C++ SDK is served, for test_regions.py. Usage: regions REGION LEVEL
#include <iostream>

#include <riftkv/client.h>

int main(int argc, char** argv) {
  if (argc != 3) return 1;
  const auto client =
      riftkv::Client::connect(riftkv::ClientOptions{.deadline = std::chrono::seconds(60), .region = argv[1]});
  if (!client.is_done()) {
    std::cout << client.error().message() << '\n';
    return 0;
  }
  const auto show = [](const auto& answer) {
    const riftkv::Receipt& receipt = answer.receipt();
    std::cout << (answer.is_done() ? receipt.region + " " + std::string(to_string(receipt.asked))
                                   : answer.error().message())
              << '\n';
  };
  show(client->keyspace("carts").put("cpp", "1", {.level = riftkv::parse_level(argv[2]).value()}));
  const riftkv::Keyspace bank = client->keyspace("bank");
  const std::chrono::hours bound(1);
  show(bank.get("a", {.max_staleness = bound}));
  show(bank.multi_get({"a", "b"}, {.max_staleness = bound}));
  show(bank.scan("a", {.max_staleness = bound}).next_page());
}
