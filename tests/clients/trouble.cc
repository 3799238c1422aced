// Writes until its standard input ends, and prints what it was told. trouble.py is its twin, and
// test_trouble.py runs both while nodes fail.
#include <atomic>
#include <iostream>
#include <thread>

#include <riftkv/client.h>

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

int main(int, char** argv) {
  const riftkv::Keyspace bank = riftkv::Client::connect(argv[1])->keyspace("bank");
  std::atomic<bool> is_over = false;
  std::jthread input([&is_over] {
    std::cin.get();
    is_over = true;
  });
  for (int i = 0; !is_over; ++i) {
    const std::string key = "cpp:" + std::to_string(i);
    // Short deadlines make unknown outcomes. Every other write is one that must be sure.
    const riftkv::WriteOptions options =
        i % 2 == 0 ? riftkv::WriteOptions{.deadline = 400ms} : riftkv::WriteOptions{.sure = true};
    auto answer = bank.txn().add(key, 1).add("cpp-total", 1).commit(options);
    const bool was_unknown = answer.is_unknown();
    answer = answer.resolve(60s);
    std::cout << key << ' ' << to_string(answer.outcome()) << ' ' << was_unknown << ' '
              << Clock::now().time_since_epoch() / 1ms << std::endl;
    std::this_thread::sleep_for(5ms);
  }
}
