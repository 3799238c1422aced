// `rift lab`: a page in the browser, on a throw-away cluster or on one that runs.
#include "cli/local/lab.h"

#include <cstdio>
#include <filesystem>

#include <fmt/core.h>

#include "admin/bootstrap.h"
#include "base/text.h"
#include "chaos/experiment/built_in.h"
#include "chaos/lab/course/own_course.h"
#include "chaos/lab/regions.h"
#include "chaos/lab_host/course_folder.h"
#include "chaos/lab_host/lab.h"
#include "chaos/lab_host/sim_site.h"
#include "chaos/live/local_cluster.h"
#include "chaos/runner/scratch.h"
#include "cli/chaos/experiment_choice.h"
#include "cli/local/stop.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

Result<void> found_lab_cluster(const cluster::Plan& plan) {
  std::vector<std::string> endpoints;
  for (const auto& node : plan.nodes) endpoints.push_back(node.listen);
  TRY(admin::found_cluster(endpoints, {.allow_teaching = true}));
  TRY(admin::wait_until_ready(endpoints));
  (void)admin::wait_until_connected(endpoints);  // the lab then checks that each node serves
  return {};
}

void announce_lab(const Console& console, const std::string& url, const std::string& dir) {
  Output output(Json{{"schema", "rift.lab_up/1"}, {"url", url}, {"dir", dir}});
  output.line("{}", url);
  output.note("Open this address in a browser. Ctrl-C stops the lab.");
  console.print(output);
  std::fflush(stdout);
}

Result<void> show_simulated(const Console& console, const chaos::lab::LabOptions& options, const LabChoice& choice) {
  if (choice.cluster)
    return rift::fail(Code::invalid, "--on sim cannot use a running cluster; remove --name and --dir");
  const auto site = TRY(chaos::lab::open_sim_site(
      {.nodes = choice.nodes, .has_regions = choice.has_regions, .file = options.file, .course = options.course},
      choice.port));
  announce_lab(console, site.url(), "");
  StopSignal::wait();
  return {};
}

Result<void> show_lab(const Console& console, chaos::lab::LabOptions options, const ClusterChoice& cluster) {
  options.dir = cluster.folder();
  options.flag = cluster.flag();
  const auto lab = TRY(chaos::lab::Lab::open(std::move(options)));
  announce_lab(console, lab->url(), cluster.folder());
  Stop stop;
  lab->run([&stop] { return stop.is_asked(); });
  return {};
}

Result<void> show_own_cluster(const Console& console, const chaos::lab::LabOptions& options, const LabChoice& choice) {
  const std::uint32_t nodes = options.file ? options.file->founders() : choice.nodes;
  const auto geography = options.file         ? options.file->geography
                         : choice.has_regions ? chaos::lab::lab_world(nodes)
                                              : chaos::fault::Geography();
  const auto scratch = TRY(chaos::runner::Scratch::make("lab"));
  tell("starting {} nodes in {}\n", nodes, scratch.path());
  auto shown = [&]() -> Result<void> {
    const auto cluster = TRY(chaos::live::LocalCluster::up({.name = "lab",
                                                            .dir = scratch.path(),
                                                            .nodes = nodes,
                                                            .node_faults = true,
                                                            .on_listening = found_lab_cluster,
                                                            .on_down = [] { StopSignal::request(); },
                                                            .geography = geography}));
    return show_lab(console, options, {.dir = scratch.path()});
  }();
  scratch.remove();
  return shown;
}

