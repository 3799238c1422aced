#include "chaos/sim/sim_node.h"

#include <fmt/format.h>

#include "base/assert.h"
#include "node/node.h"

namespace rift::chaos::sim {
namespace {

// Passes the log of the node to the narrator, with the node's name and the virtual time.
class NarratedLog final : public Log {
 public:
  NarratedLog(World& world, NodeId id)
      : Log(world.is_narrated() ? LogLevel::info : LogLevel::off), world_(world), id_(id) {}
  void write(LogLevel, std::string_view event, std::string_view text) override {
    world_.tell(fmt::format("{}  {} {}", to_string(id_), event, text));
  }

 private:
  World& world_;
  NodeId id_;
};

// Measured on RocksDB: 57 ms for 230,000 rows.
constexpr Duration read_time_per_row = std::chrono::nanoseconds(250);

SimDisk::Options of_node(SimDisk::Options disk, NodeId node) {
  disk.node = node;
  return disk;
}

}  // namespace

SimNode::SimNode(World& world, SimNetwork& network, const Options& options)
    : world_(world),
      network_(network),
      options_(options),
      disk_(world, of_node(options.disk, options.id), &fuse_),
      log_(std::make_unique<NarratedLog>(world, options.id)) {
  disk_.observe_tombstones([this](env::Table table, std::size_t rows) { charge_for_tombstones(table, rows); });
}

SimNode::~SimNode() = default;

bool SimNode::is_ready() const { return node_->ready(); }
Admin& SimNode::admin() { return *node_; }
RequestHandler& SimNode::requests() { return *node_; }
void SimNode::visit(const std::function<void(const Replica&)>& look) const { node_->visit(look); }

void SimNode::charge_for_tombstones(env::Table table, std::size_t rows) {
  if (executor_ == nullptr || executor_->task_number() == 0) return;  // a judge reads, not the node
  executor_->charge(rows * read_time_per_row);
  if (counted_task_ != executor_->task_number()) task_rows_ = 0;
  counted_task_ = executor_->task_number();
  task_rows_ += rows;
  if (task_rows_ > worst_steps_.rows) worst_steps_ = {.rows = task_rows_, .table = table, .at = world_.now()};
}

Result<void> SimNode::start_in_1970() {
  const auto correct_offset = options_.executor.wall_offset;
  options_.executor.wall_offset = -wall_begin;
  auto started = start();
  options_.executor.wall_offset = correct_offset;
  return started;
}

Result<void> SimNode::start() {
  ASSERT(node_ == nullptr);
  ++life_;
  started_protocol_ = options_.protocol;
  counted_task_ = 0;
  fuse_.renew();
  executor_ = std::make_unique<SimExecutor>(world_, options_.executor);
  disk_.attach(*executor_);
  port_ = network_.open(options_.id, *executor_, &fuse_);
  const std::uint64_t seed = world_.random().next();
  shards_ = std::make_unique<SimShards>(options_.shards, Rng(~seed));
  // Storms lower this threshold. Some processes keep their records whole, as older releases do.
  auto tuning = options_.cp;
  if (seed % 4 == 0) tuning.history.large_value_bytes_min = cp::HistoryLimits().large_value_bytes_min;
  node_ = TRY(node::Node::create({.self = options_.id,
                                  .dial = {},
                                  .cp = tuning,
                                  .check_invariants = options_.check_invariants,
                                  .ap = options_.ap,
                                  .protocol = options_.protocol,
                                  .tests_disk = options_.tests_disk,
                                  .region = network_.geography().region_of(options_.id)},
                                 node::Env{.clock = *executor_,
                                           .executor = *executor_,
                                           .storage = disk_,
                                           .network = *port_,
                                           .log = *log_,
                                           .seed = seed,
                                           .recorder = &world_.recorder(),
                                           .fatal = [](const Error&) { ASSERT(false); },
                                           .shards = shards_.get()}));
  world_.trace("start", options_.id.value());
  world_.tell(fmt::format("{}  starts", to_string(options_.id)));
  return {};
}

void SimNode::crash(SimDisk::Crash kind) {
  world_.trace(kind == SimDisk::Crash::kill ? "kill" : "power_loss", options_.id.value());
  world_.tell(
      fmt::format("{}  {}", to_string(options_.id), kind == SimDisk::Crash::kill ? "is killed" : "loses power"));
  node_.reset();
  if (port_ && kind != SimDisk::Crash::kill) port_->lose_machine();
  port_.reset();
  executor_.reset();
  disk_.crash(kind);
}

void SimNode::wipe() {
  crash(SimDisk::Crash::kill);
  disk_.wipe();
  wiped_at_ = world_.now();
  world_.tell(fmt::format("{}  gets a new disk", to_string(options_.id)));
}

void SimNode::crash_soon(std::uint32_t steps, SimDisk::Crash kind, std::function<void()> down) {
  fuse_.light(steps, [this, kind, down = std::move(down), life = life_] {
    world_.at(world_.now(), [this, kind, down, life] {
      if (life != life_ || node_ == nullptr) return;
      MARK(&world_.recorder(), "sim.crash_inside_a_round");
      crash(kind);
      down();
    });
  });
}

void SimNode::set_clock_right() {
  if (executor_ != nullptr) executor_->set_wall_offset(options_.executor.wall_offset);
}

void SimNode::pause(Duration duration) {
  if (executor_ != nullptr) executor_->pause(world_.now() + duration);
}

void SimNode::stop_cleanly(std::function<void()> stopped) {
  node_->stop([this, life = life_, stopped = std::move(stopped)] {
    world_.at(world_.now(), [this, life, stopped] {
      if (life != life_ || node_ == nullptr) return;
      crash(SimDisk::Crash::kill);
      stopped();
    });
  });
}

}  // namespace rift::chaos::sim
