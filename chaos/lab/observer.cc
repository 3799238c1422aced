#include "chaos/lab/observer.h"

#include "history/record.h"

namespace rift::chaos::lab {
namespace {

constexpr std::size_t listed_losses_max = 50;
constexpr std::size_t bands_max = 120;
constexpr std::size_t audits_per_look_max = 100;
constexpr Duration audit_timeout = std::chrono::seconds(1);
// A cart is audited once nobody has used it for this long, so that audits do not repair the copies
// that clients are about to read.
constexpr Duration cart_quiet = std::chrono::milliseconds(500);
// Until this long after the heal, a slow response may be due to the fault.
constexpr Duration aftermath = std::chrono::seconds(5);

// A client reads a cart before it adds an item, unless the cart is a set.
bool is_one_request(const history::Operation& op, const topology::Keyspace& keyspace) {
  return op.kind != history::Kind::add || keyspace.merge == topology::Merge::set;
}

}  // namespace

Observer::Observer(Options options, load::Store& store)
    : options_(std::move(options)),
      audit_store_(options_.audit_store != nullptr ? *options_.audit_store : store),
      scene_{
          .keyspaces = options_.keyspaces, .desk = options_.desk, .lanes = Lanes(slow_after(options_.desk.situation))},
      loss_logs_(options_.read_losses,
                 [this](const std::string& keyspace, const ConcurrentLoss& loss) {
                   if (const auto lost = judge_.note_loss(keyspace, loss)) count(*lost);
                 }),
      traffic_({.nodes = options_.desk.situation.nodes,
                .keyspaces = options_.keyspaces,
                .key_prefix = options_.key_prefix,
                .on_begin = [this](const auto& asked, const auto& keyspace) { return on_begin(asked, keyspace); }},
               store) {
  set_load(Time());
}

Time Observer::run_due(Time now) {
  traffic_.run_due(now);
  return next_due();
}

void Observer::set_load(Time now) {
  Settings settings = scene_.desk.settings;
  settings.rate *= scene_.load_share;
  traffic_.set(std::move(settings), now);
}

load::ActionDone Observer::on_begin(const history::Operation& asked, const topology::KeyspaceSpec& keyspace) {
  const Lanes::Row row{keyspace.name, asked.node};
  scene_.lanes.open(row, asked.invoke);
  return [this, row, index = judge_.begin(asked, keyspace)](history::Operation op, const caller::Operation& request,
                                                            const Response& response) {
    op.index = op.process = index;
    scene_.lanes.close(row, op.invoke, op.complete);
    on_end({.op = op, .request = request, .response = response, .missed = judge_.end(op)});
  };
}

void Observer::on_end(Ended ended) {
  const topology::Keyspace& keyspace = *options_.map->find(ended.op.keyspace.str());
  // A request that began before the heal may end after it, for the earlier reason.
  const bool is_older = scene_.healed && ended.op.invoke < *scene_.healed;
  const Situation& situation = is_older ? before_heal_ : scene_.desk.situation;
  const fault::Nodes& owners = topology::place(keyspace, ended.op.key).owners;
  // A new leader needs a round trip to be known everywhere, and to commit its first entry.
  ended.met_election = ended.op.invoke - situation.geography.longest_round_trip() <= elections_[keyspace.name].end &&
                       ended.request.level != Level::all &&
                       2 * situation.reached_by(ended.op.node, owners).size() > owners.size();
  scene_.lanes.add({keyspace.name, ended.op.node}, ended.op.complete, mark_of(ended, situation),
                   [&] { return explain(ended, {.mode = keyspace.mode, .owners = owners, .situation = situation}); });
  if (!situation.geography.empty() && history::is_answered(ended.op) && is_one_request(ended.op, keyspace))
    scene_.times.note({keyspace.name, situation.geography.region_of(ended.op.node), history::is_write(ended.op)},
                      ended.op.invoke, ended.op.complete);
  measures_.note(ended.op, scene_);
  const bool is_calm =
      scene_.bands.empty() || ended.op.invoke - aftermath > scene_.bands.back().to.value_or(Time::max());
  // With regions, a request may time out before it counts as slow.
  const Duration limit = history::is_answered(ended.op) ? slow_after(situation) : slow_answer;
  if (is_calm) backoff_.note(ended.op.complete - ended.op.invoke > limit);
  if (options_.on_end) options_.on_end(ended.op);
}

// An election that began and ended between two looks shows in the leader's term.
void Observer::note_elections(Time now) {
  for (const topology::KeyspaceSpec& keyspace : scene_.keyspaces) {
    Election& election = elections_[keyspace.name];
    const auto leader = scene_.leader(keyspace.name);
    const Term term = leader ? scene_.replica(keyspace.name, *leader)->term : election.term;
    if (std::exchange(election.term, term) != term || election.end == Time::max()) election.end = now;
    if (!scene_.electors(keyspace.name).empty()) election.end = Time::max();
  }
}

// The scene keeps the statuses of the last look, because the next look compares its own with them.
void Observer::look_for_elections(std::map<NodeId, NodeStatus> statuses, Time now) {
  scene_.statuses.swap(statuses);
  note_elections(now);
  scene_.statuses.swap(statuses);
}

Cue Observer::direct_lesson(const SendSingle& send) {
  if (scene_.desk.playing != transfer_lesson) return {};
  if (!lesson_) {
    auto made = TransferLesson::create(*options_.map->find(scene_.keyspaces.front().name));
    if (!made) return {.error = made.error().detail, .fresh_starts = scene_.desk.fresh_starts};
    lesson_ = std::move(*made);
  }
  Cue cue = lesson_->go_on(scene_, send);
  cue.fresh_starts = scene_.desk.fresh_starts;
  scene_.transfer = lesson_->transfer();
  return cue;
}

void Observer::finish_lesson() {
  scene_.finished = scene_.desk.playing;
  scene_.measured = lesson_ ? lesson_->measured() : measures_.sentences(scene_.finished, scene_);
  if (!scene_.measured.empty()) return;
  for (const auto& keyspace : scene_.keyspaces) scene_.measured.push_back(service_in_words(scene_, keyspace));
}

void Observer::take(Desk desk, Time now) {
  if (!scene_.desk.playing.empty() && desk.playing.empty() && desk.played >= desk.length) finish_lesson();
  const Desk before = std::exchange(scene_.desk, std::move(desk));
  const Situation& situation = scene_.desk.situation;
  const bool is_fresh = scene_.desk.fresh_starts != before.fresh_starts;
  if (situation != before.situation) {
    // The faults of one experiment count together.
    const bool was_calm =
        before.situation.is_whole() && (!scene_.healed || (scene_.agreed_after && before.playing.empty()));
    // Between regions, the calm start of a lesson has costs too, and its report counts them.
    if (was_calm && (before.playing.empty() || situation.geography.empty())) begin_counting();
    before_heal_ = before.situation;
    loss_logs_.note_clocks(before.situation, now);
    scene_.healed = situation.is_whole() ? std::optional(now) : std::nullopt;
    scene_.agreed_after.reset();
    if (!scene_.bands.empty() && !scene_.bands.back().to) scene_.bands.back().to = now;
    if (!situation.is_whole()) scene_.bands.push_back({.from = now, .to = {}, .words = in_words(situation)});
    note_elections(now);
  }
  set_load(now);
  if (!is_fresh) return;
  begin_counting();
  measures_ = Measures();
  lesson_.reset();
  scene_.transfer.reset();
  scene_.finished.clear();
  scene_.measured.clear();
}

void Observer::begin_counting() {
  scene_.lanes.reset_totals();
  scene_.lost.clear();
  if (scene_.healed) losses_since_ = scene_.now;
  scene_.healed.reset();
  scene_.agreed_after.reset();
  scene_.has_dropped_carts = false;
  scene_.counted_since = scene_.now;
}

void Observer::look(std::map<NodeId, NodeStatus> statuses, Time now) {
  scene_.now = now;
  scene_.earlier_commits.clear();
  for (const auto& [node, status] : std::exchange(scene_.statuses, std::move(statuses))) {
    for (const ReplicaStatus& replica : status.replicas) {
      LogIndex& commit = scene_.earlier_commits[replica.partition];
      commit = std::max(commit, replica.commit);
    }
  }
  std::erase_if(scene_.bands, [&](const Scene::Band& band) {
    return band.to && second_of(*band.to) <= second_of(now) - lane_seconds;
  });
  while (scene_.bands.size() > bands_max) scene_.bands.pop_front();
  note_elections(now);
  if (scene_.do_copies_agree()) {
    if (scene_.healed && !scene_.agreed_after) scene_.agreed_after = now - *scene_.healed;
    audit_carts();
    if (loss_logs_.catch_up(scene_)) logs_read_until_ = now - cart_quiet;
  }
  judge_.check();
  if (judge_.forget(logs_read_until_) > 0) scene_.has_dropped_carts = true;
  scene_.are_losses_known = scene_.healed && !scene_.has_dropped_carts && logs_read_until_ > *scene_.healed &&
                            judge_.is_audited_until(*scene_.healed);
  scene_.checked = judge_.checked();
  scene_.wrong = judge_.wrong();
  measures_.look(scene_);
  if (options_.backs_off) scene_.load_share = backoff_.look(now);
  set_load(now);
}

// A read of an ap cart asks all owners: an item is lost only if the winning version lacks it.
void Observer::audit_carts() {
  for (const Judge::Audit& audit : judge_.due_audits(scene_.now - cart_quiet, audits_per_look_max)) {
    const caller::Operation read{.keyspace = audit.place.first,
                                 .level = audit.mode == Mode::ap ? Level::all : Level::majority,
                                 .key = Bytes(audit.place.second),
                                 .deadline = audit_timeout};
    audit_store_.submit(
        {.node = scene_.desk.situation.nodes.front(), .request = read}, [this, audit](const Response& response, Time) {
          const bool is_read = response.outcome == Outcome::done && !response.receipt.degraded;
          const std::string cart = history::value_in(response).value_or("").str();
          for (const LostWrite& lost : judge_.end_audit(audit, is_read ? std::optional(cart) : std::nullopt))
            count(lost);
        });
  }
}

void Observer::count(const LostWrite& lost) {
  const history::Operation& write = lost.write;
  if (write.complete < losses_since_) return;
  scene_.lanes.add({write.keyspace.str(), write.node}, write.complete, Mark::lost, [&] { return explain(lost); });
  if (scene_.lost.size() < listed_losses_max) scene_.lost.push_back(lost);
}

}  // namespace rift::chaos::lab
