#include "access/gate.h"

#include <algorithm>

#include <fmt/format.h>

#include "access/token.h"
#include "base/tls_folder.h"

namespace rift::access {
namespace {

constexpr Duration burst = std::chrono::seconds(1);

}  // namespace

void Gate::on_map(std::shared_ptr<const topology::Catalog> catalog) {
  if (catalog == catalog_) return;
  catalog_ = std::move(catalog);
  names_by_hash_.clear();
  if (!catalog_) return;
  for (const auto& [name, user] : catalog_->users) {
    if (!user.token_hash.empty()) names_by_hash_[user.token_hash] = name;
  }
}

Caller Gate::identify(const Proof& proof) const {
  if (!proof.token.empty()) {
    // The time that the search takes tells something about a hash, but nothing about a token.
    const auto found = names_by_hash_.find(hash_token(proof.token));
    if (found == names_by_hash_.end()) return {};
    return {.kind = Caller::Kind::user, .name = found->second, .token_hash = found->first};
  }
  if (!options_.is_closed) return {.kind = Caller::Kind::anonymous, .name = proof.host};
  for (const std::string& name : proof.certified_names) {
    // A member could do anything through the port for peers anyway.
    if (name == any_node_name)
      return {.kind = Caller::Kind::node,
              .name = std::string(topology::root_user),
              .certified_names = proof.certified_names};
    if (!name.ends_with(user_name_suffix)) continue;
    const std::string user = name.substr(0, name.size() - user_name_suffix.size());
    return {.kind = user == topology::root_user ? Caller::Kind::root : Caller::Kind::user, .name = user};
  }
  return {};
}

const topology::User* Gate::user_of(const Caller& caller) const {
  if (caller.kind != Caller::Kind::user || !catalog_) return nullptr;
  const auto found = catalog_->users.find(caller.name);
  if (found == catalog_->users.end()) return nullptr;
  return caller.token_hash.empty() || caller.token_hash == found->second.token_hash ? &found->second : nullptr;
}

// A node without a map serves no data. Any node may found it, or let it join.
bool Gate::is_member(const Caller& caller) const {
  return !catalog_ || std::ranges::any_of(catalog_->members, [&](const auto& member) {
    return member.second.state != topology::MemberState::lost &&
           std::ranges::count(caller.certified_names, certified_name(member.first)) > 0;
  });
}

bool Gate::knows(const Caller& caller) const {
  if (caller.kind == Caller::Kind::node) return is_member(caller);
  return caller.kind == Caller::Kind::anonymous || caller.kind == Caller::Kind::root || user_of(caller) != nullptr;
}

bool Gate::allows(const Caller& caller, Role role, std::string_view keyspace) const {
  const topology::User* user = user_of(caller);
  return user != nullptr ? topology::has_role(*user, role, keyspace) : knows(caller);
}

Result<void> Gate::admit(const Caller& caller) const {
  if (knows(caller)) return {};
  ++refusals().denied;
  if (caller.kind == Caller::Kind::node)
    return fail(
        Code::denied,
        "the client certificate belongs to a node that is not a member; use the certificate of a member or of root");
  return fail(Code::denied, "no valid token or certificate");
}

Result<void> Gate::admit(const Caller& caller, Role role, std::string_view keyspace) const {
  if (allows(caller, role, keyspace)) return {};
  TRY(admit(caller));
  ++refusals().denied;
  const bool is_cluster = !topology::is_name(keyspace);
  return fail(Code::denied,
              fmt::format("{0} lacks the role {1} in {2}; an administrator can grant it: rift auth grant {0} --{1} {3}",
                          caller.name, to_string(is_cluster ? Role::admin : role),
                          is_cluster ? "the cluster" : keyspace, is_cluster ? "'*'" : keyspace));
}

Result<void> Gate::charge(const Caller& caller, Time now) {
  if (!limits_rate()) return {};
  const Lock lock(rates_->mutex);
  if (now >= rates_->next_cleaning) {
    std::erase_if(rates_->paid_until, [now](const auto& paid) { return paid.second <= now; });
    rates_->next_cleaning = now + burst;
  }
  Time& paid_until = rates_->paid_until[caller.name];
  const Time next = std::max(paid_until, now) + burst / options_.requests_per_second_max;
  if (next > now + burst) {
    ++refusals().client_rate;
    return fail(Code::overloaded,
                fmt::format("rate limit exceeded: more than {} requests per second from {} (node.client_rate)",
                            options_.requests_per_second_max, caller.name));
  }
  paid_until = next;
  return {};
}

}  // namespace rift::access