Result<void> open_lab(const Console& console, const LabChoice& choice) {
  std::error_code error;
  chaos::lab::LabOptions options{.dir = {},
                                 .flag = {},
                                 .is_guest = choice.cluster.has_value(),
                                 .out = choice.out,
                                 .binary = std::filesystem::read_symlink("/proc/self/exe", error),
                                 .port = choice.port,
                                 .quote = shell_word};
  if (choice.has_regions && !choice.file.empty())
    return rift::fail(Code::invalid,
                      "--regions takes no names and no file; put your own regions in a file, and run `rift lab FILE`");
  // A folder with the name of a built-in experiment needs a slash.
  const bool is_course =
      std::filesystem::is_directory(choice.file, error) && chaos::experiment::find_built_ins(choice.file).empty();
  if (is_course) options.course = TRY(chaos::lab::read_course(choice.file));
  if (!is_course && !choice.file.empty()) options.file = TRY(chaos::experiment::find_experiment(choice.file));
  if (options.file && options.file->founders() > chaos::lab::lab_nodes_max)
    return rift::fail(Code::invalid, fmt::format("the lab shows at most {} nodes; use `rift chaos run {}`",
                                                 chaos::lab::lab_nodes_max, choice.file));
  Output notes;
  if (options.file) notes.note("{} is the first lesson under Course.", choice.file);
  if (is_course)
    notes.note("The folder's {} under Course.", counted(options.course.size(), "lesson is", "lessons are"));
  console.print(notes);
  // In the simulator, each lesson of a course gets the cluster that it describes.
  if (choice.on == "sim" || (choice.on.empty() && is_course && !choice.cluster))
    return show_simulated(console, options, choice);
  if (is_course) {
    TRY(chaos::lab::check_one_cluster(options.course));
    options.file = options.course.front();
  }
  if (choice.cluster) return show_lab(console, options, *choice.cluster);
  return show_own_cluster(console, options, choice);
}

struct LabFlags {
  LabChoice choice;
  ClusterChoice named;
  bool names_cluster = false;
  bool has_nodes = false;
};

Output run_lab_with_flags(const LabFlags& flags, const Console& console) {
  LabChoice choice = flags.choice;
  if (choice.has_regions && !flags.has_nodes) choice.nodes = chaos::lab::world_nodes;
  if (flags.names_cluster) choice.cluster = flags.named;
  StopSignal::block();
  return run_lab(choice, console);
}

}  // namespace

Output run_lab(const LabChoice& choice, const Console& console) {
  const auto ran = open_lab(console, choice);
  if (ran) return Exit::done;
  const Error& error = ran.error();
  Output output = usage_error(error, choice.cluster ? unreachable_hint(*choice.cluster, error) : "");
  if (error.code == Code::unreachable) output.exit = Exit::unreachable;
  return output;
}

Command lab_command() {
  Command command({.name = "lab",
                   .group = HelpGroup::learn,
                   .position = 20,
                   .summary = "Learn CAP in a browser: a story, a course, and faults of your own",
                   .details =
                       "Starts a temporary cluster and prints the URL to open. To learn or teach, use the simulator:\n"
                       "it has every lesson, and shows each message.",
                   .example = "rift lab --on sim   |   rift lab --regions   |   rift lab my-course/"});
  auto& flags = command.runs(run_lab_with_flags);
  LabChoice& choice = flags.choice;
  command.add(
      "file", choice.file,
      "Experiment file that defines the cluster and the first lesson, or a folder of such files: your own course");
  command
      .add("--on", choice.on,
           "processes (default): real nodes; sim (default for a folder): the simulator, which can pause and rewind")
      .one_of({"processes", "sim"});
  // RIFT_CLUSTER does not count: nobody should put load on a cluster without naming it.
  command.add("--name", flags.named.name, "Use the running local cluster with this name")
      .checked_by(cluster::check_name)
      .sets_if_given(flags.names_cluster);
  command.add("--dir", flags.named.dir, "Use the running local cluster in this directory")
      .not_empty("a temporary cluster")
      .sets_if_given(flags.names_cluster);
  command.add("--nodes", choice.nodes, "Number of nodes in the temporary cluster")
      .between(3, 9)
      .shows_default()
      .sets_if_given(flags.has_nodes)
      .excludes("file")
      .excludes("--name")
      .excludes("--dir");
  command.add("--regions", choice.has_regions, "Spread the nodes (default: 9) over Virginia, Frankfurt and Sydney")
      .excludes("--name")
      .excludes("--dir");
  command.add("--port", choice.port, "Port of the page on 127.0.0.1 (default: a free one)");
  add_out_folder(command, choice.out, "Directory for saved experiments and their report");
  command.add_format();
  return command;
}

}  // namespace rift::cli
