// Watch: keeps the changes that the client room pushes until the program asks for them.
#include "base/limits.h"
#include "base/mutex.h"
#include "base/steady.h"
#include "client/batch.h"
#include "client/time_limit.h"
#include "kv/position.h"
#include "sdk/access.h"

namespace riftkv {
namespace {

using detail::Access;

// With more changes waiting, the watch pauses at the nodes. It goes on when the program has taken
// them, so a slow program costs no memory.
constexpr std::size_t waiting_bytes_max = 4 * rift::limits::mebi;

Change change_of(const rift::Event& event) {
  const bool is_put = event.kind == rift::Event::Kind::put;
  const Change::Kind gone = event.kind == rift::Event::Kind::del ? Change::Kind::deleted : Change::Kind::expired;
  return {.kind = is_put ? Change::Kind::put : gone,
          .item = Access::item({.key = event.key, .found = is_put, .value = event.value, .version = event.version})};
}

// Everything but position() runs on the client's thread.
class Feed : public std::enable_shared_from_this<Feed> {
 public:
  Feed(rift::client::Runner& runner, rift::caller::WatchRange range) : runner_(runner), range_(std::move(range)) {}

  // `done` gets no events, only the position or why the watch could not begin.
  void begin(std::size_t partitions, rift::Time until, Call<Changes>::Callback done) {
    partitions_ = partitions;
    has_begun_ = !range_.resume.empty();
    open();
    wait(has_begun_ ? rift::Time() : until, [self = shared_from_this(), done = std::move(done)] {
      if (!self->has_begun_)
        self->end({.code = Code::timeout, .why = "the watch did not start: some partitions did not respond in time"});
      if (self->error_) return done(Access::failed<Changes>(*self->error_));
      done(Access::done(Changes()));
    });
    tell_position();
  }

  void next(rift::Time until, Call<Changes>::Callback done) {
    if (sleeper_)
      return done(Access::failed<Changes>({.why = "another call of next() is already waiting on this watch"}));
    const bool has_news = !waiting_.empty() || error_;
    wait(has_news ? rift::Time() : until, [self = shared_from_this(), done = std::move(done)] { done(self->take()); });
  }

  void end(Error error) {
    if (!error_) error_ = std::move(error);
    pause();
    wake();
  }

  std::string position() const {
    const rift::Lock lock(mutex_);
    return told_;
  }

 private:
  void open() {
    const auto if_current = [self = shared_from_this(), opening = ++openings_](auto act) {
      return [self, opening, act](auto told) {
        if (self->openings_ == opening) act(*self, std::move(told));
      };
    };
    number_ = runner_.open_watch(
        range_, {.on_batch = if_current([](Feed& feed, const rift::caller::WatchBatch& batch) { feed.add(batch); }),
                 .on_end = if_current([](Feed& feed, const rift::Response& why) { feed.end(detail::error_of(why)); })});
  }

  void pause() {
    if (!number_) return;
    ++openings_;
    runner_.close_watch(*std::exchange(number_, std::nullopt));
  }

  // A watch from now begins when every partition has said where it is. No event is kept before: a
  // program could not go on from a position that lacks a partition.
  void add(const rift::caller::WatchBatch& batch) {
    range_.resume[batch.partition] = batch.revision;
    if (!has_begun_) {
      has_begun_ = range_.resume.size() >= partitions_;
      if (!has_begun_) return;
      tell_position();
      return wake();
    }
    for (const rift::Event& event : batch.events) {
      waiting_bytes_ += sizeof(Change) + event.key.size() + event.value.size();
      waiting_.push_back(change_of(event));
    }
    if (waiting_bytes_ > waiting_bytes_max) pause();
    if (!waiting_.empty()) wake();
  }

  Answer<Changes> take() {
    if (waiting_.empty() && error_) return Access::failed<Changes>(*error_);
    if (!number_ && !error_) open();
    waiting_bytes_ = 0;
    tell_position();
    return Access::done(Changes{.events = std::exchange(waiting_, {}), .position = position()});
  }

