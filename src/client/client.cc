#include "client/client.h"

#include <atomic>
#include <thread>

#include "base/address.h"
#include "base/mutex.h"
#include "client/batch.h"
#include "client/runner.h"
#include "client/time_limit.h"
#include "kv/steps.h"

namespace rift {
namespace {

caller::Operation make(const std::string& keyspace, Verb verb, ByteView key, const CallOptions& options) {
  caller::Operation operation;
  operation.keyspace = keyspace;
  operation.verb = verb;
  operation.key = Bytes(key);
  operation.level = options.level;
  operation.deadline = options.deadline;
  operation.write_back = options.write_back;
  operation.token = options.token;
  operation.seen = options.seen;
  operation.mints_token = options.mints_token;
  operation.read_own = options.read_own;
  operation.max_staleness = options.max_staleness;
  if (options.ttl > Duration::zero()) operation.operands.ensure().ttl = options.ttl;
  return operation;
}

// Programs read `results` of these calls without looking at the outcome first.
Answer with_results(Answer answer) {
  answer.results.ensure();
  return answer;
}

class Handle final : public WatchHandle {
 public:
  explicit Handle(std::function<void()> close) : close_(std::move(close)) {}
  ~Handle() override { close_(); }
  Handle(const Handle&) = delete;
  Handle& operator=(const Handle&) = delete;

