#include "client/runner.h"

#include <algorithm>
#include <random>

#include <grpcpp/channel.h>
#include <grpcpp/completion_queue.h>

#include "base/mutex.h"
#include "base/steady.h"
#include "caller/policy.h"

namespace rift::client {
namespace {

constexpr Duration connect_retry = std::chrono::milliseconds(50);

std::uint64_t random_seed() {
  std::random_device device;
  return (static_cast<std::uint64_t>(device()) << 32) | device();
}

// A duplicate repeats the response to the first write with its request id. Puts its items in the
// order of this transaction's steps. False if they cannot be the results of these steps.
bool match_to_steps(const Operands& txn, Results& results) {
  const std::vector<Step>& steps = results.succeeded ? txn.then_steps : txn.else_steps;
  const bool only_reads = std::ranges::all_of(steps, [](const Step& step) { return step.verb == Verb::get; });
  if (results.items.empty() || (!results.succeeded && only_reads)) return true;
  auto next = results.items.begin();
  for (const Step& step : steps) {
    const auto item = std::find_if(next, results.items.end(), [&](const Item& one) { return one.key == step.key; });
    if (item == results.items.end()) return false;
    const bool stores = step.verb == Verb::put || step.verb == Verb::increment;
    if (stores && (!item->found || item->value.empty() != (step.verb == Verb::put))) return false;
    std::rotate(next++, item, item + 1);
  }
  return next == results.items.end();
}

Client::Callback matching_duplicates(Operands txn, Client::Callback done) {
  return [txn = std::move(txn), done = std::move(done)](Answer answer) {
    if (answer.is_done() && answer.receipt.duplicate && answer.results && !match_to_steps(txn, *answer.results)) {
      answer.results->items.clear();
      answer.why = "a write with this request id was already applied, and had other steps; its results are omitted";
    }
    done(std::move(answer));
  };
}

class Waiter {
 public:
  void set(Answer reply) {
    Lock lock(mutex_);
    reply_ = std::move(reply);
    is_set_.notify_one();
  }
  Answer wait() {
    Lock lock(mutex_);
    while (!reply_) is_set_.wait(mutex_);
    return std::move(*reply_);
  }

