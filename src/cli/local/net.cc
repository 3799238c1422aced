// `rift net cut|heal|delay|loss|limit|reset|show`: controls the links of a local cluster.
#include <algorithm>
#include <charconv>
#include <map>
#include <optional>

#include <fmt/core.h>

#include "base/units.h"
#include "chaos/fault/kind.h"
#include "cli/command/command.h"
#include "cli/local/cluster_regions.h"
#include "cli/local/reconnection.h"
#include "cli/local/supervise.h"
#include "table/table.h"

namespace rift::cli {
namespace {

using chaos::fault::Details;

struct NetOptions {
  ClusterChoice cluster;
  std::vector<std::string> words;
  bool one_way = false;
  std::optional<std::string> cut;
  const chaos::fault::Kind* kind = nullptr;  // of a change of a link
  std::string link;
  std::map<std::string_view, std::string> amounts;  // by the name of their argument
};

Output net_refusal(const NetOptions& options, const Error& error) {
  return refusal(error, unreachable_hint(options.cluster, error));
}

// Sets the schema first, so that it is the first field, and once more, because `answer` may contain
// another one.
Output net_output(std::string_view schema, const Json& answer) {
  return Output(Json::object().set("schema", schema).set_all(answer).set("schema", schema).erase("ok"));
}

Output cut_links(const NetOptions& options, const Console&) {
  std::string groups;
  for (const std::string& word : options.words) groups += (groups.empty() ? "" : " ") + word;
  if (groups.find('/') == std::string::npos)
    return usage_error({Code::invalid, "a cut needs two groups with a / between them"},
                       "rift net cut n1 / n2   |   rift net cut n1,n2 / rest");
  SupervisorRequest request{.verb = "cut", .fields = {{"groups", groups}}};
  if (options.one_way) request.flags.emplace_back("one_way");
  const auto answer = ask_supervisor(options.cluster.folder(), request);
  if (!answer) return net_refusal(options, answer.error());
  const Json cut = Json::parse(*answer);
  Output output = net_output("rift.net_cut/1", cut);
  output.line("{0}   {1}   {2} {5} cut{3}   heal with: rift net heal {0}{4}", cut["cut"].text(), cut["groups"].text(),
              cut["links"].text(), options.one_way ? " (one way)" : "", options.cluster.flag(),
              cut["links"].text() == "1" ? "link" : "links");
  return output;
}

// A cut has had an effect only if no link let everything through.
bool has_blocked_every_link(const Json& cut) {
  const std::vector<Json> links = cut["proof"].elements();
  const auto has_blocked = [](const Json& link) {
    return link["bytes_held"].text() != "0" || link["connections"].text() != "0";
  };
  return !links.empty() && std::ranges::all_of(links, has_blocked);
}

// A heal ends only cuts. Names the other faults that the links still have.
void note_remaining_faults(Output& output, const ClusterChoice& cluster) {
  struct Remedy {
    const char* verb;
    const char* amount;
    std::vector<const char*> fields;  // of a link in the answer
  };
  const Remedy remedies[] = {
      {"delay", "0ms", {"delay_ms", "jitter_ms"}}, {"loss", "0%", {"loss"}}, {"limit", "0", {"limit_mbit"}}};
  const auto answer = ask_supervisor(cluster.folder(), {.verb = "show"});
  if (!answer) return;
  const std::vector<Json> links = Json::parse(*answer)["links"].elements();
  for (const Remedy& remedy : remedies) {
    Words names;
    for (const Json& link : links) {
      if (std::ranges::any_of(remedy.fields, [&](const char* field) { return link[field].number() != 0; }))
        names.push_back(link["from"].text() + ">" + link["to"].text());
    }
    if (names.empty()) continue;
    const std::string others =
        names.size() == 1 ? "" : fmt::format(" and {} more (see rift net show)", names.size() - 1);
    output.note("a {0} remains on {1}{2}; remove it with: rift net {0} '{1}' {3}{4}", remedy.verb, names.front(),
                others, remedy.amount, cluster.flag());
  }
}

// Names what else keeps the nodes apart: other cuts, and members that do not run.
void note_remaining_outages(Output& output, const ClusterChoice& cluster) {
  const auto answer = ask_supervisor(cluster.folder(), {.verb = "status"});
  if (!answer) return;
  const Json status = Json::parse(*answer);
  for (const Json& cut : status["cuts"].elements()) {
    output.note("{0} remains: {1}; heal it with: rift net heal {0}{2}", cut["cut"].text(), cut["groups"].text(),
                cluster.flag());
  }
  const auto remedy_for = [&](const Json& node) { return restart_command_from_status(node, cluster); };
  const auto& nodes = status["nodes"].elements();
  if (std::ranges::all_of(nodes, [&](const Json& node) { return remedy_for(node).empty(); })) return;
  const auto members = member_names(cluster);  // a removed node need not come back
  for (const Json& node : nodes) {
    const std::string remedy = remedy_for(node);
    if (!remedy.empty() && (!members || members->contains(node["node"].text())))
      output.note("{} is still {}; to bring it back: {}", node["node"].text(), node["state"].text(), remedy);
  }
}

Output heal_links(const NetOptions& options, const Console& console) {
  const bool is_empty_name = options.cut && options.cut->empty();
  const bool asks_first = is_empty_name && console.can_ask();
  if (asks_first && !console.is_confirmed("an empty name means every cut: heal them all?")) {
    return refusal({Code::invalid, "nothing was healed: not confirmed"},
                   "rift net heal" + options.cluster.flag() + "   (heals every cut)");
  }
  const auto answer =
      ask_supervisor(options.cluster.folder(), {.verb = "heal", .fields = {{"cut", options.cut.value_or("")}}});
  if (!answer) return net_refusal(options, answer.error());
  Json value = Json::parse(*answer);
  const std::vector<Json> healed = value["healed"].elements();
  if (is_empty_name && !asks_first) {
    tell(
        "the cut name was empty, which selects every cut: {} healed; omit the name to heal all cuts without this "
        "warning\n",
        healed.size());
  }
  const Unconnected unconnected = healed.empty() ? std::vector<NodePair>() : await_reconnection(options.cluster);
  set_unconnected(value, unconnected);
  Output output = net_output("rift.net_heal/1", value);
  if (healed.empty()) output.line("no links are cut");
  for (const Json& cut : healed) {
    output.line("{} healed   {}   {}", cut["cut"].text(), cut["groups"].text(),
                has_blocked_every_link(cut) ? "the cut had blocked traffic on every link"
                                            : "some of its links had no traffic to block");
  }
  note_unconnected(output, unconnected, options.cluster);
  if (console.is_json()) return output;
  note_remaining_faults(output, options.cluster);
  note_remaining_outages(output, options.cluster);
  return output;
}

// Converts "n1>n3" into the fields of a request.
Result<Fields> ends_of(const std::string& link) {
  const auto arrow = link.find('>');
  if (arrow == std::string::npos) return fail(Code::invalid, "a link must have the form 'n1>n3'");
  return Fields{{"from", link.substr(0, arrow)}, {"to", link.substr(arrow + 1)}};
}

// Parses "5%" or 0.05.
Result<double> parse_share(const std::string& text) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const std::string unit(end, text.data() + text.size());
  const double share = unit == "%" ? number / 100 : number;
  if (error != std::errc() || (!unit.empty() && unit != "%") || !(share >= 0 && share <= 1))
    return fail(Code::invalid, fmt::format("'{}' is not a valid loss rate; use 0% to 100%", text));
  return share;
}

std::string example_of(const chaos::fault::Kind& kind) {
  std::string text = fmt::format("rift net {} 'n1>n3'", kind.name);
  for (const chaos::fault::Parameter& parameter : kind.parameters) {
    if (!parameter.argument.is_flag()) text += fmt::format(" {}", parameter.argument.example);
  }
  return text;
}

Result<void> read_amount(const chaos::fault::Parameter& parameter, const std::string& text, Details& details) {
  const auto& field = parameter.field;
  if (const auto* time = std::get_if<Duration Details::*>(&field)) details.** time = TRY(parse_duration(text));
  if (const auto* share = std::get_if<double Details::*>(&field)) details.** share = TRY(parse_share(text));
  if (const auto* rate = std::get_if<std::uint64_t Details::*>(&field)) details.** rate = TRY(parse_rate(text));
  return {};
}

Output change_link(const NetOptions& options, const Console&) {
  const chaos::fault::Kind& kind = *options.kind;
  const std::string example = example_of(kind);
  const auto ends = ends_of(options.link);
  if (!ends) return usage_error(ends.error(), example);
  SupervisorRequest request{.verb = std::string(kind.name), .fields = *ends};
  Details details = chaos::fault::defaults_of(kind);
  Json shown = Json::object().set("link", options.link);
  for (const chaos::fault::Parameter& parameter : kind.parameters) {
    const auto& argument = parameter.argument;
    const std::string flag = argument.is_flag() ? fmt::format(" {} {}", argument.name, argument.example) : "";
    if (const auto read = read_amount(parameter, options.amounts.at(argument.name), details); !read)
      return usage_error(read.error(), example + flag);
    const double amount = chaos::fault::amount_of(parameter, details);
    request.numbers[std::string(parameter.socket.name)] = amount;
    shown.set(parameter.socket.reported, amount);
  }
  const auto answer = ask_supervisor(options.cluster.folder(), request);
  if (!answer) return net_refusal(options, answer.error());
  shown.set_all(Json::parse(*answer));
  const bool is_removed = !kind.words.removed.empty() && !chaos::fault::why_incomplete(details).empty();
  Output output = net_output(fmt::format("rift.net_{}/1", kind.name), shown);
  output.line(
      "{}   {}", options.link,
      chaos::fault::say(is_removed ? kind.words.removed : kind.words.done, details, {shown["connections"].text()}));
  return output;
}

std::string links_text(const Json& links) {
  constexpr auto right = table::Align::right;
  table::Table rows{.columns = {{"link", 8},
                                {"", 5},
                                {"delay ms", 9, right},
                                {"loss %", 6, right},
                                {"Mbit/s", 7, right},
                                {"connections", 11, right},
                                {"bytes passed", 14, right},
                                {"bytes held", 12, right},
                                {"conns held", 10, right},
                                {"reset", 7, right}}};
  const auto unless_zero = [](double number) { return number == 0 ? "" : fmt::format("{:g}", number); };
  for (const Json& link : links.elements()) {
    rows.add({link["from"].text() + ">" + link["to"].text(), link["cut"].is_true() ? "CUT" : "",
              fmt::format("{:.1f}", link["delay_ms"].number()), unless_zero(link["loss"].number() * 100),
              unless_zero(link["limit_mbit"].number()), link["connections"].text(), link["bytes"].text(),
              link["bytes_held"].text(), link["connections_held"].text(), link["connections_reset"].text()});
  }
  return table::terminal(rows);
}

Output show_links(const NetOptions& options, const Console&) {
  const auto answer = ask_supervisor(options.cluster.folder(), {.verb = "show"});
  if (!answer) return net_refusal(options, answer.error());
  const Json value = Json::parse(*answer);
  Output output = net_output("rift.net/1", value);
  output.text(geography_text(options.cluster.folder()));
  for (const Json& cut : value["cuts"].elements())
    output.line("{}   {}{}", cut["cut"].text(), cut["groups"].text(), cut["one_way"].is_true() ? "   one way" : "");
  output.text(links_text(value["links"]));
  return output;
}

// Sets the function, and adds the flags that all subcommands have.
NetOptions& runs_on_links(Command& command, Output (*run)(const NetOptions&, const Console&)) {
  auto& options = command.runs(run);
  add_cluster_choice(command, options.cluster);
  command.add_format();
  return options;
}

Command link_change_for(const chaos::fault::Kind& kind) {
  Command command(
      {.name = fmt::format("net {}", kind.name), .summary = std::string(kind.words.help), .example = example_of(kind)});
  auto& options = runs_on_links(command, change_link);
  options.kind = &kind;
  command
      .add("link", options.link,
           "Link, such as 'n1>n3', 'n1>rest' or 'us>eu'; the name c stands for clients that use a "
           "client_proxy address from `rift cluster status -o json`")
      .required();
  for (const chaos::fault::Parameter& parameter : kind.parameters) {
    const auto& argument = parameter.argument;
    std::string& text = options.amounts[argument.name] = amount_text(parameter, defaults_of(kind));
    command.add(argument.name, text, argument.help).is_required = !argument.is_flag();
  }
  return command;
}

}  // namespace

