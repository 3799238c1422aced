#include "cli/chaos/experiment_choice.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "chaos/experiment/built_in.h"
#include "chaos/stores/network_choice.h"
#include "cli/command/streams.h"

namespace rift::cli {

Result<chaos::experiment::Experiment> ExperimentChoice::read() const {
  auto found = TRY(chaos::experiment::find_experiment(name, stores));
  if (!network.empty()) found.network = chaos::experiment::parse_network(network);
  chaos::experiment::Settings given;
  for (const std::string& setting : settings) {
    const std::size_t equals = setting.find('=');
    if (equals == std::string::npos)
      return rift::fail(Code::invalid, "--set needs NAME=VALUE, such as --set down_after=30s");
    for (const std::string_view value : split_list(std::string_view(setting).substr(equals + 1), ','))
      given[setting.substr(0, equals)].emplace_back(value);
  }
  given.merge(found.settings);
  found.settings = std::move(given);
  return found;
}

std::string ExperimentChoice::flags() const {
  std::string text = stores.empty() ? "" : " --store " + shell_word(fmt::format("{}", fmt::join(stores, ",")));
  for (const std::string& setting : settings) text += " --set " + shell_word(setting);
  return network.empty() ? text : text + " --network " + network;
}

void add_stores(Command& command, Words& stores) {
  command
      .add("--store", stores,
           "Stores, separated by commas: rift, cassandra, consul, etcd, galera, mongodb, nats, postgres, redis, "
           "or the path of a recipe")
      .comma_separated()
      .one_word();
}

void add_experiment_choice(Command& command, ExperimentChoice& choice) {
  command.add("experiment", choice.name, "A file, or a name from `rift chaos list`").required();
  add_stores(command, choice.stores);
  command
      .add("--set", choice.settings,
           "A parameter of the store, as NAME=VALUE. With down_after=2s,30s, `run` compares two variants")
      .one_word();
  command
      .add("--network", choice.network,
           "packets: a cut drops packets between network namespaces; proxies: it holds the bytes of TCP")
      .one_of({"packets", "proxies"});
}

void add_strict(Command& command, bool& is_strict) {
  command.add("--strict", is_strict, "For CI: INCONCLUSIVE and SKIPPED fail, with exit code 2 and in junit.xml");
}

void add_out_folder(Command& command, std::string& folder, std::string_view help) {
  command.add("--out", folder, help).shows_default().not_empty(folder);
}

Result<std::vector<chaos::stores::Plan>> prepare_plans(const chaos::experiment::Experiment& experiment,
                                                       std::string_view on) {
  auto plans = TRY(chaos::stores::make_plans(experiment));
  if (on != "processes" && (plans.size() > 1 || plans.front().recipe))
    return rift::fail(Code::invalid, "the simulator runs only RiftKV; use --on processes, or --store rift");
  if (on != "sim") chaos::stores::choose_networks(plans);
  for (const chaos::stores::Plan& plan : plans) {
    const bool is_skipped = plan.recipe && !chaos::stores::why_not_on(plan.network, *plan.recipe).empty();
    if (!plan.network.why_not_packets.empty() && !is_skipped)
      tell("warning: {} runs on proxies, not on packets: {}\n", shell_word(plan.name()), plan.network.why_not_packets);
  }
  return plans;
}

chaos::runner::On system_named(std::string_view on) {
  return on == "sim" ? chaos::runner::On::sim : chaos::runner::On::processes;
}

std::string chaos_line(std::string_view verb, const std::string& experiment, chaos::runner::On on) {
  return fmt::format("rift chaos {} {}{}", verb, shell_word(experiment),
                     on == chaos::runner::On::sim ? " --on sim" : "");
}

chaos::runner::Replay replay_of(const std::string& experiment, chaos::runner::On on, const std::string& flags) {
  return [start = chaos_line("run", experiment, on), flags](std::uint64_t seed) {
    return fmt::format("{} --seed {}{}", start, seed, flags);
  };
}

}  // namespace rift::cli
