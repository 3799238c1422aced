// A load for a cluster that its user changes by hand: puts of new keys alternate with gets of
// acknowledged ones. It runs on a thread of its own, by default as an open loop. Used by
// repair_load.cc and the test of replica moves.
#pragma once

#include <limits>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <fmt/format.h>

#include "base/mutex.h"
#include "base/rng.h"
#include "base/steady.h"
#include "client/client.h"

namespace rift::bench {

// One request, by steady_now().
struct Sample {
  bool is_read = false;
  Time due{};
  Time ended{};
  Outcome outcome = Outcome::unknown;
};

class SteadyLoad {
 public:
  struct Results {
    std::vector<Sample> samples;
    std::uint64_t stale = 0;              // gets that missed an acknowledged put
    std::vector<std::string> complaints;  // about the first requests that failed or were stale
  };

  struct Pace {
    std::uint32_t rate = 0;  // puts and gets together, per second
    // With this many requests in flight, the load waits for an answer, and so stays below `rate`.
    std::uint64_t in_flight_max = std::numeric_limits<std::uint64_t>::max();
  };

  static Result<std::unique_ptr<SteadyLoad>> start(const std::vector<std::string>& endpoints, std::string keyspace,
                                                   Pace pace) {
    auto load = std::make_unique<SteadyLoad>();
    load->keyspace_ = std::move(keyspace);
    for (auto& client : load->clients_) client = TRY(Client::connect({.endpoints = endpoints}));
    load->sender_ = std::jthread([raw = load.get(), pace](const std::stop_token& stop) { raw->send(stop, pace); });
    return load;
  }

  // Stops sending, and waits for every answer.
  Results stop() {
    sender_ = {};
    await_fewer_than(1);
    const Lock lock(mutex_);
    return results_;
  }

  std::vector<std::uint64_t> acknowledged() const {  // the numbers of the puts
    const Lock lock(mutex_);
    return acknowledged_;
  }

  // Reads all acknowledged puts back, and counts those that are missing or wrong.
  Result<std::uint64_t> count_lost() {
    const auto numbers = acknowledged();
    std::uint64_t lost = 0;
    for (std::size_t next = 0; next < numbers.size();) {
      std::vector<caller::Operation> gets;
      for (std::size_t i = next; i < std::min(next + reads_open_max, numbers.size()); ++i)
        gets.push_back(request(Verb::get, numbers[i]));
      for (const Answer& answer : clients_[0]->execute_all(std::move(gets))) {
        if (!answer.is_done()) return fail(answer.code, "the writes cannot be read back: " + answer.why);
        lost += answer.value == request(Verb::put, numbers[next++]).value ? 0U : 1U;
      }
    }
    return lost;
  }

 private:
  static constexpr std::size_t complaints_max = 20;
  static constexpr std::size_t reads_open_max = 256;

  caller::Operation request(Verb verb, std::uint64_t number) const {
    return {.keyspace = keyspace_,
            .verb = verb,
            .key = Bytes(fmt::format("steady/{:010}", number)),
            .value = verb == Verb::put ? Bytes(fmt::format("{:v<100}", number)) : Bytes()};
  }

  // Returns whether it had to wait.
  bool await_fewer_than(std::uint64_t in_flight) {
    const Lock lock(mutex_);
    if (sent_ - results_.samples.size() < in_flight) return false;
    while (sent_ - results_.samples.size() >= in_flight) answered_.wait(mutex_);
    return true;
  }

  void send(const std::stop_token& stop, Pace pace) {
    Rng rng(1);
    for (Time due = steady_now(); !stop.stop_requested(); due += Duration(std::chrono::seconds(1)) / pace.rate) {
      std::this_thread::sleep_for(due - steady_now());
      if (await_fewer_than(pace.in_flight_max)) due = steady_now();
      Sample sample{.due = due};
      std::uint64_t number = sent_++;
      if (const Lock lock(mutex_); number % 2 == 1 && !acknowledged_.empty()) {
        // Half of the gets read the latest acknowledged put, because a stale replica would miss it.
        const std::uint64_t back = std::min<std::uint64_t>(acknowledged_.size(), rng.chance(0.5) ? 1 : 1000);
        number = acknowledged_[acknowledged_.size() - 1 - rng.below(back)];
        sample.is_read = true;
      }
      clients_[rng.below(std::size(clients_))]->submit(
          request(sample.is_read ? Verb::get : Verb::put, number),
          [this, sample, number](const Answer& answer) { record(sample, number, answer); });
    }
  }

  void record(Sample sample, std::uint64_t number, const Answer& answer) {
    sample.ended = steady_now();
    sample.outcome = answer.outcome;
    const bool is_stale = answer.is_done() && sample.is_read && !answer.found;
    const Lock lock(mutex_);
    results_.samples.push_back(sample);
    results_.stale += is_stale ? 1U : 0U;
    if (answer.is_done() && !sample.is_read) acknowledged_.push_back(number);
    if ((is_stale || !answer.is_done()) && results_.complaints.size() < complaints_max)
      results_.complaints.push_back(
          fmt::format("{} {}: {}", sample.is_read ? "get" : "put", number, is_stale ? "stale" : answer.why));
    answered_.notify_all();
  }

  std::string keyspace_;
  std::uint64_t sent_ = 0;  // belongs to the sender until it has ended
  mutable Mutex mutex_;     // the clients' threads write, the others read
  CondVar answered_;
  Results results_ GUARDED_BY(mutex_);
  std::vector<std::uint64_t> acknowledged_ GUARDED_BY(mutex_);
  // Declared last, because their threads use the other members.
  std::unique_ptr<Client> clients_[4];
  std::jthread sender_;
};

}  // namespace rift::bench