 private:
  std::function<void()> close_;
};

}  // namespace

Client::Client(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

// A thread cannot wait for its own end, so another one destroys what a callback has let go.
Client::~Client() {
  if (!impl_->is_in_callback()) return;
  impl_->end_operations();
  std::thread([impl = std::move(impl_)]() mutable { impl.reset(); }).detach();
}

Result<std::unique_ptr<Client>> Client::connect(ClientOptions options) {
  if (options.endpoints.empty() && options.pin.empty()) return fail(Code::invalid, "no endpoint to connect to");
  if (!options.pin.empty()) options.endpoints = {options.pin};
  // One good address is enough: the others are just not tried.
  std::vector<std::string> usable;
  for (const std::string& endpoint : options.endpoints) {
    if (check_endpoint(endpoint)) usable.push_back(with_brackets(endpoint));
  }
  if (usable.empty()) TRY(check_endpoint(options.endpoints.front()));
  options.endpoints = std::move(usable);
  options.pin = with_brackets(options.pin);
  for (Duration* limit : {&options.deadline, &options.connect_deadline, &options.attempt_timeout})
    *limit = client::bounded(*limit);
  client::Dialer dialer = TRY(client::Dialer::create(options.credentials));
  auto impl = std::make_unique<Impl>(std::move(options), std::move(dialer));
  TRY(impl->connect());
  return std::unique_ptr<Client>(new Client(std::move(impl)));
}

Answer Client::get(const std::string& keyspace, ByteView key, const CallOptions& options) {
  return execute(make(keyspace, Verb::get, key, options));
}

Answer Client::put(const std::string& keyspace, ByteView key, ByteView value, const CallOptions& options) {
  auto operation = make(keyspace, Verb::put, key, options);
  operation.value = Bytes(value);
  return execute(std::move(operation));
}

Answer Client::del(const std::string& keyspace, ByteView key, const CallOptions& options) {
  return execute(make(keyspace, Verb::del, key, options));
}

Answer Client::cas(const std::string& keyspace, ByteView key, Condition condition, ByteView value,
                   const CallOptions& options) {
  auto operation = make(keyspace, Verb::cas, key, options);
  operation.condition = std::move(condition);
  operation.value = Bytes(value);
  return execute(std::move(operation));
}

Answer Client::increment(const std::string& keyspace, ByteView key, std::int64_t delta, const CallOptions& options) {
  auto operation = make(keyspace, Verb::increment, key, options);
  operation.operands.ensure().delta = delta;
  return execute(std::move(operation));
}

Answer Client::txn(const std::string& keyspace, TxnRequest txn, const CallOptions& options) {
  auto operation = make(keyspace, Verb::txn, {}, options);
  Operands& operands = operation.operands.ensure();
  operands.compares = std::move(txn.compares);
  operands.then_steps = std::move(txn.then_steps);
  operands.else_steps = std::move(txn.else_steps);
  operation.key = first_key(operands);
  return with_results(execute(std::move(operation)));
}

std::vector<Answer> Client::put_all(const std::string& keyspace, const client::Pairs& pairs, const CallOptions& options,
                                    const std::function<void(std::size_t)>& ended, const Adjust& adjust) {
  if (impl_->is_in_callback()) return {pairs.size(), client::answer_of(client::Runner::refuse_to_wait())};
  std::vector<Answer> answers(pairs.size());
  Mutex mutex;  // `ended` runs on this thread, and may block
  CondVar changed;
  std::size_t count = 0;
  const auto each = [&](std::size_t index, Answer answer) {
    answers[index] = std::move(answer);
    const Lock lock(mutex);
    ++count;
    changed.notify_one();
  };
  const auto more_than = [&](std::size_t told) {
    const Lock lock(mutex);
    while (count == told) changed.wait(mutex);
    return count;
  };
  std::exception_ptr thrown;  // by `ended`; the puts under way still use this frame
  impl_->wait([&](Callback done) {
    client::put_all(*impl_, make(keyspace, Verb::put, {}, options), pairs, each, std::move(done), adjust);
    try {
      for (std::size_t told = 0; ended && told < pairs.size();) ended(told = more_than(told));
    } catch (...) {
      thrown = std::current_exception();
    }
  });
  if (thrown) std::rethrow_exception(thrown);
  return answers;
}

Answer Client::multi_get(const std::string& keyspace, const std::vector<std::string>& keys,
                         const CallOptions& options) {
  const client::Batch batch(*impl_, make(keyspace, Verb::multi_get, {}, options));
  return with_results(impl_->wait([&](Callback done) { client::multi_get(batch, keys, std::move(done)); }));
}

Result<caller::Scan> Client::scan(caller::ScanRange range) const {
  const client::Batch batch(*impl_, make(range.keyspace, Verb::scan, {}, {}));
  std::optional<topology::Keyspace> keyspace;
  const Answer found = impl_->wait([&](const Callback& done) {
    const auto keep = [&keyspace, done](const topology::Keyspace& known) {
      keyspace = known;
      done({});
    };
    client::with_keyspace(batch, keep, done);
  });
  if (!keyspace) return fail(found.code, found.why);
  if (range.keys_max == 0 || range.keys_max > limits::scan_page_keys_max)
    range.keys_max = static_cast<std::uint32_t>(limits::scan_page_keys_max);
  return caller::Scan::create(std::move(range), *keyspace);
}

Answer Client::next_page(caller::Scan& scan, const CallOptions& options) {
  const client::Batch batch(*impl_, make({}, Verb::scan, {}, options));
  return with_results(impl_->wait([&](Callback done) { client::next_page(batch, scan, std::move(done)); }));
}

Answer Client::del_range(const std::string& keyspace, ByteView first, ByteView end, const CallOptions& options) {
  const client::Batch batch(*impl_, make(keyspace, Verb::del_range, {}, options));
  return with_results(
      impl_->wait([&](Callback done) { client::del_range(batch, Bytes(first), Bytes(end), std::move(done)); }));
}

Answer Client::compact(const std::string& keyspace, PartitionId partition, Revision revision,
                       const CallOptions& options) {
  auto operation = make(keyspace, Verb::compact, {}, options);
  operation.partition = partition;
  operation.operands.ensure().revision = revision;
  return execute(std::move(operation));
}

std::unique_ptr<WatchHandle> Client::watch(caller::WatchRange range, WatchCallbacks callbacks) {
  const auto is_open = std::make_shared<std::atomic<bool>>(true);
  const auto while_open = [&is_open](auto callback) {
    return [is_open, callback = std::move(callback)](auto told) {
      if (*is_open && callback) callback(std::move(told));
    };
  };
  const std::uint64_t number = impl_->open_watch(
      std::move(range),
      {.on_batch = while_open(std::move(callbacks.on_batch)), .on_end = while_open(std::move(callbacks.on_end))});
  return std::make_unique<Handle>([impl = impl_.get(), is_open, number] {
    *is_open = false;
    impl->close_watch(number);
    // Waits for a callback that is running. In a callback, wait() returns at once.
    impl->wait([impl](Callback done) { impl->answer({}, std::move(done)); });
  });
}

Answer Client::resolve(const std::string& keyspace, ByteView key, const OpId& op, const CallOptions& options) {
  auto operation = make(keyspace, Verb::resolve, key, options);
  operation.about = op;
  return execute(std::move(operation));
}

void Client::submit(caller::Operation operation, Callback done) {
  impl_->submit(std::move(operation), std::move(done));
}

Answer Client::execute(caller::Operation operation) {
  const bool is_resolve = operation.verb == Verb::resolve;
  Answer answer = impl_->wait([&](Callback done) { impl_->submit(std::move(operation), std::move(done)); });
  if (is_resolve && impl_->is_in_callback()) answer.outcome = Outcome::unknown;  // the write's
  return answer;
}

std::vector<Answer> Client::execute_all(std::vector<caller::Operation> operations) {
  std::vector<Answer> answers;
  if (impl_->is_in_callback()) {
    for (caller::Operation& operation : operations) answers.push_back(execute(std::move(operation)));
    return answers;
  }
  impl_->wait([&](const Callback& done) {
    client::execute_all(*impl_, std::move(operations), [&answers, done](std::vector<Answer> all) {
      answers = std::move(all);
      done({});
    });
  });
  return answers;
}

client::Runner& Client::runner() const { return *impl_; }
std::shared_ptr<const topology::Catalog> Client::catalog() const { return impl_->catalog(); }
std::uint64_t Client::resends() const { return impl_->resends(); }

}  // namespace rift
