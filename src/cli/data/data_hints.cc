#include "cli/data/data_hints.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdlib>

#include "base/nearest.h"
#include "cli/command/names.h"
#include "cli/local/supervise.h"
#include "cluster/plan.h"

namespace rift::cli {
namespace {

std::string no_quorum_hint(const Target& target) {
  std::string hint = target.via.empty() ? "" : "retry without --via   |   ";
  if (target.is_local())
    hint += fmt::format("rift net {}{}   |   ", target.via.empty() ? "show" : "heal", target.cluster.flag());
  return hint + "rift status" + target.flag();
}

// Our own advice, for a reply without a hint from the node.
std::string default_hint(const Target& asked, const QualifiedKey& key, const Answer& reply) {
  const std::string target = asked.flag();
  if (reply.outcome == Outcome::unknown)
    return fmt::format("rift get --ks {}{}{} {}   (the request may or may not have been applied)",
                       shell_word(key.keyspace), target, key.key.starts_with('-') ? " --" : "", shell_word(key.key));
  switch (reply.code) {
    case Code::no_leader:
    case Code::not_leader:
    case Code::level_unreachable:
      return no_quorum_hint(asked);
    case Code::unknown_keyspace:
      if (key.keyspace.empty()) return "--ks NAME   (the keyspace name is empty: is a variable not set?)";
      return fmt::format("rift keyspace ls{0}   |   rift keyspace create {1} --mode cp{0}", target,
                         shell_word(key.keyspace));
    case Code::unreachable:
      return try_cluster(asked);
    case Code::timeout:
      return "--deadline 30s   (large values need more time on a slow connection)";
    case Code::ok:
    case Code::invalid:
    case Code::too_large:
    case Code::unsupported:
    case Code::condition_failed:
    case Code::overloaded:
    case Code::disk_full:
    case Code::wrong_node:
    case Code::not_ready:
    case Code::already_exists:
    case Code::refused:
    case Code::compacted:
    case Code::denied:
    case Code::superseded_entry:
    case Code::clock_skewed:
    case Code::token_not_met:
    case Code::dedup_expired:
    case Code::leadership_lost:
    case Code::level_missed:
    case Code::disconnected:
    case Code::corruption:
    case Code::io:
      return {};
  }
  return {};
}

// Empty if the keyspace has the verb, or if no merge policy has it.
std::string fitting_verb(const Target& target, const topology::Keyspace& keyspace, const caller::Operation& write) {
  using topology::Merge;
  const Verb verb = write.verb;
  const bool changes_set = verb == Verb::add || verb == Verb::remove;
  const std::string key = write.key.to_string();
  const std::string on_key = fmt::format("--ks {}{}{} {}", shell_word(keyspace.name), target.flag(),
                                         key.starts_with('-') ? " --" : "", shell_word(key));
  if (keyspace.merge == Merge::counter) return verb == Verb::increment ? "" : "rift incr --by N " + on_key;
  if (keyspace.merge == Merge::set) return changes_set || verb == Verb::del ? "" : "rift add " + on_key + " ELEMENT";
  const std::string create = "rift keyspace create NAME" + target.flag() + " --mode ap --merge ";
  if (changes_set) return create + "set";
  if (verb == Verb::increment && keyspace.mode == Mode::ap) return create + "counter";
  const bool has_context = write.operands && !write.operands->context.empty();
  return has_context && keyspace.merge != Merge::siblings ? create + "siblings" : "";
}

}  // namespace

void add_fitting_verb(const Target& target, const Client& client, const caller::Operation& write, Answer& reply) {
  if (reply.code != Code::unsupported || !is_write(write.verb)) return;
  const auto map = client.catalog();
  const topology::Keyspace* keyspace = map->find(write.keyspace);
  const std::string command = keyspace == nullptr ? "" : fitting_verb(target, *keyspace, write);
  if (!command.empty()) reply.hint += (reply.hint.empty() ? "" : "   |   ") + command;
}

std::string keyspace_suggestion(const Client& client, const std::string& keyspace, Code code) {
  if (code != Code::unknown_keyspace) return "";
  const auto map = client.catalog();
  if (map->find(keyspace) != nullptr) return "";  // it was dropped and created again
  std::vector<std::string> similar;
  for (const auto& [name, known] : map->keyspaces) {
    if (may_be_typo(keyspace, name)) similar.push_back(name);
  }
  return similar.empty() ? "" : fmt::format("; did you mean '{}'?", nearest(keyspace, similar));
}

std::string try_cluster(const Target& target) {
  const char* tls = std::getenv("RIFT_TLS");
  const bool has_tls = tls != nullptr && *tls != '\0';
  if (!target.is_local()) {
    std::string tried;
    for (const std::string& endpoint : target.endpoints) tried += (tried.empty() ? "" : " or ") + endpoint;
    if (target.via.find(':') != std::string::npos) tried = target.via;
    return fmt::format("check that a node is running at {}, or name another node with --endpoints{}", tried,
                       has_tls ? "" : "; if the cluster uses TLS, set RIFT_TLS to the directory with its ca.crt");
  }
  // A local cluster has no TLS, so starting one would not help.
  if (has_tls) return "name the nodes with --endpoints or RIFT_ENDPOINTS";
  return fmt::format("{}   |   rift cluster status{}   |   --endpoints host:port", start_or_choose(target.cluster),
                     target.cluster.flag());
}

std::string with_remedy(const Target& target, const std::string& hint) {
  if (target.via.empty() || !target.is_local()) return hint;
  const auto pin = endpoints_of(target);
  const auto plan = cluster::read_plan(target.cluster.folder());
  if (!pin || !plan) return hint;
  const auto node = std::ranges::find(plan->nodes, pin->front(), &cluster::NodePlan::listen);
  const std::string remedy =
      node == plan->nodes.end() ? "" : restart_command_for(target.cluster, to_string(node->node));
  if (remedy.empty() || hint.empty()) return remedy + hint;
  return remedy + "   |   " + hint;
}

Output connect_refusal(const Target& target, const Error& error) {
  if (error.code == Code::denied)
    return refusal(error,
                   "set RIFT_TOKEN to a valid token, or RIFT_TOKEN_FILE to a file that contains one; an "
                   "administrator creates tokens with `rift auth add NAME`");
  if (error.code != Code::invalid) return refusal(error, with_remedy(target, try_cluster(target)));
  // Starting a cluster does not help against an unknown region or node.
  return usage_error(error, target.region.empty() && target.via.empty() ? try_cluster(target) : "");
}

void add_advice(const Target& target, const Client& client, const QualifiedKey& key, Answer& reply) {
  if (reply.outcome == Outcome::done) return;
  reply.why += keyspace_suggestion(client, key.keyspace, reply.code);
  if (reply.hint.empty())
    reply.hint = default_hint(target, key, reply);
  else if (reply.code == Code::unknown_keyspace)
    reply.hint += "   |   rift keyspace ls" + target.flag();
  reply.hint = with_remedy(target, reply.hint);
}

}  // namespace rift::cli
