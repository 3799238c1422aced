// The keys that make an experiment a lesson: its question, `shows` and [[client]].
#include <algorithm>

#include "base/node_name.h"
#include "chaos/check/elements.h"
#include "chaos/experiment/table.h"

namespace rift::chaos::experiment {
namespace {

// The page has room for so much.
constexpr std::size_t lesson_clients_max = 4;
constexpr std::size_t client_requests_max = 12;
constexpr std::size_t drawn_bytes_max = 16;

Result<void> read_question(Table& table, Lesson& lesson) {
  TRY(table.text("question", lesson.question));
  TRY(table.text("answer", lesson.answer));
  const Node* choices = table.find("choices");
  if (lesson.question.empty() && lesson.answer.empty() && choices == nullptr) return {};
  if (lesson.question.empty() || lesson.answer.empty() || choices == nullptr)
    return table.wrong("a lesson needs all three of question, choices and answer");
  const auto* list = std::get_if<Node::List>(&choices->value);
  const auto is_text = [](const Node& it) {
    return std::holds_alternative<std::string>(it.value) && !std::get<std::string>(it.value).empty();
  };
  if (list == nullptr || list->size() < 2 || !std::ranges::all_of(*list, is_text))
    return table.wrong(*choices, "'choices' must list at least two strings, such as [\"yes\", \"no\"]");
  std::size_t matched = 0;  // the longest choice counts: "no" also begins "nobody"
  for (const Node& one : *list) {
    const std::string& choice = lesson.choices.emplace_back(std::get<std::string>(one.value));
    if (choice.size() <= matched || !ascii_lower(lesson.answer).starts_with(ascii_lower(choice))) continue;
    matched = choice.size();
    lesson.right = lesson.choices.size() - 1;
  }
  if (matched == 0)
    return table.wrong(*table.find("answer"), "'answer' must begin with the text of the correct choice");
  return {};
}

Result<void> read_shows(Table& table, Lesson& lesson) {
  const std::vector<std::string> parts = {"modes",    "leader", "terms", "logs",    "hints",
                                          "messages", "stale",  "lost",  "controls"};
  const Node* shows = table.find("shows");
  if (shows == nullptr) return {};
  const auto* list = std::get_if<Node::List>(&shows->value);
  if (list == nullptr || !std::ranges::all_of(*list, &Node::is_text))
    return table.wrong(*shows, "'shows' must be a list of strings, such as [\"leader\", \"stale\"]");
  lesson.shows.clear();
  for (const Node& one : *list) {
    const std::string& part = lesson.shows.emplace_back(std::get<std::string>(one.value));
    if (std::ranges::count(parts, part) == 0)
      return table.wrong(one, fmt::format("a lesson cannot show '{}'; did you mean '{}'?", part, nearest(part, parts)));
  }
  return {};
}

// The checkers tell writes apart by their values, and take a key for either a register or a cart.
Result<void> check_client_write(Table& table, const Experiment& experiment, const LessonClient::Request& write) {
  const std::string& value = *write.value;
  if (value.empty() || value.size() > drawn_bytes_max)
    return table.wrong(fmt::format("a value must have 1 to {} bytes, to fit into the picture", drawn_bytes_max));
  if (write.adds &&
      (value.find_first_of(check::element_separators) != std::string::npos || value.find('.') != std::string::npos))
    return table.wrong("'add' takes one word, such as \"milk\"");
  if (!write.adds && experiment.find(write.keyspace)->merge != topology::Merge::lww)
    return table.wrong(fmt::format("{} merges its values; use 'add' in place of 'write'", write.keyspace));
  for (const LessonClient& client : experiment.lesson.clients) {
    for (const LessonClient::Request& other : client.requests) {
      if (other.keyspace != write.keyspace || !other.value) continue;
      if (other.adds != write.adds) return table.wrong("use either 'write' or 'add' in one keyspace, not both");
      if (other.value == value) return table.wrong(fmt::format("'{}' is written twice; choose another value", value));
    }
  }
  return {};
}

Result<void> read_client_request(Table& table, Experiment& experiment) {
  LessonClient::Request request{.keyspace = {}, .adds = table.has("add")};
  TRY(table.duration("at", request.at));
  TRY(table.text("keyspace", request.keyspace));
  const topology::KeyspaceSpec* keyspace = experiment.find(request.keyspace);
  if (keyspace == nullptr || keyspace->merge == topology::Merge::counter)
    return table.wrong("'keyspace' must name one of this file's keyspaces, and none of counters");
  if (request.at >= experiment.length)
    return table.wrong("the request is after the end of the lesson: lower its 'at', or raise 'length'");
  if (table.has("write") && request.adds) return table.wrong("a request has 'write' or 'add', not both");
  if (table.has("write") || request.adds) {
    TRY(table.text(request.adds ? "add" : "write", request.value.emplace()));
    TRY(check_client_write(table, experiment, request));
  }
  auto& requests = experiment.lesson.clients.back().requests;
  if (!requests.empty() && request.at < requests.back().at) return table.wrong("order the requests by 'at'");
  if (requests.size() == client_requests_max)
    return table.wrong(fmt::format("a client sends at most {} requests", client_requests_max));
  requests.push_back(std::move(request));
  return {};
}

Result<fault::Selector> read_client_node(Table& table, const Experiment& experiment) {
  std::string word;
  TRY(table.text("node", word));
  fault::Selector node;
  node.node = parse_node_name(word).value_or(NodeId());
  node.role = word == "leader" ? fault::Role::leader : word == "follower" ? fault::Role::follower : fault::Role::node;
  const bool has_leader = std::ranges::count(experiment.keyspaces, Mode::cp, &topology::KeyspaceSpec::mode) > 0;
  const bool is_known = node.node != NodeId() && node.node.value() <= experiment.nodes;
  if (node.role == fault::Role::node ? is_known : has_leader) return node;
  return table.wrong(fmt::format("'node' must be one of n1 to n{}{}", experiment.nodes,
                                 has_leader ? ", \"leader\" or \"follower\"" : ""));
}

Result<void> read_lesson_client(Table& table, Experiment& experiment) {
  auto& clients = experiment.lesson.clients;
  if (clients.size() == lesson_clients_max)
    return table.wrong(fmt::format("a lesson has at most {} clients", lesson_clients_max));
  LessonClient& client = clients.emplace_back();
  TRY(table.text("name", client.name));
  if (client.name.empty() || client.name.size() > drawn_bytes_max)
    return table.wrong(fmt::format("a client needs a 'name' of at most {} bytes, such as \"phone\"", drawn_bytes_max));
  client.node = TRY(read_client_node(table, experiment));
  TRY(for_each_table(table, "requests", [&](Table& part) { return read_client_request(part, experiment); }));
  if (client.requests.empty())
    return table.wrong("a client needs 'requests', such as [{at = \"5s\", keyspace = \"carts\", add = \"milk\"}]");
  return {};
}

}  // namespace

Result<void> read_lesson(Table& table, Experiment& experiment) {
  TRY(read_question(table, experiment.lesson));
  TRY(read_shows(table, experiment.lesson));
  return for_each_table(table, "client", [&](Table& part) { return read_lesson_client(part, experiment); });
}

}  // namespace rift::chaos::experiment
