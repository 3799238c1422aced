#include "bench/trial_load.h"

#include <algorithm>
#include <chrono>
#include <future>

#include <fmt/format.h>

#include "base/rng.h"

namespace rift::bench {
namespace {

// Requests that fall due within this time are sent together.
constexpr auto pace = std::chrono::microseconds(500);
constexpr std::size_t complaints_max = 20;
constexpr std::size_t read_back_width = 256;

}  // namespace

Time TrialLoad::now() {
  return Time(std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch()));
}

Result<std::unique_ptr<TrialLoad>> TrialLoad::start(Options options) {
  std::unique_ptr<TrialLoad> load(new TrialLoad(std::move(options)));
  load->padding_ = std::string(load->options_.value_size, 'v');
  const auto add = [&load](const std::string& pin) -> Result<void> {
    auto sender = std::make_unique<Sender>();
    sender->pin = pin;
    sender->client = TRY(Client::connect({.endpoints = load->options_.endpoints, .pin = pin}));
    load->senders_.push_back(std::move(sender));
    return {};
  };
  for (std::uint32_t c = 0; c < load->options_.clients; ++c) TRY(add(""));
  for (const std::string& endpoint : load->options_.endpoints) {
    if (load->options_.add_pinned_clients) TRY(add(endpoint));
  }
  load->send_thread_ = std::thread([raw = load.get()] { raw->run(); });
  return load;
}

TrialLoad::~TrialLoad() { stop(); }

void TrialLoad::stop() {
  stopping_ = true;
  if (send_thread_.joinable()) send_thread_.join();
  std::unique_lock lock(mutex_);
  request_ended_.wait(lock, [this] { return open_.size() == 0; });
}

void TrialLoad::wait_for_answers(Time time) {
  std::unique_lock lock(mutex_);
  request_ended_.wait(lock, [this, time] { return !open_.has_due_before(time); });
}

void TrialLoad::pause_pinned(const std::string& endpoint) {
  std::unique_lock lock(mutex_);
  for (std::size_t i = 0; i < senders_.size(); ++i) {
    if (senders_[i]->pin != endpoint) continue;
    paused_sender_ = i;
    request_ended_.wait(lock, [this, i] { return senders_[i]->open == 0; });
  }
}

void TrialLoad::resume_pinned() {
  const std::lock_guard lock(mutex_);
  paused_sender_ = no_sender;
}

bool TrialLoad::is_full() const {
  const std::lock_guard lock(mutex_);
  return options_.in_flight_max > 0 && open_.size() >= options_.in_flight_max;
}

TrialLoad::Sender& TrialLoad::take_sender(Time due) {
  const std::lock_guard lock(mutex_);
  do {
    last_sender_ = (last_sender_ + 1) % senders_.size();
  } while (last_sender_ == paused_sender_ && senders_.size() > 1);
  open_.add(due);
  ++senders_[last_sender_]->open;
  return *senders_[last_sender_];
}

