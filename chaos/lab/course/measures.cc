#include "chaos/lab/course/measures.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/percentile.h"
#include "base/text.h"
#include "chaos/lab/scene.h"
#include "chaos/report/words.h"

namespace rift::chaos::lab {
namespace {

constexpr std::size_t lesson_samples_max = 30'000;  // enough for a lesson at any rate

}  // namespace

Measures::Reading Measures::reading_of(const Scene& scene) {
  Reading reading{.at = scene.now, .leader = scene.leader("bank")};
  if (reading.leader) reading.term = scene.replica("bank", *reading.leader)->term;
  for (const NodeId node : scene.desk.situation.nodes) {
    if (const ReplicaStatus* bank = scene.replica("bank", node)) reading.uncommitted[node] = bank->last - bank->commit;
    const ReplicaStatus* replica = scene.replica("carts", node);
    if (replica == nullptr) continue;
    reading.hints += replica->hints;
    reading.counters[node] = replica->counters;
  }
  return reading;
}

void Measures::note(const history::Operation& ended, const Scene& scene) {
  if (scene.desk.situation.is_whole() || samples_.size() == lesson_samples_max) return;
  if (!fault_seen_) fault_seen_ = ended.complete;
  if (ended.invoke < *fault_seen_) return;
  samples_.push_back({.keyspace = ended.keyspace,
                      .node = ended.node,
                      .is_write = history::is_write(ended),
                      .is_served = history::is_answered(ended),
                      .begin = ended.invoke,
                      .end = ended.complete});
}

void Measures::look(const Scene& scene) {
  const Situation& situation = scene.desk.situation;
  if (!situation.is_whole()) {
    during_ = std::exchange(latest_, reading_of(scene));
  } else if (!fault_seen_ && scene.statuses.size() == situation.nodes.size()) {
    before_ = reading_of(scene);
  }
}

// Each public function puts one measurement into words.
class Measures::Wording {
 public:
  Wording(const Measures& measures, const Scene& scene) : measures_(measures), scene_(scene) {}

  std::string service(const std::string& keyspace, Of kind = Of::requests) const {
    const std::string unserved = unserved_in_words(scene_, keyspace, kind);
    if (!unserved.empty()) return fmt::format("{} {}.", keyspace, unserved);
    const char* noun = kind == Of::requests ? "requests" : kind == Of::reads ? "reads" : "writes";
    const std::uint64_t served = scene_.totals(keyspace, kind).served();
    if (served == 0) return fmt::format("{} got no {}.", keyspace, noun);
    return fmt::format("{} served all {} {}.", keyspace, grouped(served), noun);
  }

  // At the nodes that ran throughout.
  std::string reads_of_survivors(const std::vector<std::string>& keyspaces) const {
    fault::Nodes nodes = scene_.desk.situation.nodes;
    std::erase_if(nodes, [&](NodeId node) { return scene_.totals("carts", {node})[Mark::down] > 0; });
    std::vector<std::string> shares;
    for (const std::string& keyspace : keyspaces) {
      const Totals totals = scene_.totals(keyspace, nodes, Of::reads);
      const std::string share = grouped(totals.served()) + " of " + grouped(totals.served() + totals.unserved());
      shares.push_back(shares.empty() ? fmt::format("{} served {} reads", keyspace, share)
                                      : fmt::format("{} {}", keyspace, share));
    }
    return fmt::format("At the {} other nodes, {}.", nodes.size(), fmt::join(shares, ", and "));
  }

  std::string stale(const std::string& keyspace, std::optional<NodeId> node = {}) const {
    const Totals totals = node ? scene_.totals(keyspace, {*node}) : scene_.totals(keyspace);
    return fmt::format("{} had {}{}.", keyspace, counted(totals[Mark::stale], "stale read"),
                       node ? " at " + to_string(*node) : "");
  }

  std::string losses(const std::string& keyspace) const {
    const std::uint64_t lost = scene_.totals(keyspace)[Mark::lost];
    if (lost > 0) return fmt::format("{} lost {}.", keyspace, counted(lost, "acknowledged write"));
    return fmt::format("{} lost no acknowledged write{}.", keyspace,
                       scene_.are_losses_known ? "" : " (not all keys are checked yet)");
  }

  std::string latency(const std::string& keyspace, NodeId node) const {
    std::vector<Duration> times;
    for (const Sample& sample : samples(keyspace, Of::reads)) {
      if (sample.is_served && sample.node == node) times.push_back(sample.end - sample.begin);
    }
    if (times.empty()) return fmt::format("{} served no read at {}.", keyspace, to_string(node));
    return fmt::format("The median read of {} at {} took {:.1f} ms.", keyspace, to_string(node),
                       to_milliseconds(percentile(times, 0.5)));
  }

  std::string write_times(const std::string& keyspace) const {
    std::vector<std::string> parts;
    for (const fault::Region& region : scene_.desk.situation.geography.regions) {
      if (const auto median = scene_.times.median({keyspace, region.name, /*is_write=*/true}, scene_.last_moment()))
        parts.push_back(fmt::format("{:.0f} ms in {}", to_milliseconds(*median), region.name));
    }
    if (parts.empty()) return keyspace + " served no write.";
    return fmt::format("The median write to {} took {}.", keyspace, report::listed(parts));
  }

