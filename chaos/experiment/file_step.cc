// The tables [[step]].
#include "base/text.h"
#include "base/units.h"
#include "chaos/experiment/table.h"

namespace rift::chaos::experiment {
namespace {

using fault::Role;

// Where a step strikes, as it stands in the file.
struct Target {
  std::string text;
  const Node* node = nullptr;
};

Result<Target> read_action(Table& table, Step& step) {
  Target target;
  std::size_t actions = 0;
  const auto read = [&](const std::string& name, Action action) -> Result<void> {
    ++actions;
    step.action = action;
    target.node = table.find(name);
    TRY(table.text(name, target.text));
    step.text = fmt::format("{} = \"{}\"", to_string(action), target.text);
    return {};
  };
  for (std::size_t i = 0; i <= static_cast<std::size_t>(Action::heal); ++i) {
    const auto action = static_cast<Action>(i);
    const std::string name(to_string(action));
    if (action != Action::power_loss && table.has(name)) TRY(read(name, action));
  }
  if (table.has("rate")) TRY(read("rate", Action::limit));  // another word for it
  if (actions == 1) return target;
  return table.wrong(
      "a step needs one of cut, delay, loss, limit, garble, reset, kill, pause, restart, clock, disk, members and "
      "heal");
}

// Each detail belongs to some actions. Elsewhere it would change nothing, and its author would not
// notice.
Result<void> check_detail_keys(Table& table, Action action) {
  struct Detail {
    const char* key;
    std::vector<Action> of;
  };
  const Detail details[] = {{"by", {Action::delay, Action::clock, Action::disk}},
                            {"jitter", {Action::delay}},
                            {"share", {Action::loss, Action::garble}},
                            {"reorder", {Action::garble}},
                            {"to", {Action::limit}},
                            {"trouble", {Action::disk}}};
  for (const Detail& detail : details) {
    const Node* node = table.find(detail.key);
    if (node == nullptr || std::find(detail.of.begin(), detail.of.end(), action) != detail.of.end()) continue;
    return table.wrong(*node, fmt::format("'{}' does not apply to '{}'", detail.key, to_string(action)));
  }
  return {};
}

Result<void> read_details(Table& table, Step& step) {
  std::string by, to;
  TRY(table.text("by", by));
  TRY(table.text("to", to));
  TRY(table.duration("jitter", step.jitter));
  TRY(table.number("share", step.share, 0, 1));
  TRY(table.number("reorder", step.reorder, 0, 1));
  if (!by.empty()) {
    const bool is_back = by.starts_with('-');
    const auto value = parse_duration(ascii_lower(by.substr(is_back || by.starts_with('+') ? 1 : 0)));
    if (!value) return table.wrong(*table.find("by"), value.error().detail);
    step.by = is_back ? -*value : *value;
  }
  if (!to.empty()) {
    const auto rate = parse_rate(ascii_lower(to));
    if (!rate) return table.wrong(*table.find("to"), rate.error().detail);
    step.bytes_per_second = *rate;
  }
  return {};
}

std::string_view missing_detail(const Step& step) {
  if (step.action == Action::delay && step.by <= Duration::zero())
    return "a delay step needs a duration, such as by = \"50ms\"";
  if (step.action == Action::limit && step.bytes_per_second == 0)
    return "a limit step needs a bandwidth, such as to = \"2mbit\"";
  if (step.action == Action::loss && step.share == 0) return "a loss step needs a loss rate, such as share = 0.1";
  if (step.action == Action::garble && step.share == 0 && step.reorder == 0)
    return "a garble step needs a rate, such as share = 0.05 (duplicates) or reorder = 0.05";
  if (step.action == Action::clock && step.by == Duration::zero())
    return "a clock step needs an offset, such as by = \"+60s\"";
  if (step.action == Action::disk && step.by < Duration::zero()) return "'by' must not be negative in a disk step";
  return {};
}

// In the order of fault::DiskTrouble; the last one is an action of its own.
const std::vector<std::string> disk_troubles = {"full", "slow", "failing sync", "lazy sync", "power loss"};

std::optional<std::size_t> parse_trouble(const std::string& text) {
  const auto found = std::find(disk_troubles.begin(), disk_troubles.end(), text);
  if (found == disk_troubles.end()) return std::nullopt;
  return static_cast<std::size_t>(found - disk_troubles.begin());
}

Result<void> read_disk(Table& table, Step& step) {
  auto trouble = static_cast<std::size_t>(fault::DiskTrouble::slow);
  TRY(table.word("trouble", trouble, parse_trouble, disk_troubles));
  if (trouble + 1 == disk_troubles.size()) {
    step.action = Action::power_loss;
    return {};
  }
  step.trouble = static_cast<fault::DiskTrouble>(trouble);
  if (step.by == Duration::zero()) step.by = std::chrono::milliseconds(500);
  return {};
}

// Returns the node that is meant.
Result<std::string> read_members(Table& table, const std::string& text, Step& step) {
  const std::string word = ascii_lower(text.substr(0, text.find(' ')));
  const std::vector<std::string> known = {"add", "remove", "replace", "lead", "shrink"};
  const auto found = std::find(known.begin(), known.end(), word);
  if (found == known.end())
    return table.wrong(
        *table.find("members"),
        fmt::format(
            "'members' must have the form \"add\", \"remove n2\", \"replace n2\", \"lead n2\" or \"shrink\", not '{}'",
            text));
  step.move = static_cast<fault::MemberMove>(found - known.begin());
  if (step.move == fault::MemberMove::add) return std::string("any");  // the node is new
  if (step.move == fault::MemberMove::shrink && word.size() < text.size())
    return table.wrong(*table.find("members"), R"(the cluster chooses the replicas to drop; use members = "shrink")");
  if (step.move == fault::MemberMove::shrink) return std::string("any");
  return word.size() == text.size() ? std::string("follower") : text.substr(word.size() + 1);
}

// What `where` lacks for this action and this cluster; empty if nothing.
std::string why_not_there(const Step& step, std::uint32_t nodes, const Experiment& experiment) {
  const auto& groups = step.where.groups;
  if (step.action == Action::heal || step.action == Action::garble) {
    const bool is_all = groups.size() == 1 && groups[0].size() == 1 && groups[0][0].role == Role::all;
    return is_all
               ? ""
               : fmt::format("this step applies only to the whole cluster; use {} = \"all\"", to_string(step.action));
  }
  const bool is_one_node = groups.size() == 1 && groups[0].size() == 1 && groups[0][0].role != Role::minority &&
                           groups[0][0].role != Role::majority && groups[0][0].role != Role::rest &&
                           groups[0][0].role != Role::all && groups[0][0].role != Role::region;
  if (step.action == Action::members && !is_one_node)
    return "a step can change only one member; use one step per member";
  const bool has_shape = groups.size() == 1 && groups[0].size() == 1 &&
                         (groups[0][0].role == Role::each || groups[0][0].role == Role::ring);
  if (step.action == Action::cut && groups.size() == 1 && !has_shape)
    return "a cut needs two groups, as in: leader / rest";
  if (!is_on_links(step.action) && groups.size() > 1)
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
      if (selector.role == Role::clients && !is_on_links(step.action))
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
  if (step.action == Action::kill || step.action == Action::pause || step.action == Action::restart) return {};
  if (!is_on_links(step.action)) return "a service can be killed, paused or restarted, or have a network fault";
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

Result<void> read_step(Table& table, std::uint32_t nodes, Experiment& experiment) {
  Step step;
  if (!table.has("at")) return table.wrong("a step needs a start time, such as at = \"5s\"");
  TRY(table.duration("at", step.at));
  TRY(table.duration("for", step.lasts));
  Target target = TRY(read_action(table, step));
  TRY(check_detail_keys(table, step.action));
  TRY(read_details(table, step));
  if (const std::string_view missing = missing_detail(step); !missing.empty()) return table.wrong(std::string(missing));
  if (step.action == Action::disk) TRY(read_disk(table, step));
  if (step.action == Action::members) target.text = TRY(read_members(table, target.text, step));
  const auto parsed = fault::parse_where(target.text, experiment.geography, experiment.service_names());
  if (!parsed) return table.wrong(*target.node, parsed.error().detail);
  step.where = *parsed;
  for (const std::string& why : {why_not_on_services(step), why_not_there(step, nodes, experiment)}) {
    if (!why.empty()) return table.wrong(*target.node, why);
  }

  std::uint32_t times = 1;
  Duration every{};
  TRY(read_repeat(table, times, every));
  for (std::uint32_t i = 0; i < times; ++i, step.at += every) experiment.steps.push_back(step);
  return {};
}

}  // namespace rift::chaos::experiment
