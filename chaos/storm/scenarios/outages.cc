// A run of `rift sim --with outages` checks availability. In each round, faults strike and stay.
// An operator may then follow a guide, and another fault may strike. After each of these steps, an
// audit compares all requests and health checks with the model (availability/model.h). In the end
// the cluster gets its nodes back, and must equal a new one. Odd seeds have regions.
// With `--with residency`, all seeds have regions, and the keyspaces have replicas per region.
#include <fmt/format.h>

#include "chaos/storm/availability/procedures.h"
#include "chaos/storm/availability/residency.h"
#include "chaos/storm/availability/scars.h"
#include "chaos/storm/availability/transaction_costs.h"

namespace rift::chaos::storm {
namespace {

using namespace std::chrono_literals;

constexpr Duration storm_time_per_outage = 3s;  // of RunOptions::storm
constexpr std::uint32_t spare_ids = 8;          // of each region

// Returns the number of nodes in each region.
std::vector<std::uint32_t> draw_region_sizes(Rng& random, std::uint32_t nodes) {
  const std::vector<std::vector<std::uint32_t>> shapes = {{1, 1, 1}, {3, 1}, {3, 1, 1}, {3, 2, 1},
                                                          {3, 3},    {3, 2}, {3, 3, 3}};
  if (nodes == 0) return shapes[random.below(shapes.size())];
  const std::uint32_t regions = nodes >= 9 && random.chance(0.7) ? 3 : 2;
  std::vector<std::uint32_t> sizes(regions, std::min(3U, nodes / regions));
  // The first region gets most of the others.
  for (std::uint32_t n = regions * sizes.front(); n < nodes; ++n) ++sizes[random.below(regions + 1) % regions];
  return sizes;
}

sim::Cluster::Options draw_outage_cluster(Rng& random, const RunOptions& options) {
  sim::Cluster::Options cluster;
  cluster.nodes = options.nodes > 0 ? options.nodes : 3 + static_cast<std::uint32_t>(random.below(3));
  cluster.disk = {.keeps_lineage = false, .keeps_tombstones = false, .make_store = options.make_store};
  cluster.check_invariants = options.seed % 16 < 2;  // the other scenarios pay for that
  cluster.tests_disks = true;
  cluster.cp.spread_after = 2s;
  cluster.ap = {.compare_every = 2s, .purge_after = 1s};
  if (options.seed % 2 == 0 && options.extra != Extra::residency) return cluster;
  const std::vector<std::uint32_t> sizes = draw_region_sizes(random, options.nodes);
  const Duration longest = random.chance(0.3) ? 200ms : 40ms;
  fault::Geography& geography = cluster.network.geography;
  cluster.nodes = 0;
  for (std::uint32_t i = 0; i < sizes.size(); ++i) {
    fault::Region region{.name = fmt::format("r{}", i + 1), .nodes = {}};
    for (std::uint32_t n = 0; n < sizes[i]; ++n) region.nodes.emplace_back(++cluster.nodes);
    for (std::uint32_t n = 0; n < spare_ids && options.nodes == 0; ++n) region.nodes.emplace_back(10 * (i + 1) + n);
    for (const fault::Region& other : geography.regions)
      geography.round_trips[{other.name, region.name}] = random.between(longest / 4, longest);
    geography.regions.push_back(std::move(region));
  }
  return cluster;
}

// `carts` has a replica on every node. Only `bank` can have transactions across partitions.
std::vector<topology::KeyspaceSpec> draw_outage_keyspaces(Rng& random, const sim::Cluster::Options& cluster) {
  const bool has_regions = !cluster.network.geography.regions.empty();
  const auto any = [&](std::vector<Level> levels) { return levels[random.below(levels.size())]; };
  const Level read = has_regions ? Level::local_majority : any({Level::one, Level::majority});
  const Level write = has_regions ? any({Level::local_majority, Level::local_majority, Level::each_majority})
                                  : any({Level::majority, Level::majority, Level::majority, Level::all});
  const Level level = any({Level::one, Level::majority});
  return {{.name = "bank", .mode = Mode::cp, .copies = 3, .partitions = random.chance(0.7) ? 2U : 1U},
          {.name = "carts", .mode = Mode::ap, .copies = cluster.nodes, .partitions = 1, .read = read, .write = write},
          {.name = "likes", .mode = Mode::ap, .copies = 3, .partitions = 1, .read = level, .write = level},
          {.name = "locks",
           .mode = Mode::cp,
           .copies = std::min(cluster.nodes, 5U),
           .leader_region = has_regions ? "r1" : ""}};
}

// Gives the keyspaces of a large cluster few replicas of many partitions, so most nodes hold some.
void spread_thinly(std::vector<topology::KeyspaceSpec>& keyspaces, const sim::Cluster::Options& cluster) {
  const auto regions = static_cast<std::uint32_t>(cluster.network.geography.regions.size());
  for (topology::KeyspaceSpec& spec : keyspaces) {
    if (spec.name == "carts") spec.copies = std::min(cluster.nodes, regions > 0 ? 3 * regions : 5);
    if (spec.name != "locks") spec.partitions = std::max(2U, cluster.nodes / (2 * spec.copies));
  }
}

class OutageRun {
 public:
  OutageRun(Run& run, sim::Cluster& cluster) : run_(run), cluster_(cluster) {}