  std::string pause(const std::string& keyspace) const {
    return fmt::format("The longest gap between two served requests of {} was {}.", keyspace,
                       report::in_seconds(longest_pause(keyspace)));
  }

  std::string election() const {
    const auto led = [this](const Reading& it) {
      const std::string term = scene_.shows("terms") ? fmt::format(" in term {}", it.term.value()) : "";
      return it.leader ? to_string(*it.leader) + " led" + term : "no node led";
    };
    return fmt::format("Before the fault, {}; then {}.", led(measures_.before_), led(measures_.during_));
  }

  std::string uncommitted() const {
    const auto& counts = measures_.during_.uncommitted;
    const auto found = counts.find(measures_.before_.leader.value_or(NodeId()));
    if (found == counts.end()) return "The old leader did not report its log.";
    return fmt::format("Until the heal, the log of {} ended with {}.", to_string(found->first),
                       counted(found->second, "uncommitted entry", "uncommitted entries"));
  }

  std::string hints() const {
    const Reading now = reading_of(scene_);
    return fmt::format("The nodes stored {} and delivered {}.", counted(growth(Counter::hints_made, now), "hint"),
                       grouped(growth(Counter::hints_delivered, now)));
  }

  std::string repairs() const {
    const Reading& during = measures_.during_;
    return fmt::format("Before the heal, reads sent {}, while {} still waited.",
                       counted(growth(Counter::repairs_sent, during), "repair"), counted(during.hints, "hint"));
  }

  std::string agreement() const {
    if (!scene_.agreed_after) return "The replicas have not caught up yet.";
    return fmt::format("All replicas had caught up {} after the heal.", report::in_seconds(*scene_.agreed_after));
  }

 private:
  std::vector<Sample> samples(const std::string& keyspace, Of kind) const {
    std::vector<Sample> found;
    std::ranges::copy_if(measures_.samples_, std::back_inserter(found), [&](const Sample& sample) {
      const bool is_of_kind = kind == Of::requests || sample.is_write == (kind == Of::writes);
      return is_of_kind && sample.keyspace == keyspace && sample.end <= measures_.during_.at;
    });
    return found;
  }

  Duration longest_pause(const std::string& keyspace) const {
    Duration longest{};
    Time last = *measures_.fault_seen_;
    for (const Sample& sample : samples(keyspace, Of::requests)) {
      if (sample.is_served) longest = std::max(longest, sample.end - std::exchange(last, sample.end));
    }
    return std::max(longest, measures_.during_.at - last);
  }

  // Since the fault began, summed over the nodes. A restarted node counts from zero again.
  std::uint64_t growth(Counter counter, const Reading& to) const {
    const auto& before = measures_.before_.counters;
    std::uint64_t sum = 0;
    for (const auto& [node, counters] : to.counters) {
      const std::uint64_t earlier = before.contains(node) ? before.at(node)[counter] : 0;
      sum += counters[counter] >= earlier ? counters[counter] - earlier : counters[counter];
    }
    return sum;
  }

  const Measures& measures_;
  const Scene& scene_;
};

std::vector<std::string> Measures::sentences(const std::string& lesson, const Scene& scene) const {
  const Wording say(*this, scene);
  const NodeId n5(5);
  if (lesson == "lesson-sydney") return {say.write_times("carts"), say.write_times("bank")};
  if (!fault_seen_) return {};
  if (lesson == "lesson-replicas") return {say.reads_of_survivors({"bank", "carts"})};
  if (lesson == "lesson-4-leader" || lesson == "lesson-silent-leader") return {say.election(), say.pause("bank")};
  if (lesson == "lesson-overwritten-entries") return {say.election(), say.uncommitted()};
  if (lesson == "lesson-1-sides") return {say.service("bank"), say.service("carts"), say.stale("carts")};
  if (lesson == "lesson-5-no-majority") return {say.service("carts"), say.service("bank")};
  if (lesson == "lesson-2-old-reads") return {say.stale("carts", n5), say.stale("bank", n5)};
  if (lesson == "lesson-overlap") return {say.stale("carts", n5)};
  if (lesson == "lesson-6-majority") return {say.stale("carts"), say.service("carts")};
  if (lesson == "lesson-7-all") return {say.reads_of_survivors({"carts"}), say.service("carts", Of::writes)};
  if (lesson == "lesson-hints") return {say.hints(), say.agreement()};
  if (lesson == "lesson-repair") return {say.repairs()};
  if (lesson == "lesson-3-milk") return {say.losses("bank"), say.losses("carts")};
  if (lesson == "lesson-siblings") return {say.service("carts", Of::writes), say.losses("carts")};
  if (lesson == "lesson-9-clock") return {say.service("bank", Of::writes), say.service("carts", Of::writes)};
  if (lesson == "lesson-8-slow") return {say.latency("bank", n5), say.latency("carts", n5), say.stale("carts", n5)};
  if (lesson == "lesson-ocean-cable")
    return {say.service("carts", Of::reads), say.stale("carts"), say.service("carts", Of::writes)};
  return {};
}

}  // namespace rift::chaos::lab
