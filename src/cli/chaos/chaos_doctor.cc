// `rift chaos doctor`: which faults this machine can do, where, and whether it is fit to judge a
// cluster.
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "chaos/fault/kind.h"
#include "chaos/live/namespaces.h"
#include "chaos/run/sim_system.h"
#include "chaos/runner/scratch.h"
#include "chaos/stores/installation.h"
#include "chaos/stores/network_choice.h"
#include "cli/chaos/experiment_choice.h"
#include "table/table.h"

namespace rift::cli {
namespace {

// What real nodes need of the machine.
struct Need {
  std::string name;
  std::string found;
  std::string advice;  // empty: it is met
};

constexpr rlim_t files_min = 1024;
constexpr double gigabytes_min = 2;

std::vector<Need> machine_needs() {
  const double cores = std::max(1U, std::thread::hardware_concurrency());
  double load = 0;
  ::getloadavg(&load, 1);
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  struct statvfs disk {};
  const bool is_known = ::statvfs("/tmp", &disk) == 0;
  const double free = is_known ? static_cast<double>(disk.f_bavail) * static_cast<double>(disk.f_frsize) / 1e9 : 0;
  return {
      {"processor", fmt::format("{:.0f} cores, {:.1f} busy", cores, load),
       load < cores / 2 ? "" : "other programs are using the CPU, so slow responses may make verdicts INCONCLUSIVE"},
      {"open files", fmt::format("{} allowed", files.rlim_cur),
       files.rlim_cur >= files_min ? "" : "the nodes need a higher limit; run ulimit -n 4096"},
      {"folder /tmp", fmt::format("{:.0f} GB free", free),
       free >= gigabytes_min && ::access("/tmp", W_OK) == 0
           ? ""
           : "the nodes store their data in /tmp; free some space and make sure that it is writable"}};
}

Result<std::string> store_version_of(const chaos::stores::Recipe& recipe) {
  const auto scratch = TRY(chaos::runner::Scratch::make("doctor"));
  const auto shell = TRY(chaos::stores::Shell::create(recipe, {.dir = scratch.path()}));
  return chaos::stores::installed_version(recipe, *shell);
}

Result<std::vector<Need>> examine_stores(const std::vector<std::string>& names, const std::string& why_not_packets) {
  auto recipes = names.empty() ? chaos::stores::built_in_recipes() : std::vector<chaos::stores::Recipe>();
  for (const std::string& name : names) {
    if (name != "rift") recipes.push_back(TRY(chaos::stores::find_recipe(name)));
  }
  std::vector<Need> stores;
  for (const auto& recipe : recipes) {
    const auto version = store_version_of(recipe);
    const std::string obstacle =
        why_not_packets.empty() ? "" : chaos::stores::why_not_on({.why_not_packets = why_not_packets}, recipe);
    stores.push_back({recipe.name, version.value_or(""), version ? obstacle : version.error().detail});
  }
  return stores;
}

// Each of the next functions adds a part of the text, and returns that part of the JSON document.
Json describe_faults(Output& output) {
  Json faults = Json::array();
  table::Table support{.columns = {{"fault", 30}, {"processes", 10}, {"sim", 4}, {}}, .is_trimmed = true};
  const auto add_row = [&](std::string_view title, const std::string& on_live, const std::string& on_sim) {
    const std::string& why = on_live.empty() ? on_sim : on_live;
    support.add({title, on_live.empty() ? "yes" : "no", on_sim.empty() ? "yes" : "no", why});
  };
  for (const chaos::fault::Kind& kind : chaos::fault::kinds()) {
    if (kind.words.title.empty()) continue;
    const std::string on_live = why_not(kind, chaos::fault::processes);
    const std::string on_sim = why_not(kind, chaos::fault::simulator);
    add_row(kind.words.title, on_live, on_sim);
    faults.push({{"fault", kind.words.title},
                 {"processes", on_live.empty()},
                 {"sim", on_sim.empty()},
                 {"other_stores", kind.is_in(chaos::fault::stores)},
                 {"why", on_live.empty() ? on_sim : on_live}});
  }
  add_row("your own program (command)", "", chaos::run::SimSystem(1).why_not_program({}));
  output.text(terminal(support) + "\n");
  return faults;
}

Json describe_machine(Output& output, const std::vector<Need>& needs) {
  Json machine = Json::array();
  for (const Need& need : needs) {
    output.line("{:<12} {}{}", need.name, need.found, need.advice.empty() ? "" : ". " + need.advice);
    machine.push({{"need", need.name}, {"found", need.found}, {"advice", need.advice}});
  }
  return machine;
}

Json describe_networks(Output& output, const std::string& why_not_packets) {
  output.line("\nnetworks (--network)\npackets      {}",
              why_not_packets.empty()
                  ? "yes. A cut drops packets: connects time out, keepalives fire, and UDP is cut too"
                  : "no: " + why_not_packets + ". Proxies take their place");
  output.line(
      "proxies      yes. A cut holds the bytes of TCP: connects succeed, keepalives do not fire, and UDP passes");
  return {{"is_available", why_not_packets.empty()}, {"why", why_not_packets}};
}

Json describe_stores(Output& output, const std::vector<Need>& stores) {
  std::vector<std::string_view> faults = {"network faults"};
  for (const chaos::fault::Kind& kind : chaos::fault::kinds()) {
    if (!kind.words.title.empty() && kind.is_in(chaos::fault::stores) && !kind.is_on_links())
      faults.push_back(kind.words.title);
  }
  output.line("\nother stores ({}), in {}", fmt::join(faults, ", "), chaos::stores::stores_dir().string());
  Json installed = Json::array();
  for (const Need& store : stores) {
    const char* separator = store.found.empty() || store.advice.empty() ? "" : "; ";
    output.line("{:<12} {}{}{}", store.name, store.found, separator, store.advice);
    installed.push({{"store", store.name},
                    {"is_installed", store.advice.empty() || !store.found.empty()},
                    {"version", store.found},
                    {"advice", store.advice}});
  }
  return installed;
}

bool are_met(const std::vector<Need>& needs) { return std::ranges::all_of(needs, &std::string::empty, &Need::advice); }

// The named stores must be installed. Without names, it only lists the built-in ones.
Output run_chaos_doctor(const Words& names, const Console&) {
  const auto namespaces = chaos::live::check_namespaces(chaos::live::Accounts::own);
  const std::string why_not_packets = namespaces ? "" : namespaces.error().detail;
  const auto stores = examine_stores(names, why_not_packets);
  if (!stores) return usage_error(stores.error());
  const std::vector<Need> needs = machine_needs();
  const bool is_fit = are_met(needs) && (names.empty() || are_met(*stores));
  Output output(is_fit ? Exit::done : Exit::not_done);
  Json document = {{"schema", "rift.chaos_doctor/1"}};
  document.set("faults", describe_faults(output));
  document.set("machine", describe_machine(output, needs));
  document.set("packets", describe_networks(output, why_not_packets));
  document.set("stores", describe_stores(output, *stores));
  document.set("is_fit", is_fit);
  return output.json(document);
}

}  // namespace

Command chaos_doctor_command() {
  Command command({.name = "chaos doctor",
                   .position = 110,
                   .summary = "Check which faults and stores are available on this machine",
                   .example = "rift chaos doctor"});
  command.add_format();
  add_stores(command, command.runs(run_chaos_doctor));
  return command;
}

}  // namespace rift::cli
