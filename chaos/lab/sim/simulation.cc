#include "chaos/lab/sim/simulation.h"

#include <fmt/format.h>

#include "base/hash.h"
#include "base/node_list.h"
#include "chaos/experiment/file.h"
#include "chaos/lab/sim/raft_json.h"
#include "history/lines.h"

namespace rift::chaos::lab {
namespace {

constexpr Duration look_period = std::chrono::milliseconds(250);
constexpr std::size_t recent_operations_max = 5000;

std::vector<topology::KeyspaceSpec> cp_first(std::vector<topology::KeyspaceSpec> keyspaces) {
  std::stable_partition(keyspaces.begin(), keyspaces.end(), [](const auto& it) { return it.mode == Mode::cp; });
  return keyspaces;
}

}  // namespace

// The cluster is made from the file that the journal writes, so `rift chaos run` makes the same.
Result<std::unique_ptr<Simulation>> Simulation::create(const Options& options) {
  Situation whole{.geography = options.file.geography};
  for (std::uint32_t n = 1; n <= options.file.founders(); ++n) whole.nodes.push_back(NodeId(n));
  Journal journal;
  journal.note(whole, Time());
  journal.note(options.settings, Time());
  const auto saved = TRY(
      experiment::parse_experiment(journal.as_exact_experiment(cp_first(options.file.keyspaces), Time()), "the lab"));
  auto system = std::make_unique<run::SimSystem>(options.seed);
  system->skip_internal_checks();
  TRY(system->set_up(saved));
  system->zero_clock();
  std::unique_ptr<Simulation> made(new Simulation(options, std::move(system), std::move(journal)));
  Operator& it = made->operator_;
  if (options.plays_file) TRY(options.only_asks ? it.ask(options.file, Time()) : it.play(options.file, Time()));
  made->look();
  return made;
}

Simulation::Simulation(const Options& options, std::unique_ptr<run::SimSystem> system, Journal journal)
    : seed_(options.seed),
      system_(std::move(system)),
      map_(std::make_shared<topology::Catalog>(*system_->cluster().catalog())),
      journal_(std::move(journal)),
      injector_(*system_, journal_, [this] { next_instant(); }),
      disks_(system_->cluster(), *map_),
      wiretap_(*map_),
      operator_({.injector = injector_,
                 .situation = injector_.situation(),
                 .keyspaces = cp_first(options.file.keyspaces),
                 .map = map_,
                 .settings = options.settings}),
      observer_({.keyspaces = cp_first(options.file.keyspaces),
                 .map = map_,
                 .desk = operator_.desk(),
                 .key_prefix = load::traffic_key_prefix,
                 .audit_store = &disks_,
                 .read_losses =
                     [this](const Lanes::Row& log, const std::string& cursor, LossLogs::Done done) {
                       system_->cluster()
                           .node(log.second)
                           .admin()
                           .conflicts(log.first, cursor, LossLogs::page_rows_max, std::move(done));
                     },
                 .on_end = [this](const history::Operation& op) { note(op); },
                 .on_request = [this](const load::SingleRequest& request) { return announce(request); }},
                clients_) {
  if (const auto& first = observer_.scene().keyspaces.front(); first.mode == Mode::cp)
    raft_.emplace(*this, *map_->find(first.name));
  journal_.note(operator_.desk().settings, Time());
  system_->cluster().network().tap([this](NodeId from, NodeId to, const Bytes& frame, std::optional<Duration> takes) {
    wiretap_.note({from, to}, frame, now(), takes);
    look_at_raft();
  });
}

Simulation::RaftParts::RaftParts(Simulation& simulation, const topology::Keyspace& keyspace)
    : group(simulation.system_->cluster(), keyspace),
      events(group),
      split_vote(group, simulation.injector_, events, [&simulation] { return simulation.now(); }) {}

void Simulation::Clients::submit(const load::Ask& ask, Done done) {
  simulation_.system_->store().submit(ask, [this, request = ask.request, invoke = simulation_.now(),
                                            done = std::move(done)](const Response& response, Time now) {
    if (simulation_.raft_) simulation_.raft_->events.note_response(request, invoke, response);
    done(response, now);
  });
}

void Simulation::run_until(Time time) {
  while (now() < time) {
    pass(std::min(time, next_look_));
    if (now() >= next_look_) look();
  }
}

Time Simulation::next_event() const {
  const Duration idle = system_->world().next_event() - system_->world().now();
  const Time next = std::min(now() + std::min(idle, next_look_ - now()), observer_.next_due());
  return std::max<Time>(std::chrono::ceil<Instant>(next), now() + Instant(1));
}

// Operations that are due at `until` start later: as in an experiment, faults come first.
void Simulation::pass(Time until) {
  while (now() < until) {
    const Time due = std::min(until, observer_.run_due(now()));
    const bool is_following = std::ranges::any_of(wiretap_.trails, &Trail::is_open);
    system_->run_until(is_following ? std::min(due, next_event()) : due);
    if (!is_following) continue;
    for (Trail& trail : wiretap_.trails) {
      if (trail.awaits_commit()) trail.note_status(system_->cluster().status(trail.coordinator()), now());
      if (!trail.request().is_transfer()) continue;
      for (const std::string& key : {trail.request().key, trail.request().to})
        trail.note_intents(key, disks_.intents(topology::place(trail.keyspace(), key)), now());
    }
  }
}

void Simulation::next_instant() {
  wiretap_.drop_in_flight(injector_.situation(), now());
  pass(now() + Instant(1));
  look_at_raft();
}

void Simulation::look_at_raft() {
  if (raft_) raft_->events.look(now());
}

std::string Simulation::raft_json() const { return raft_ ? lab::raft_json(raft_->group, raft_->events) : "null"; }

std::map<NodeId, NodeStatus> Simulation::statuses() const {
  std::map<NodeId, NodeStatus> all;
  for (const NodeId node : injector_.situation().nodes) {
    if (!holds(injector_.situation().stopped(), node)) all[node] = system_->cluster().status(node);
  }
  return all;
}

void Simulation::look() {
  next_look_ += look_period;
  observer_.look(statuses(), now());
  for (Trail& trail : wiretap_.trails) trail.note_copies(disks_.copies(trail.keyspace(), trail.request().key), now());
  operator_.set_leaders(observer_.scene().leaders());
  look_at_raft();
  if (raft_) raft_->split_vote.tick();
  operator_.tick(now());
  take_desk();
  const auto send_for_lesson = [this](const load::SingleRequest& request, const auto& done) {
    request.is_transfer() ? send_followed(request, done) : send(request, done);
  };
  for (Cue cue; !(cue = observer_.direct_lesson(send_for_lesson)).empty(); take_desk()) operator_.follow(cue, now());
}

void Simulation::take_desk() {
  const Desk& before = observer_.scene().desk;
  const Desk& desk = operator_.desk();
  const bool is_new_situation = desk.situation != before.situation;
  if (raft_ && is_new_situation) {
    const Situation& situation = injector_.situation();
    raft_->events.note_situation(situation, situation.is_whole() ? "All faults are healed." : as_sentence(situation),
                                 now());
  }
  if (desk.settings != before.settings || is_new_situation) next_instant();
  journal_.note(desk.settings, now());
  observer_.take(desk, now());
  if (is_new_situation) observer_.look_for_elections(statuses(), now());
}

// The judge looks four times a second. In slow motion, roles must change at the very moment.
Scene Simulation::scene() const {
  Scene current = observer_.scene();
  current.now = now();
  current.statuses = statuses();
  if (followed_) current.transfer = followed_;
  if (current.stage) disks_.read_copies(*current.stage);
  return current;
}

void Simulation::note(const history::Operation& op) {
  ++operations_;
  history_hash_ =
      xxh3_64(fmt::format("{} {} {} {} {} {}", history_hash_, op.complete.time_since_epoch().count(), op.key.view(),
                          op.value ? op.value->view() : "", op.version.view(), to_string(op.code)));
  if (recent_.size() == recent_operations_max) recent_.pop_front();
  recent_.push_back(op);
}

std::string Simulation::digest() const { return fmt::format("{:016x}", history_hash_ ^ system_->world().trace_hash()); }

Result<std::string> Simulation::act(const std::string& call, const Body& body) {
  operator_.set_leaders(scene().leaders());
  auto done = carry_out(call, body);
  take_desk();
  if (done) next_instant();
  return done;
}

Result<std::string> Simulation::carry_out(const std::string& call, const Body& body) {
  if (call == "key") return use_key(body);
  if (call == "follow") return follow(body);
  if (call == "split-vote") return split_vote();
  return done_json(TRY(operate(operator_, call, body, now())));
}

Result<std::string> Simulation::split_vote() {
  if (!raft_) return fail(Code::invalid, "a split vote needs a cp keyspace");
  TRY(raft_->split_vote.begin(statuses()));
  operator_.tick(now());
  return done_json({});
}

std::optional<Result<std::string>> Simulation::inspect(const std::string& call, const Body& body) {
  if (call == "why") return answer_why(observer_.scene(), body);
  if (call == "copies") return show_copies(body);
  if (call == "node") return show_node(body);
  std::string text;
  if (call == "experiment") {
    text = fmt::format("# `rift chaos run FILE --on sim` repeats the lab's history.\nseed = {}\n{}", seed_,
                       journal_.as_exact_experiment(observer_.scene().keyspaces, now()));
  } else if (call == "history") {
    history::HistoryWriter writer([&text](std::string_view line) { text += line; });
    for (const history::Operation& op : recent_) writer.completed(op);
  } else {
    return std::nullopt;
  }
  return Result<std::string>("{\"text\":" + json_string(text) + "}");
}

Result<std::string> Simulation::show_copies(const Body& body) {
  const topology::Keyspace* keyspace = map_->find(TRY(body.text("keyspace")));
  const std::string key = TRY(body.text("key"));
  if (keyspace == nullptr) return fail(Code::unknown_keyspace, "there is no such keyspace");
  if (key.empty()) return fail(Code::invalid, "a key is required");
  return copies_json(disks_.copies(*keyspace, key), *keyspace);
}

Result<std::string> Simulation::show_node(const Body& body) {
  const NodeId node = TRY(body.node("node", injector_.situation().nodes));
  return replicas_json(
      scene(), node, [&](const ReplicaStatus& replica) { return disks_.rows(node, replica).value_or(ReplicaRows()); });
}

}  // namespace rift::chaos::lab
