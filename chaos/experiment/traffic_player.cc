#include "chaos/experiment/traffic_player.h"

namespace rift::chaos::experiment {

TrafficPlayer::TrafficPlayer(const Experiment& experiment, load::Recorder& recorder, load::Store& store)
    : experiment_(experiment), recorder_(recorder), store_(store), traffic_(traffic_options(), store) {}

load::Traffic::Options TrafficPlayer::traffic_options() {
  load::Traffic::Options options;
  for (std::uint32_t n = 1; n <= experiment_.nodes; ++n) options.nodes.push_back(NodeId(n));
  options.keyspaces = experiment_.keyspaces;
  options.on_begin = [this](const history::Operation& asked, const auto&) { return record(asked, asked.invoke); };
  return options;
}

load::ActionDone TrafficPlayer::record(const history::Operation& asked, Time now) {
  return [this, ticket = recorder_.begin(asked, now, now)](const history::Operation& op, const auto&...) {
    recorder_.end(ticket, op, op.complete);
  };
}

std::optional<Time> TrafficPlayer::next_due() const {
  Time due = traffic_.next_due();
  if (phase_ != experiment_.traffic.end()) due = std::min(due, Time(phase_->at));
  if (request_ != experiment_.requests.end()) due = std::min(due, Time(request_->first));
  return due < Time(experiment_.length) ? std::optional(due) : std::nullopt;
}

void TrafficPlayer::run_due(Time now) {
  if (!next_due()) return;
  for (; phase_ != experiment_.traffic.end() && Time(phase_->at) <= now; ++phase_) traffic_.set(phase_->settings, now);
  for (; request_ != experiment_.requests.end() && Time(request_->first) <= now; ++request_) {
    load::perform(request_->second, store_, [&](const history::Operation& asked) { return record(asked, now); });
  }
  traffic_.run_due(now);
}

}  // namespace rift::chaos::experiment
