// The tables [[step]].
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/overloaded.h"
#include "base/text.h"
#include "base/units.h"
#include "chaos/experiment/file.h"
#include "chaos/experiment/table.h"

namespace rift::chaos::experiment {
namespace {

using fault::Role;

// Where a step strikes, as it stands in the file.
struct Target {
  std::string key;
  std::string text;
  const Node* node = nullptr;
};

Result<Target> read_target(Table& table) {
  std::vector<std::string> keys;
  for (const fault::Kind& kind : fault::kinds()) {
    if (kind.action && kind.key == kind.name && std::ranges::count(keys, kind.key) == 0) keys.emplace_back(kind.key);
  }
  std::vector<Target> targets;
  const auto read = [&](const std::string& written, const std::string& key) -> Result<void> {
    const Node* node = table.find(written);
    if (node == nullptr) return {};
    return table.text(written, targets.emplace_back(Target{.key = key, .text = {}, .node = node}).text);
  };
  for (const std::string& key : keys) TRY(read(key, key));
  TRY(read("rate", "limit"));  // another word for it
  if (targets.size() == 1) return targets.front();
  return table.wrong(
      fmt::format("a step needs one of {} and {}", fmt::join(keys.begin(), keys.end() - 1, ", "), keys.back()));
}

// Leaves only the node in the text of a change of members.
Result<const fault::Kind*> read_kind(Table& table, Target& target) {
  std::vector<std::string> words;
  for (const fault::Kind& kind : fault::kinds()) {
    if (kind.key == target.key) words.emplace_back(kind.word);
  }
  const auto find = [&target](const std::string& word) -> std::optional<const fault::Kind*> {
    for (const fault::Kind& kind : fault::kinds()) {
      if (kind.key == target.key && kind.word == word) return &kind;
    }
    return std::nullopt;
  };
  if (target.key == "disk") {
    const fault::Kind* kind = *find("slow");
    TRY(table.word("trouble", kind, find, words));
    return kind;
  }
  if (const Node* node = table.find("trouble"))
    return table.wrong(*node, fmt::format("'trouble' does not apply to '{}'", target.key));
  if (target.key != "members") return *find("");
  const std::string word = ascii_lower(target.text.substr(0, target.text.find(' ')));
  const bool has_node = word.size() < target.text.size();
  if (!find(word))
    return table.wrong(
        *target.node,
        fmt::format(R"('members' must have the form "add", "remove n2", "replace n2", "lead n2" or "shrink", not '{}')",
                    target.text));
  if (word == "shrink" && has_node)
    return table.wrong(*target.node, R"(the cluster chooses the replicas to drop; use members = "shrink")");
  target.text = word == "add" || word == "shrink" ? "any" : has_node ? target.text.substr(word.size() + 1) : "follower";
  return *find(word);
}

// Each parameter belongs to some kinds. Elsewhere it would change nothing, and its author would not
// notice.
Result<void> refuse_other_parameters(Table& table, const fault::Kind& kind) {
  for (const fault::Kind& other : fault::kinds()) {
    for (const fault::Parameter& parameter : other.parameters) {
      const Node* node = table.find(std::string(parameter.key));
      if (node == nullptr || std::ranges::count(kind.parameters, parameter.key, &fault::Parameter::key) > 0) continue;
      const bool is_of_key = other.key == kind.key;
      return table.wrong(*node,
                         fmt::format("'{}' does not apply to '{}'", parameter.key, is_of_key ? kind.word : kind.key));
    }
  }
  return {};
}

Result<void> read_parameter(Table& table, const fault::Parameter& parameter, Step& step) {
  const std::string key(parameter.key);
  // An empty text and the amount 0 leave the default.
  const auto read = [&]<class Value>(Value& out, const auto& parse) -> Result<void> {
    std::string text;
    TRY(table.text(key, text));
    const Result<Value> value = text.empty() ? Result<Value>(Value()) : parse(ascii_lower(text));
    if (!value) return table.wrong(*table.find(key), value.error().detail);
    if (*value != Value()) out = *value;
    return {};
  };
  const auto read_field =
      overloaded{[&](Duration& out) { return key == "by" ? read(out, fault::parse_offset) : table.duration(key, out); },
                 [&](double& out) { return table.number(key, out, 0, 1); },
                 [&](std::uint64_t& out) { return read(out, parse_rate); },
                 [&](std::string& out) { return table.text(key, out); }};
  return std::visit([&](auto field) { return read_field(step.*field); }, parameter.field);
}

// What `where` lacks for this action and this cluster; empty if nothing.
std::string why_not_there(const Step& step, std::uint32_t nodes, const Experiment& experiment) {
  const auto& groups = step.where.groups;
  const fault::Kind& kind = fault::kind_of(step);
  if (kind.hits == fault::Hits::cluster) {
    const bool is_all = groups.size() == 1 && groups[0].size() == 1 && groups[0][0].role == Role::all;
    return is_all
               ? ""
               : fmt::format("this step applies only to the whole cluster; use {} = \"all\"", to_string(step.action));
  }
  const bool is_one_node = groups.size() == 1 && groups[0].size() == 1 && groups[0][0].role != Role::minority &&
                           groups[0][0].role != Role::majority && groups[0][0].role != Role::rest &&
                           groups[0][0].role != Role::all && groups[0][0].role != Role::region;
  if (kind.hits == fault::Hits::one_member && !is_one_node)
    return "a step can change only one member; use one step per member";
  const bool has_shape = groups.size() == 1 && groups[0].size() == 1 &&
                         (groups[0][0].role == Role::each || groups[0][0].role == Role::ring);
  if (step.action == Action::cut && groups.size() == 1 && !has_shape)
    return "a cut needs two groups, as in: leader / rest";
  if (!kind.is_on_links() && groups.size() > 1)
    return fmt::format("'{}' applies to nodes, not links; separate the nodes with commas", to_string(step.action));
  std::vector<std::string> cp_names;
  for (const auto& spec : experiment.keyspaces) {
    if (spec.mode == Mode::cp && spec.name != experiment.redis_keyspace) cp_names.push_back(spec.name);
  }
  for (const auto& group : groups) {
    for (const fault::Selector& selector : group) {
      const bool is_shape = selector.role == Role::each || selector.role == Role::ring;
      if (is_shape && !(step.action == Action::cut && has_shape))
        return "'each' and 'ring' are valid only as the entire value of 'cut'";
      if (selector.role == Role::clients && !kind.is_on_links())
        return "'c' (the clients) is valid only in network faults";
      if (selector.role == Role::node && selector.node.value() > nodes)
        return fmt::format("there is no {}: the cluster has n1 to n{}", to_string(selector.node), nodes);
      if (!selector.keyspace.empty() && selector.keyspace == experiment.redis_keyspace)
        return "roles cannot refer to a real Redis; its primary starts on the node 'leader' (n1 if there is no cp "
               "keyspace), so name that node";
      if (selector.role == Role::owner && experiment.find(selector.keyspace) == nullptr)
        return fmt::format("there is no keyspace '{}'", selector.keyspace);
      if (selector.role != Role::leader && selector.role != Role::follower) continue;
      if (cp_names.empty()) return "only a cp keyspace has a leader and followers; use 'any' for a random node";
      const bool is_known =
          selector.keyspace.empty() || std::find(cp_names.begin(), cp_names.end(), selector.keyspace) != cp_names.end();
      if (!is_known)
        return fmt::format("there is no cp keyspace '{}'; did you mean '{}'?", selector.keyspace,
                           nearest(selector.keyspace, cp_names));
    }
  }
  return {};
}

// Reports tell the faults of nodes apart from those of services, so one step has only one kind of
// link.
std::string why_not_on_services(const Step& step) {
  if (!step.where.names(Role::service)) return {};
  const fault::Kind& kind = fault::kind_of(step);
  if (kind.words.service.empty()) return "a service can be killed, paused or restarted, or have a network fault";
  if (!kind.is_on_links()) return {};
  const auto has_nodes = [](const auto& group) {
    return std::ranges::count(group, Role::service, &fault::Selector::role) < std::ssize(group);
  };
  const auto& groups = step.where.groups;
  if (std::ranges::count_if(groups, has_nodes) <= (groups.size() > 1 ? 1 : 0)) return {};
  return "a step that names a service affects only the links of services; give the links between nodes a step of "
         "their own";
}

Result<void> read_repeat(Table& table, std::uint32_t& times, Duration& every) {
  const Node* node = table.find("repeat");
  if (node == nullptr) return {};
  if (!node->is_table())
    return table.wrong(*node, "'repeat' must be a table, such as repeat = {times = 10, every = \"12s\"}");
  Table repeat(*node, table.file());
  TRY(repeat.number("times", times, 1, steps_max));
  TRY(repeat.duration("every", every));
  TRY(repeat.end());
  if (every <= Duration::zero()) return repeat.wrong("'repeat' needs an interval, such as every = \"12s\"");
  return {};
}

}  // namespace

Result<void> aim_step(Step& step, std::string_view where, std::uint32_t nodes, const Experiment& experiment) {
  step.where = TRY(fault::parse_where(where, experiment.geography, experiment.service_names()));
  for (const std::string& why : {why_not_on_services(step), why_not_there(step, nodes, experiment)}) {
    if (!why.empty()) return rift::fail(Code::invalid, why);
  }
  return {};
}

Result<void> read_step(Table& table, std::uint32_t nodes, Experiment& experiment) {
  Step step;
  if (!table.has("at")) return table.wrong("a step needs a start time, such as at = \"5s\"");
  TRY(table.duration("at", step.at));
  TRY(table.duration("for", step.lasts));
  Target target = TRY(read_target(table));
  step.text = fmt::format("{} = \"{}\"", target.key, target.text);
  const fault::Kind* kind = TRY(read_kind(table, target));
  static_cast<fault::Details&>(step) = fault::defaults_of(*kind);
  TRY(refuse_other_parameters(table, *kind));
  for (const fault::Parameter& parameter : kind->parameters) TRY(read_parameter(table, parameter, step));
  if (const std::string_view why = fault::why_incomplete(step); !why.empty()) return table.wrong(std::string(why));
  if (const auto aimed = aim_step(step, target.text, nodes, experiment); !aimed)
    return table.wrong(*target.node, aimed.error().detail);

  std::uint32_t times = 1;
  Duration every{};
  TRY(read_repeat(table, times, every));
  for (std::uint32_t i = 0; i < times; ++i, step.at += every) experiment.steps.push_back(step);
  return {};
}

}  // namespace rift::chaos::experiment
