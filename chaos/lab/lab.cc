#include "chaos/lab/lab.h"

#include <future>
#include <random>
#include <thread>

#include <fmt/core.h>

#include "chaos/lab/gate.h"
#include "chaos/lab/observer.h"
#include "chaos/lab/prepare.h"
#include "chaos/lab/routes.h"
#include "chaos/live/live_store.h"
#include "chaos/live/local_cluster.h"
#include "chaos/live/node_watch.h"

namespace rift::chaos::lab {
namespace {

constexpr Duration scene_period = std::chrono::milliseconds(250);
constexpr int token_words = 4;  // of 32 bits

std::string random_hex(int words) {
  std::random_device device;
  std::string text;
  for (int i = 0; i < words; ++i) text += fmt::format("{:08x}", device());
  return text;
}

}  // namespace

class Lab::Impl {
 public:
  explicit Impl(LabOptions options) : options_(std::move(options)) {}
  ~Impl() {
    is_stopping_ = true;
    feed_.close();
    web_.reset();
  }

  Result<void> open() {
    const Remote remote(options_.dir, options_.flag);
    const Situation situation = TRY(remote.look());
    if (!situation.is_whole())
      return fail(Code::not_ready, "the lab needs a cluster without active faults, but " + in_words(situation));
    const cluster::Plan plan = TRY(cluster::read_plan(options_.dir));
    const auto endpoints = live::direct_endpoints(plan);
    Prepared prepared = TRY(prepare(endpoints, options_.file));
    keys_ = TRY(Keys::connect(endpoints));
    store_ = TRY(live::LiveStore::connect(live::client_endpoints(plan), {}, observer_mail_, clock_));
    observer_.emplace(Observer::Options{.keyspaces = prepared.keyspaces,
                                        .map = prepared.map,
                                        .desk = {.situation = situation, .settings = prepared.settings},
                                        .key_prefix = key_prefix_},
                      *store_);
    watch_.emplace(endpoints);
    const Rerun::Options rerun{
        .binary = options_.binary, .out = options_.out, .out_word = options_.quote(options_.out)};
    const Operator::Options options{.remote = remote,
                                    .situation = situation,
                                    .keyspaces = prepared.keyspaces,
                                    .map = prepared.map,
                                    .settings = prepared.settings,
                                    .rerun = rerun};
    operator_thread_ = std::jthread([this, options](const std::stop_token& stop) { operate(options, stop); });
    return listen(std::move(prepared.lessons), Rerun::report_path(rerun));
  }

  std::string url() const { return fmt::format("http://127.0.0.1:{}/?token={}", web_->port(), token_); }

  void run(const std::function<bool()>& is_stopped) {
    for (Time next_scene = clock_.now();;) {
      if (clock_.now() >= next_scene) {
        if (is_stopped()) return;
        next_scene = std::max(next_scene, clock_.now() - scene_period) + scene_period;
        show();
      }
      const Time wake = std::min(next_scene, observer_->run_due(clock_.now()));
      for (Task& task : observer_mail_.take(wake - clock_.now())) task();
    }
  }

 private:
  Result<void> listen(std::vector<experiment::Experiment> lessons, std::string report_path) {
    routes_.emplace(Routes::Options{
        .with_operator =
            [this](auto work) { return call(operator_mail_, [this, work] { return work(*operator_, clock_.now()); }); },
        .with_scene =
            [this](auto work) { return call(observer_mail_, [this, work] { return work(observer_->scene()); }); },
        .feed = feed_,
        .keys = *keys_,
        .lessons = std::move(lessons),
        .report_path = std::move(report_path),
        .key_prefix = key_prefix_,
        .flag = options_.flag,
        .quote = options_.quote});
    web_ = TRY(Web::create({.port = options_.port,
                            .gate = [this](const WebRequest& request) { return pass_gate(request, token_); },
                            .handler = [this](const WebRequest& request) { return routes_->answer(request); }}));
    return {};
  }

  // Runs `work` on the thread of the mailbox, and waits for it unless the lab ends.
  Result<std::string> call(live::Mailbox& mailbox, std::function<Result<std::string>()> work) const {
    std::packaged_task task(std::move(work));
    auto result = task.get_future();
    mailbox.post(std::move(task));
    while (result.wait_for(scene_period) != std::future_status::ready) {
      if (is_stopping_) return fail(Code::not_ready, "the lab is shutting down");
    }
    return result.get();
  }

  void operate(const Operator::Options& options, const std::stop_token& stop) {
    operator_.emplace(options);
    while (!stop.stop_requested()) {
      operator_->tick(clock_.now());
      observer_mail_.post(
          [this, desk = operator_->desk()]() mutable { observer_->take(std::move(desk), clock_.now()); });
      for (Task& task : operator_mail_.take(scene_period)) task();
    }
    if (const auto cleaned = options_.is_guest ? operator_->clean_up(clock_.now()) : Commands(); !cleaned)
      std::fputs(fmt::format("a fault injected by the lab may still be active: {}\n", cleaned.error().detail).c_str(),
                 stderr);
    operator_.reset();
  }

  void show() {
    observer_->look(watch_->statuses(), clock_.now());
    const Scene& scene = observer_->scene();
    feed_.publish(to_json(scene), state_in_words(scene));
    std::map<std::string, NodeId> leaders;
    for (const auto& keyspace : scene.keyspaces) {
      if (const auto leader = scene.leader(keyspace.name)) leaders[keyspace.name] = *leader;
    }
    if (std::exchange(leaders_, leaders) != leaders)
      operator_mail_.post([this, leaders] { operator_->set_leaders(leaders); });
  }

  const LabOptions options_;
  const std::string token_ = random_hex(token_words);
  // The judge must know every write of the load's keys, so no earlier lab may have used them.
  const std::string key_prefix_ = options_.is_guest ? "lab-" + random_hex(1) + "/" : "lab/";
  const live::RunClock clock_;
  std::atomic<bool> is_stopping_ = false;
  // Keep the order: each is destroyed before those that its threads use.
  live::Mailbox observer_mail_;
  live::Mailbox operator_mail_;
  Feed feed_;
  std::optional<Keys> keys_;
  std::optional<Observer> observer_;
  std::map<std::string, NodeId> leaders_;  // as the operator knows them
  std::unique_ptr<live::LiveStore> store_;
  std::optional<live::NodeWatch> watch_;
  std::optional<Operator> operator_;  // exists on its thread only
  std::jthread operator_thread_;
  std::optional<Routes> routes_;
  std::unique_ptr<Web> web_;
};

Lab::Lab(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Lab::~Lab() = default;

Result<std::unique_ptr<Lab>> Lab::open(LabOptions options) {
  auto impl = std::make_unique<Impl>(std::move(options));
  TRY(impl->open());
  return std::unique_ptr<Lab>(new Lab(std::move(impl)));
}

std::string Lab::url() const { return impl_->url(); }
void Lab::run(const std::function<bool()>& is_stopped) { impl_->run(is_stopped); }

}  // namespace rift::chaos::lab