Command net_command() {
  return Command({.name = "net",
                  .group = HelpGroup::learn,
                  .position = 40,
                  .summary = "Cut, delay, limit and heal the links of a local cluster",
                  .example = "rift net cut n1,n2 / n3,n4,n5 && rift net show && rift net heal"});
}

Command net_cut_command() {
  Command command({.name = "net cut",
                   .summary = "Create a network partition by cutting the links between groups of nodes",
                   .example = "rift net cut n1,n2 / n3,n4,n5"});
  auto& options = runs_on_links(command, cut_links);
  command
      .add("groups", options.words,
           "Groups of nodes or regions, separated by /; rest stands for all other nodes; the name c stands for "
           "clients that use a client_proxy address from `rift cluster status -o json`")
      .required();
  command.add("--one-way", options.one_way, "Block only the traffic that the first group sends");
  return command;
}

Command net_heal_command() {
  Command command({.name = "net heal",
                   .summary = "Heal one cut or all cuts; to remove a delay, run rift net delay LINK 0ms",
                   .details = reconnection_help(),
                   .example = "rift net heal cut-1"});
  auto& options = runs_on_links(command, heal_links);
  command.add("cut", options.cut, "Name printed by `rift net cut` (default: all)");
  return command;
}

Commands net_link_commands() {
  Commands all;
  for (const chaos::fault::Kind& kind : chaos::fault::kinds()) {
    if (!kind.words.help.empty()) all.push_back(link_change_for(kind));
  }
  return all;
}

Command net_show_command() {
  Command command(
      {.name = "net show", .summary = "Show the state and traffic counters of every link", .example = "rift net show"});
  runs_on_links(command, show_links);
  return command;
}

}  // namespace rift::cli