 private:
  Mutex mutex_;  // the user's thread waits for the polling thread
  CondVar is_set_;
  std::optional<Answer> reply_ GUARDED_BY(mutex_);
};

Response no_address(const caller::Send& one) {
  return refuse(one.request.id, Code::unreachable, "the cluster map has no address for " + to_string(one.node));
}

}  // namespace

Answer answer_of(Response response) {
  Answer answer;
  static_cast<Response&>(answer) = std::move(response);
  return answer;
}

Runner::Runner(ClientOptions options, Dialer dialer)
    : options_(std::move(options)),
      dialer_(std::move(dialer)),
      loop_(std::make_unique<grpc::CompletionQueue>(), [this] { pump(); }),
      caller_({.deadline = options_.deadline,
               .attempt_timeout = options_.attempt_timeout,
               .refusal_patience = options_.refusal_patience,
               .pinned = !options_.pin.empty(),
               .deduplicate = options_.exactly_once,
               .retry = options_.retry,
               .retry_policy = options_.retry_policy,
               .read_own = options_.read_own,
               .preference = options_.prefers_one_node ? random_seed() : 0,
               .region = options_.region},
              Rng(random_seed())),
      map_fetch_(loop_, dialer_, std::bind_front(&Runner::map_fetched, this)),
      peers_(loop_, dialer_, options_.attempt_timeout,
             {.stream = {.deliver = [this](std::vector<Response> responses) { receive(std::move(responses)); },
                         .announce =
                             [this](const AnnouncedAnswer& coming) {
                               const Time now = steady_now();
                               caller_.expect(coming.from, coming.id, coming.bytes, now);
                               watches_.expect(coming.from, coming.bytes, now);
                             }},
              .on_silent = [this](NodeId node) { caller_.doubt(node, steady_now()); },
              .address_of = [this](NodeId node) { return address_of(node); }}),
      timer_(loop_),
      map_source_(options_.endpoints, options_.pin) {
  loop_.start();
}

Runner::~Runner() {
  loop_.mailbox()->post([this] { stop(); });
  Waiter stopped;
  loop_.mailbox()->post([&stopped] { stopped.set({}); });
  stopped.wait();
  loop_.stop();
}

Result<void> Runner::connect() {
  diary_ = TRY(Diary::of_process());
  if (diary_) writer_ = diary_->new_writer(!options_.pin.empty());
  const Time until = steady_now() + options_.connect_deadline;
  const Answer fetched = wait([&](Client::Callback done) { refresh_map(until, std::move(done)); });
  if (!fetched.is_done()) return fail(fetched.code, fetched.why);
  if (options_.pin.empty()) TRY(caller::check_region(*catalog(), options_.region));
  if (diary_) diary_->note("cluster " + to_string(catalog()->cluster));
  return {};
}

template <class Begin>
void Runner::start(Client::Callback done, Verb verb, Begin begin) {
  if (!loop_.is_inside()) {
    loop_.mailbox()->post([this, done = std::move(done), verb, begin = std::move(begin)]() mutable {
      start(std::move(done), verb, std::move(begin));
    });
    return;
  }
  if (callbacks_.is_closed()) return;
  const RequestId id = callbacks_.add(std::move(done));
  if (!is_stopping_) return begin(id);
  end({caller::refuse_unasked(id, verb, closing().code, closing().why)});
}

void Runner::end(std::vector<Response> responses) {
  for (Response& response : responses) {
    const RequestId id = response.id;
    callbacks_.end({.id = id, .response = std::move(response), .op = {}, .attempts = 0});
  }
}

void Runner::submit(caller::Operation operation, Client::Callback done) {
  if (operation.verb == Verb::txn && operation.operands && !operation.request_id.empty())
    done = matching_duplicates(*operation.operands, std::move(done));
  if (diary_) done = diary_->follow(writer_, operation, std::move(done));
  if (options_.tracing && !operation.tracing) operation.tracing = *options_.tracing;
  if (options_.on_trace) {
    done = [on_trace = options_.on_trace, inner = std::move(done)](Answer answer) {
      if (answer.trace) on_trace(answer);
      inner(std::move(answer));
    };
  }
  const Verb verb = operation.verb;
  start(std::move(done), verb, [this, operation = std::move(operation)](RequestId id) mutable {
    const Time now = steady_now();
    peers_.check_nodes(now);  // finds nodes that went silent while nothing was asked
    caller_.submit(id, std::move(operation), now);
  });
}

// The answer comes with the next run of pump(), so a callback cannot keep the thread busy by it.
void Runner::answer(Response response, Client::Callback done) {
  const auto deliver = [response = std::move(response), done = std::move(done)](const Answer&) {
    done(answer_of(response));
  };
  start(deliver, Verb::get, [this](RequestId id) { waits_.add_sleep(id, Time()); });
}

void Runner::refresh_map(Time until, Client::Callback done) {
  start(std::move(done), Verb::get, [this, until](RequestId id) {
    waits_.add_for_map(id, steady_now(), until);
    fetch_map();
  });
}

RequestId Runner::sleep(Time until, Client::Callback done) {
  RequestId sleeper;
  start(std::move(done), Verb::get, [this, until, &sleeper](RequestId id) { waits_.add_sleep(sleeper = id, until); });
  return sleeper;
}

void Runner::wake(RequestId sleeper) { waits_.cut_short(sleeper, Time()); }

Answer Runner::wait(const std::function<void(Client::Callback)>& start) {
  if (is_in_callback()) return answer_of(refuse_to_wait());
  Waiter waiter;
  start([&waiter](Answer reply) { waiter.set(std::move(reply)); });
  return waiter.wait();
}

Response Runner::refuse_to_wait() {
  return refuse({}, Code::invalid,
                "in_callback: a callback cannot make a blocking call, because it runs on the client's thread",
                "make the call asynchronously, or from another thread");
}

Response Runner::closing() { return refuse({}, Code::not_ready, "the client is closing"); }

std::uint64_t Runner::open_watch(caller::WatchRange range, WatchCallbacks callbacks) {
  const std::uint64_t number = next_watch_++ & 0x7fff'ffffU;  // 31 bits, see WatchRuns::add()
  loop_.mailbox()->post([this, number, range = std::move(range), callbacks = std::move(callbacks)]() mutable {
    if (is_stopping_) return;
    watches_.add(number, {.pinned = !options_.pin.empty()}, std::move(range), std::move(callbacks), Rng(random_seed()),
                 caller_.catalog(), steady_now());
  });
  return number;
}

void Runner::close_watch(std::uint64_t number) {
  loop_.mailbox()->post([this, number] { watches_.remove(number); });
}

// Runs after each drain of the queue, until the caller and the watches have nothing left to do.
// What ends meanwhile, because it was refused at once, gets its callback in the next run. Such a
// callback may submit again every time, and this thread must read answers in between.
void Runner::pump() {
  if (is_stopping_) return;
  const Time now = steady_now();
  peers_.check_nodes(now);
  if (const auto wake = caller_.wake_at(); wake && *wake <= now) {
    // Before the caller gives up on requests: those that were not sent certainly had no effect.
    peers_.expire(now);
    caller_.tick(now);
  }
  if (const auto wake = watches_.wake_at(); wake && *wake <= now) watches_.tick(now);
  end_completed();
  end(waits_.expire(now));
  callbacks_.begin_pass();
  while (pass_on_sends(now) || callbacks_.run_due() || run_watches(now)) peers_.flush();
  const bool watch_wants_map = watches_.take_map_request();
  if (caller_.take_map_request() || watch_wants_map || (next_fetch_ && *next_fetch_ <= now)) fetch_map();
  peers_.flush();
  if (const auto wake = wake_at()) timer_.ring_at(*wake, now);
  resends_ = caller_.resends();
  // Wakes the loop for the next pass.
  if (end_completed() || callbacks_.has_due()) loop_.mailbox()->post([] {});
}

bool Runner::pass_on_sends(Time now) {
  auto sends = caller_.take_sends();
  for (caller::Send& one : sends) {
    if (!send(one, now)) caller_.receive(no_address(one), now);
  }
  return !sends.empty();
}

bool Runner::send(caller::Send& one, Time now) {
  const std::string address = address_of(one.node);
  if (address.empty()) return false;
  peers_.send(address, std::move(one), now);
  return true;
}

void Runner::receive(std::vector<Response> responses) {
  const Time now = steady_now();
  for (Response& response : responses) {
    if (response.code != Code::unreachable && response.code != Code::disconnected) map_source_.hear();
    if (WatchRuns::is_mine(response.id)) {
      caller_.forget_announced(response.id);
      watches_.receive(std::move(response), now);
    } else {
      caller_.receive(std::move(response), now);
    }
  }
}

bool Runner::end_completed() {
  std::vector<caller::Completion> completions = caller_.take_completions();
  for (caller::Completion& completion : completions) callbacks_.end(std::move(completion));
  return !completions.empty();
}

bool Runner::run_watches(Time now) {
  return watches_.advance({.send =
                               [&](caller::Send one) {
                                 if (!send(one, now)) watches_.receive(no_address(one), now);
                               },
                           .cancel =
                               [&](const caller::WatchCancel& one) {
                                 peers_.cancel(address_of(one.node), one.id);
                                 caller_.forget_announced(one.id);
                               }});
}

std::optional<Time> Runner::wake_at() const {
  auto wake = caller_.wake_at();
  for (const auto& other : {next_fetch_, waits_.wake_at(), watches_.wake_at(), peers_.next_check()}) {
    if (other && (!wake || *other < *wake)) wake = other;
  }
  return wake;
}

void Runner::fetch_map() {
  next_fetch_.reset();
  if (map_fetch_.is_running() || is_stopping_) return;
  fetch_begun_ = steady_now();
  const auto [address, deadline] = map_source_.next(caller_.catalog().get());
  waits_.asking(address);
  map_fetch_.start(address, peers_.channel(address), deadline);
}

void Runner::map_fetched(Result<topology::Catalog> map, const MapFetch::Origin& origin) {
  const Time now = steady_now();
  if (map && origin.is_expelled) map = map_source_.check_expelled(std::move(*map));
  map = map_source_.check(std::move(map), caller_.catalog().get(), now);
  if (!map) {
    // Tell a client at once that its credentials are wrong. Later, it asks the other nodes too.
    if (map.error().code == Code::denied && caller_.catalog() == nullptr) return end(waits_.refuse_all(map.error()));
    waits_.failed(map.error());
    if (waits_.wants_map()) next_fetch_ = now + connect_retry;
    return;
  }
  peers_.set_cluster(map->cluster);
  caller_.observe(std::make_shared<const topology::Catalog>(std::move(*map)), now, origin.map_age, fetch_begun_,
                  origin.node);
  watches_.observe(caller_.catalog(), now, caller_.map_age(now), fetch_begun_);
  map_.set(caller_.catalog(), caller_.map_age(now));
  end(waits_.arrived(fetch_begun_));
  if (waits_.wants_map()) next_fetch_ = now;
}

std::string Runner::address_of(NodeId node) const {
  if (!options_.pin.empty()) return options_.pin;
  const topology::Member* member = caller_.catalog() != nullptr ? caller_.catalog()->member(node) : nullptr;
  return member != nullptr ? member->client_address : std::string();
}

void Runner::end_operations() {
  is_stopping_ = true;
  watches_.mute();
  caller_.stop(steady_now());
  end_completed();
  end(waits_.close(closing().why));
  callbacks_.run_last();
}

void Runner::stop() {
  end_operations();
  watches_.stop();
  callbacks_.close();
  peers_.close();
  map_fetch_.cancel();
  timer_.cancel();
}

}  // namespace rift::client
