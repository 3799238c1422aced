#include "chaos/stores/network_choice.h"

#include <algorithm>

#include "chaos/live/namespaces.h"

namespace rift::chaos::stores {

using check::NetworkKind;

void choose_networks(std::span<Plan> plans) {
  std::vector<Plan*> wanting;
  auto accounts = live::Accounts::own;
  for (Plan& plan : plans) {
    if (plan.recipe && !plan.recipe->user.empty()) accounts = live::Accounts::all;
    const NetworkKind usual = plan.recipe ? plan.recipe->networks.front() : NetworkKind::proxies;
    if (plan.experiment.network.value_or(usual) != NetworkKind::packets) continue;
    if (plan.recipe) plan.network.why_not_packets = why_not_on({.kind = NetworkKind::packets}, *plan.recipe);
    if (plan.network.why_not_packets.empty()) wanting.push_back(&plan);
  }
  if (wanting.empty()) return;
  Result<void> entered = live::check_namespaces(accounts);
  if (entered) entered = live::enter_private_network(accounts);
  for (Plan* plan : wanting) {
    if (entered) plan->network.kind = NetworkKind::packets;
    if (!entered) plan->network.why_not_packets = entered.error().detail;
  }
}

std::string why_not_on(const NetworkChoice& network, const Recipe& recipe) {
  if (std::ranges::count(recipe.networks, network.kind) > 0) return {};
  if (network.kind == NetworkKind::packets) return "the recipe does not list packets in 'networks'";
  return "the recipe needs the network 'packets'" +
         (network.why_not_packets.empty() ? "" : ", but " + network.why_not_packets);
}

}  // namespace rift::chaos::stores
