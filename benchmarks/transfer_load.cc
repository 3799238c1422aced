// The load of scripts/bench_transfer: transfer_load KEYSPACE SECONDS ENDPOINT...
// The keyspace must be empty, cp, and have several partitions. Exits with 1 if a transfer fails, a
// client makes none, or a balance is wrong.
#include <algorithm>
#include <array>
#include <atomic>
#include <cstdlib>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/rng.h"
#include "base/steady.h"
#include "client/client.h"

namespace rift {
namespace {

constexpr std::size_t calm_accounts = 1000;
constexpr std::size_t hot_accounts = 10;
constexpr std::size_t hot_clients = 16;

struct Bank {
  std::string keyspace;
  ClientOptions options{};
  std::array<std::atomic<std::int64_t>, calm_accounts> balances{};  // as acknowledged
  std::atomic<int> failures{0};
};

std::string account(std::size_t number) { return fmt::format("account:{}", number); }

// Moves 1 between two of the first `accounts`.
Answer transfer(Bank& bank, Client& client, std::size_t accounts, Rng& rng) {
  const std::size_t from = rng.below(accounts);
  const std::size_t to = (from + 1 + rng.below(accounts - 1)) % accounts;
  Answer answer =
      client.txn(bank.keyspace, {.then_steps = {{.verb = Verb::increment, .key = account(from), .delta = -1},
                                                {.verb = Verb::increment, .key = account(to), .delta = 1}}});
  if (answer.is_done()) {
    --bank.balances[from];
    ++bank.balances[to];
  } else if (bank.failures++ == 0) {
    fmt::print(stderr, "a transfer is {}: {}\n", to_string(answer.outcome), answer.why);
  }
  return answer;
}

double print_median(std::string_view kind, std::vector<Duration> times) {
  std::ranges::sort(times);
  const double median = to_milliseconds(times[times.size() / 2]);
  fmt::print("  {:<24}{:.3f} ms (median of {})\n", kind, median, times.size());
  return median;
}

// Both kinds come in random order, so a drift of the machine affects them alike.
void measure_latency(Bank& bank, Client& client, Duration length) {
  std::vector<Duration> within;
  std::vector<Duration> between;
  Rng rng(1);
  for (const Time end = steady_now() + length; steady_now() < end || within.empty() || between.empty();) {
    const Time start = steady_now();
    const Answer answer = transfer(bank, client, calm_accounts, rng);
    if (!answer.is_done()) return;
    (answer.results->parts.empty() ? within : between).push_back(steady_now() - start);
  }
  fmt::print("1 client, {} accounts\n", calm_accounts);
  const double base = print_median("within a partition", std::move(within));
  fmt::print("  {:<24}{:.2f}\n", "ratio", print_median("between two partitions", std::move(between)) / base);
}

bool all_make_progress(Bank& bank, Duration length) {
  std::array<int, hot_clients> done{};
  std::array<Duration, hot_clients> slowest{};
  std::array<std::thread, hot_clients> threads;
  for (std::size_t i = 0; i < hot_clients; ++i) {
    threads[i] = std::thread([&, i] {
      const auto client = MUST(Client::connect(bank.options));
      Rng rng(2 + i);
      for (const Time end = steady_now() + length; steady_now() < end;) {
        const Time start = steady_now();
        // A transfer that gets through only after the others have stopped is no progress.
        if (transfer(bank, *client, hot_accounts, rng).is_done() && steady_now() < end) ++done[i];
        slowest[i] = std::max(slowest[i], steady_now() - start);
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  fmt::print("{} clients, {} accounts\n  {:<24}{}\n  {:<24}{:.1f} ms\n", hot_clients, hot_accounts, "transfers of each",
             fmt::join(done, " "), "slowest transfer", to_milliseconds(std::ranges::max(slowest)));
  return std::ranges::min(done) > 0;
}

bool audit(const Bank& bank, Client& client) {
  TxnRequest reads;
  for (std::size_t i = 0; i < calm_accounts; ++i) reads.then_steps.push_back({.key = account(i)});
  const Answer answer = client.txn(bank.keyspace, std::move(reads));
  if (!answer.is_done()) fmt::print(stderr, "the audit has failed: {}\n", answer.why);
  std::size_t right = 0;
  for (std::size_t i = 0; i < answer.results->items.size(); ++i) {
    const Item& item = answer.results->items[i];
    if ((item.found ? item.value.view() : "0") == std::to_string(bank.balances[i])) ++right;
  }
  fmt::print("{} of {} balances are right; {} transfers failed\n", right, calm_accounts, bank.failures.load());
  return right == calm_accounts && bank.failures == 0;
}

}  // namespace
}  // namespace rift

int main(int count, char** words) {
  const rift::Duration length(count > 3 ? static_cast<std::int64_t>(std::strtod(words[2], nullptr) * 1e9) : 0);
  if (length <= rift::Duration::zero())
    return fmt::print(stderr, "usage: transfer_load KEYSPACE SECONDS ENDPOINT...\n"), 1;
  rift::Bank bank{.keyspace = words[1]};
  bank.options.endpoints.assign(words + 3, words + count);
  const auto client = MUST(rift::Client::connect(bank.options));
  rift::measure_latency(bank, *client, length);
  const bool is_fair = rift::all_make_progress(bank, length);
  return rift::audit(bank, *client) && is_fair ? 0 : 1;
}