void TrialLoad::run() {
  Rng rng(1);
  const Time begin = now();
  const auto due_of = [&](std::uint64_t number, std::uint32_t rate) {
    return begin + Duration(static_cast<std::int64_t>(number) * 1'000'000'000 / rate);
  };
  std::uint64_t puts = 0;
  std::uint64_t gets = 0;
  while (!stopping_) {
    const Time until = now();
    for (; options_.puts_per_second > 0 && !is_full() && due_of(puts, options_.puts_per_second) <= until; ++puts)
      put(puts, due_of(puts, options_.puts_per_second));
    for (; options_.gets_per_second > 0 && due_of(gets, options_.gets_per_second) <= until; ++gets) {
      std::uint64_t number = 0;
      {
        const std::lock_guard lock(mutex_);
        if (acknowledged_.empty()) continue;
        // Half of the gets read the latest acknowledged put, because a stale replica would miss it.
        const std::uint64_t back = std::min<std::uint64_t>(acknowledged_.size(), rng.chance(0.5) ? 1 : 1000);
        number = acknowledged_[acknowledged_.size() - 1 - rng.below(back)];
      }
      get(number, due_of(gets, options_.gets_per_second));
    }
    std::this_thread::sleep_for(pace);
  }
}

std::string TrialLoad::key(std::uint64_t number) const { return fmt::format("{}/{:010}", options_.prefix, number); }

void TrialLoad::put(std::uint64_t number, Time due) {
  submit({.keyspace = options_.keyspace,
          .verb = Verb::put,
          .key = Bytes(key(number)),
          .value = Bytes(fmt::format("{}/{}", number, padding_))},
         due, number);
}

void TrialLoad::get(std::uint64_t number, Time due) {
  submit({.keyspace = options_.keyspace, .verb = Verb::get, .key = Bytes(key(number))}, due, number);
}

void TrialLoad::submit(caller::Operation operation, Time due, std::uint64_t number) {
  Sender& sender = take_sender(due);
  const Sample begun{.is_read = operation.verb == Verb::get, .due = due};
  sender.client->submit(std::move(operation), [this, begun, number, &sender](const Answer& answer) {
    // Record the sample before the request counts as ended: wait_for_answers() may return then, and
    // its caller reads the samples.
    ended(begun, answer, number);
    const std::lock_guard lock(mutex_);
    open_.remove(begun.due);
    --sender.open;
    request_ended_.notify_all();
  });
}

void TrialLoad::ended(const Sample& begun, const Answer& answer, std::uint64_t number) {
  Sample sample = begun;
  sample.ended = now();
  sample.outcome = answer.outcome;
  sample.term = answer.receipt.term;
  {
    const std::lock_guard lock(mutex_);
    samples_.push_back(sample);
    if (answer.is_done() && !sample.is_read) acknowledged_.push_back(number);
    const bool is_missing = answer.is_done() && sample.is_read && !answer.found;
    if (!answer.is_done() || is_missing) {
      is_missing ? ++stale_ : ++failed_;
      if (complaints_.size() < complaints_max) {
        complaints_.push_back(
            fmt::format("{} {}: {} after {} ms and {} attempts: {}", sample.is_read ? "get" : "put", key(number),
                        is_missing ? "acknowledged, but missing" : to_string(answer.code),
                        (sample.ended - sample.due) / std::chrono::milliseconds(1), answer.attempts, answer.why));
      }
    }
  }
}

std::vector<Sample> TrialLoad::samples() const {
  const std::lock_guard lock(mutex_);
  return samples_;
}

std::uint64_t TrialLoad::failed() const {
  const std::lock_guard lock(mutex_);
  return failed_;
}

std::uint64_t TrialLoad::stale() const {
  const std::lock_guard lock(mutex_);
  return stale_;
}

std::uint64_t TrialLoad::acknowledged() const {
  const std::lock_guard lock(mutex_);
  return acknowledged_.size();
}

std::vector<std::string> TrialLoad::complaints() const {
  const std::lock_guard lock(mutex_);
  return complaints_;
}

// Puts it before the failed requests, which a trial may allow.
void TrialLoad::complain_of_loss(std::uint64_t number, const Answer& answer) {
  const std::lock_guard lock(mutex_);
  complaints_.insert(complaints_.begin(),
                     fmt::format("the write of {} was acknowledged, but the key is {}", key(number),
                                 answer.found ? "set to a different value" : "absent"));
}

Result<std::uint64_t> TrialLoad::count_lost(const std::string& pin) {
  std::unique_ptr<Client> pinned;
  if (!pin.empty()) pinned = TRY(Client::connect({.endpoints = options_.endpoints, .pin = pin}));
  Client& reader = pinned ? *pinned : *senders_.front()->client;
  std::vector<std::uint64_t> numbers;
  {
    const std::lock_guard lock(mutex_);
    numbers = acknowledged_;
  }
  std::uint64_t lost = 0;
  for (std::size_t first = 0; first < numbers.size(); first += read_back_width) {
    const std::size_t last = std::min(numbers.size(), first + read_back_width);
    std::vector<std::promise<Answer>> answers(last - first);
    for (std::size_t i = first; i < last; ++i) {
      reader.submit({.keyspace = options_.keyspace, .verb = Verb::get, .key = Bytes(key(numbers[i]))},
                    [&answer = answers[i - first]](Answer reply) { answer.set_value(std::move(reply)); });
    }
    std::optional<Answer> failure;
    for (std::size_t i = first; i < last; ++i) {
      const Answer answer = answers[i - first].get_future().get();
      if (!answer.is_done()) {
        failure = answer;
      } else if (!answer.found || answer.value.to_string() != fmt::format("{}/{}", numbers[i], padding_)) {
        if (++lost <= complaints_max) complain_of_loss(numbers[i], answer);
      }
    }
    if (failure) return fail(failure->code, "the writes cannot be read back: " + failure->why);
  }
  return lost;
}

std::vector<Duration> put_latencies(const std::vector<Sample>& samples, Time from, Time to) {
  std::vector<Duration> result;
  for (const Sample& sample : samples) {
    if (!sample.is_read && sample.due >= from && sample.due < to) result.push_back(sample.ended - sample.due);
  }
  return result;
}

Duration longest_gap(const std::vector<Sample>& samples, Time from, Time to) {
  std::optional<Time> last;
  Duration longest{};
  for (const Sample& sample : samples) {
    if (sample.is_read || sample.outcome != Outcome::done) continue;
    if (sample.ended > to) break;
    if (sample.ended >= from) longest = std::max(longest, sample.ended - last.value_or(from));
    last = sample.ended;
  }
  return std::max(longest, last ? to - std::max(*last, from) : to - from);
}

}  // namespace rift::bench