  void wait(rift::Time until, std::function<void()> then) {
    sleeper_ = runner_.sleep(until, [self = shared_from_this(), then = std::move(then)](const rift::Answer& woken) {
      self->sleeper_.reset();
      if (!woken.is_done()) self->end(detail::error_of(woken));
      then();
    });
  }
  void wake() {
    if (sleeper_) runner_.wake(*sleeper_);
  }
  void tell_position() {
    const rift::Lock lock(mutex_);
    told_ = rift::position_text(range_.resume);
  }

  rift::client::Runner& runner_;
  rift::caller::WatchRange range_;  // `resume` is the position behind waiting_
  std::size_t partitions_ = 0;
  bool has_begun_ = false;
  std::optional<std::uint64_t> number_;  // of the runner's watch; none while paused
  std::uint64_t openings_ = 0;           // tells the callbacks of a closed watch from the current
  std::vector<Change> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::optional<Error> error_;
  std::optional<rift::RequestId> sleeper_;
  mutable rift::Mutex mutex_;  // the program's threads read the position
  std::string told_ GUARDED_BY(mutex_);
};

}  // namespace

struct detail::Watching {
  std::shared_ptr<Core> core;
  std::shared_ptr<Feed> feed;

  Watching(std::shared_ptr<Core> client, std::shared_ptr<Feed> changes)
      : core(std::move(client)), feed(std::move(changes)) {}
  ~Watching() {
    core->runner().answer({}, [ended = feed](const rift::Answer&) {
      ended->end({.code = Code::not_ready, .why = "the watch was closed"});
    });
  }
};

std::string_view to_string(Change::Kind kind) {
  if (kind == Change::Kind::put) return "put";
  return kind == Change::Kind::deleted ? "deleted" : "expired";
}

Call<Watch> Keyspace::async_watch(const Range& range, const WatchOptions& options) const {
  const auto position = rift::parse_watch_position(options.position.is_too_long() ? "?" : options.position.view());
  if (!position) return Access::refused<Watch>(core_, {.why = position.error().detail});
  const Access::Keys keys = Access::keys(range);
  const rift::caller::WatchRange wanted{.keyspace = name_,
                                        .first = keys.first,
                                        .end = keys.is_single ? rift::Bytes() : keys.end,
                                        .single_key = keys.is_single,
                                        .resume = *position};
  const auto pattern = detail::read_of(name_, {.deadline = options.deadline});
  return Access::call<Watch>(core_, [core = core_, wanted, pattern](const Call<Watch>::Callback& done) {
    const rift::client::Batch batch(core->runner(), pattern);
    const auto feed = std::make_shared<Feed>(batch.runner, wanted);
    const auto hand_over = [weak = std::weak_ptr(core), feed, done](const Answer<Changes>& begun) {
      if (!begun.is_done()) return done(Access::failed<Watch>(begun.error()));
      std::shared_ptr<detail::Core> alive = weak.lock();
      if (alive == nullptr) return done(Access::failed<Watch>(detail::error_of(rift::client::Runner::closing())));
      done(Access::done(Access::watch(std::make_shared<detail::Watching>(std::move(alive), feed))));
    };
    const auto begin = [batch, feed, hand_over,
                        is_single = wanted.single_key](const rift::topology::Keyspace& keyspace) {
      const std::size_t partitions = is_single ? 1 : keyspace.partitions.size();
      batch.runner.answer({},
                          [=, until = batch.until](const rift::Answer&) { feed->begin(partitions, until, hand_over); });
    };
    rift::client::with_keyspace(batch, begin, [done](const rift::Answer& from) { done(Access::failed<Watch>(from)); });
  });
}

Answer<Watch> Keyspace::watch(const Range& range, const WatchOptions& options) const {
  return async_watch(range, options).wait();
}

Call<Changes> Watch::async_next(Duration wait) const {
  return Access::call<Changes>(state_->core, [state = state_, wait](Call<Changes>::Callback done) {
    const rift::Time until = rift::steady_now() + rift::client::bounded(std::max(wait, Duration::zero()));
    state->core->runner().answer(
        {}, [feed = state->feed, until, done = std::move(done)](const rift::Answer&) { feed->next(until, done); });
  });
}

std::string Watch::position() const { return state_->feed->position(); }

}  // namespace riftkv