  void play() {
    const auto play_rounds = [this](Time) {
      auto played = procedures_.finish();
      first_ = procedures_.survey();
      if (played) played = residency_.check_at_rest(first_.catalog);
      audit_.start_load();
      for (Duration spent{}; spent < run_.options.storm && played && run_.result.passed();
           spent += storm_time_per_outage)
        played = play_round();
      audit_.stop_load();
      if (played && run_.result.passed()) played = demand_no_scars();
      if (played && run_.result.passed()) played = check_costs();
      if (!played) run_.result.failures.push_back(played.error().detail);
    };
    run_.play({.actors = {actor_of(audit_), actor_of(procedures_)}, .run_until = play_rounds, .judge = [] {}});
  }

 private:
  Audit::Service audit(const std::string& when) {
    Audit::Service service = audit_.run(when, procedures_.survey());
    if (const auto kept = residency_.check(situation_.map()); !kept)
      run_.result.failures.push_back(when + ": " + kept.error().detail);
    return service;
  }

  // The guides send an operator to mend a partial partition first.
  Result<void> play_round() {
    Rng& random = run_.world.random();
    const bool has_procedure = random.chance(0.8);
    const std::uint64_t faults = has_procedure ? random.below(4) : 1 + random.below(3);
    for (std::uint64_t i = 0; i < faults; ++i) situation_.inject(/*may_be_partial=*/!has_procedure);
    run_.world.run_for(adapt_time);
    audit_.choose_sample();
    const Audit::Service before = audit("under lasting faults");
    if (has_procedure && run_.result.passed()) follow_a_guide(before);
    const bool is_aimed = has_procedure && random.chance(0.5) && situation_.kill_beside_new_disk();
    if (run_.result.passed() && (is_aimed || random.chance(0.5))) {
      if (!is_aimed) situation_.inject(/*may_be_partial=*/true);
      run_.world.run_for(adapt_time);
      audit("after a further fault");
    }
    if (!run_.result.passed()) return {};
    situation_.heal();
    TRY(procedures_.finish());
    situation_.forget_procedures();
    return residency_.check_at_rest(situation_.map());
  }

  void follow_a_guide(const Audit::Service& before) {
    audit_.watch_load();
    situation_.begin_procedure();
    const std::string when = "after the procedure " + procedures_.run_one();
    situation_.end_procedure();
    const Audit::Service after = audit(when);
    audit_.check_service_kept(before, after);
  }

  Result<void> demand_no_scars() {
    TRY(procedures_.regrow(first_.catalog));
    TRY(procedures_.finish());
    std::string scar = find_scar(first_, procedures_.survey());
    for (const Time end = run_.world.now() + 20s; !scar.empty() && run_.world.now() < end;
         scar = find_scar(first_, procedures_.survey()))
      run_.world.run_for(1s);
    if (!scar.empty())
      return fail(Code::invalid, "with all its nodes back, the cluster differs from a new one: " + scar);
    return delete_everything(cluster_, audit_, situation_.map());
  }

  // Its result hardly depends on the faults before, so few seeds pay for it.
  Result<void> check_costs() {
    if (run_.options.seed % 10 != 4) return {};
    const bool fills_records = run_.options.seed % 200 == 24;
    return check_transaction_costs(cluster_, audit_, situation_.running_members().front(), fills_records);
  }

  Run& run_;
  sim::Cluster& cluster_;
  Situation situation_{run_, cluster_};
  Audit audit_{run_, cluster_, situation_};
  Procedures procedures_{run_, cluster_, situation_, audit_};
  Residency residency_{cluster_};
  health::Survey first_;
};

}  // namespace

Result<void> play_outages(Run& run) {
  const sim::Cluster::Options shape = draw_outage_cluster(run.world.random(), run.options);
  sim::Cluster& cluster = run.make_cluster(shape);
  auto keyspaces = draw_outage_keyspaces(run.world.random(), shape);
  if (run.options.nodes > 0) spread_thinly(keyspaces, shape);
  if (run.options.extra == Extra::residency) place_by_region(keyspaces, shape, run.world.random());
  TRY(run.set_up(keyspaces));
  OutageRun(run, cluster).play();
  return {};
}

}  // namespace rift::chaos::storm
