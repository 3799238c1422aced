// `rift lab`: a page in the browser, on a throw-away cluster or on one that runs.
#include "cli/local/lab.h"

#include <filesystem>

#include <fmt/core.h>
#include <CLI/CLI.hpp>

#include "admin/bootstrap.h"
#include "base/text.h"
#include "chaos/experiment/built_in.h"
#include "chaos/lab/course/own_course.h"
#include "chaos/lab/regions.h"
#include "chaos/lab_host/course_folder.h"
#include "chaos/lab_host/lab.h"
#include "chaos/lab_host/sim_site.h"
#include "chaos/live/local_cluster.h"
#include "cli/chaos/experiment_run.h"
#include "cli/common/empty_word.h"
#include "cli/common/progress.h"
#include "cli/local/scratch.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

Result<void> found(const cluster::Plan& plan) {
  std::vector<std::string> endpoints;
  for (const auto& node : plan.nodes) endpoints.push_back(node.listen);
  TRY(admin::found_cluster(endpoints, {.allow_teaching = true}));
  TRY(admin::wait_until_ready(endpoints));
  (void)admin::wait_until_connected(endpoints);  // the lab then checks that each node serves
  return {};
}

void announce_lab(const Context& context, const std::string& url, const std::string& dir) {
  if (context.format == Format::json) {
    write_out("{{\"schema\":\"rift.lab_up/1\",\"url\":{},\"dir\":{}}}\n", json_text(url), json_text(dir));
  } else {
    write_out("{}\n", url);
    tell("Open this address in a browser. Ctrl-C stops the lab.\n");
  }
  std::fflush(stdout);
}

Result<void> show_simulated(const Context& context, const chaos::lab::LabOptions& options, const LabChoice& choice) {
  if (choice.cluster)
    return rift::fail(Code::invalid, "--on sim cannot use a running cluster; remove --name and --dir");
  const auto site = TRY(chaos::lab::open_sim_site(
      {.nodes = choice.nodes, .has_regions = choice.has_regions, .file = options.file, .course = options.course},
      choice.port));
  announce_lab(context, site.url(), "");
  StopSignal::wait();
  return {};
}

Result<void> show(const Context& context, chaos::lab::LabOptions options, const ClusterChoice& cluster) {
  options.dir = cluster.folder();
  options.flag = cluster.flag();
  const auto lab = TRY(chaos::lab::Lab::open(std::move(options)));
  announce_lab(context, lab->url(), cluster.folder());
  Stop stop;
  lab->run([&stop] { return stop.is_asked(); });
  return {};
}

Result<void> show_own_cluster(const Context& context, const chaos::lab::LabOptions& options, const LabChoice& choice) {
  const std::uint32_t nodes = options.file ? options.file->founders() : choice.nodes;
  const auto geography = options.file         ? options.file->geography
                         : choice.has_regions ? chaos::lab::lab_world(nodes)
                                              : chaos::fault::Geography();
  const Scratch scratch = TRY(Scratch::make("lab"));
  tell("starting {} nodes in {}\n", nodes, scratch.path());
  auto shown = [&]() -> Result<void> {
    const auto cluster = TRY(chaos::live::LocalCluster::up({.name = "lab",
                                                            .dir = scratch.path(),
                                                            .nodes = nodes,
                                                            .node_faults = true,
                                                            .on_listening = found,
                                                            .on_down = [] { StopSignal::request(); },
                                                            .geography = geography}));
    return show(context, options, {.dir = scratch.path()});
  }();
  scratch.remove();
  return shown;
}

Result<void> lab(const Context& context, const LabChoice& choice) {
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
  if (options.file && context.format == Format::text) tell("{} is the first lesson under Course.\n", choice.file);
  if (is_course && context.format == Format::text)
    tell("The folder's {} under Course.\n", counted(options.course.size(), "lesson is", "lessons are"));
  // In the simulator, each lesson of a course gets the cluster that it describes.
  if (choice.on == "sim" || (choice.on.empty() && is_course && !choice.cluster))
    return show_simulated(context, options, choice);
  if (is_course) {
    TRY(chaos::lab::check_one_cluster(options.course));
    options.file = options.course.front();
  }
  if (choice.cluster) return show(context, options, *choice.cluster);
  return show_own_cluster(context, options, choice);
}

}  // namespace

Exit run_lab(const Context& context, const LabChoice& choice) {
  const auto ran = lab(context, choice);
  if (ran) return Exit::done;
  const Error& error = ran.error();
  show_error(context.format, error, choice.cluster ? unreachable_hint(*choice.cluster, error) : "");
  return error.code == Code::unreachable ? Exit::unreachable : Exit::usage;
}

void add_lab(CLI::App& app, Context& context) {
  const auto choice = std::make_shared<LabChoice>();
  const auto cluster = std::make_shared<ClusterChoice>();
  CLI::App* verb = app.add_subcommand("lab", "Learn CAP in a browser: a story, a course, and faults of your own");
  verb->footer(
      "Starts a temporary cluster and prints the URL to open. To learn or teach, use the simulator:\n"
      "it has every lesson, and shows each message.\n"
      "Example:  rift lab --on sim   |   rift lab --regions   |   rift lab my-course/");
  CLI::Option* file = verb->add_option(
      "file", choice->file,
      "Experiment file that defines the cluster and the first lesson, or a folder of such files: your own course");
  verb->add_option(
          "--on", choice->on,
          "processes (default): real nodes; sim (default for a folder): the simulator, which can pause and rewind")
      ->check(CLI::IsMember({"processes", "sim"}));
  // RIFT_CLUSTER does not count: nobody should put load on a cluster without naming it.
  CLI::Option* name = verb->add_option("--name", cluster->name, "Use the running local cluster with this name");
  CLI::Option* dir = verb->add_option("--dir", cluster->dir, "Use the running local cluster in this directory");
  verb->add_option("--nodes", choice->nodes, "Number of nodes in the temporary cluster")
      ->check(CLI::Range(3, 9))
      ->capture_default_str()
      ->excludes(file, name, dir);
  verb->add_flag("--regions", choice->has_regions, "Spread the nodes (default: 9) over Virginia, Frankfurt and Sydney")
      ->excludes(name, dir);
  verb->add_option("--port", choice->port, "Port of the page on 127.0.0.1 (default: a free one)");
  refuse_empty(
      verb->add_option("--out", choice->out, "Directory for saved experiments and their report")->capture_default_str(),
      choice->out);
  name->check([](const std::string& text) {
    const auto fits = cluster::check_name(text);
    return fits ? std::string() : fits.error().detail;
  });
  refuse_empty(dir, "a temporary cluster");
  add_format(*verb, context);
  verb->callback([&context, choice, cluster, name, dir, verb] {
    if (choice->has_regions && verb->count("--nodes") == 0) choice->nodes = chaos::lab::world_nodes;
    if (name->count() + dir->count() > 0) choice->cluster = *cluster;
    StopSignal::block();
    context.exit = run_lab(context, *choice);
  });
}

}  // namespace rift::cli
