#include "ap/admission.h"

#include <algorithm>
#include <variant>

#include <fmt/format.h>

#include "kv/token.h"

namespace rift::ap {
namespace {

// Refuses a request that this node, which is not an owner, may not take as a fallback replica.
std::optional<Response> refuse_as_fallback(const Core& core, const Request& request) {
  const Placement& placement = core.placement;
  if (placement.owner() && !placement.joins(core.self())) return std::nullopt;
  if (placement.serves() && may_use_fallback(request.verb, request.level, placement.sloppy()) &&
      placement.may_store(core.self()))
    return std::nullopt;
  return refuse(request.id, Code::wrong_node, "this node is not a replica of the key",
                "refresh the cluster map and retry");
}

std::optional<Response> refuse_any(const Core& core, const Request& request) {
  if (request.level != Level::any || !core.placement.keyspace().atomic) return std::nullopt;
  return refuse(request.id, Code::unsupported,
                core.options.name +
                    " belongs to a linearizable (--atomic) ap keyspace, where every write needs a quorum of replicas",
                "write with MAJORITY");
}

// Refuses a version in Request::seen that no node can have given to a client.
std::optional<Response> refuse_token(const Request& request, const causal::Stamper& stamper) {
  if (request.seen == Version{}) return std::nullopt;
  const causal::Stamp seen = stamp_of(request.seen);
  if (plausible(seen) && !stamper.never_issued(seen.dot)) return std::nullopt;
  return refuse(request.id, Code::invalid,
                fmt::format("the read token {} refers to a version that {} never wrote", token_text(request.seen),
                            to_string(seen.dot.node)),
                "pass the token of an earlier response unchanged, or omit it");
}

}  // namespace

std::optional<Response> refuse_request(const Core& core, const Request& request) {
  if (auto refused = refuse_as_fallback(core, request)) return refused;
  if (auto refused = refuse_any(core, request)) return refused;
  return refuse_token(request, *core.options.stamper.lock());
}

Response refuse_verb(const Request& request) {
  switch (request.verb) {
    case Verb::cas:
    case Verb::txn:
    case Verb::lock:
    case Verb::unlock:
      return refuse(request.id, Code::unsupported,
                    "an ap keyspace does not support compare-and-set, transactions or locks, because its replicas "
                    "accept writes independently",
                    "use a cp keyspace");
    case Verb::resolve:
      return refuse(request.id, Code::unsupported,
                    "an ap keyspace does not store operation ids, so it cannot look up the outcome of an earlier write",
                    "read the key back, or use a cp keyspace");
    case Verb::get:
    case Verb::put:
    case Verb::del:
    case Verb::increment:
    case Verb::del_range:
    case Verb::multi_get:
    case Verb::scan:
    case Verb::watch:
    case Verb::compact:
    case Verb::add:
    case Verb::remove:
    case Verb::expire:
    case Verb::verify:
    case Verb::two_phase:
      break;
  }
  return refuse(request.id, Code::unsupported,
                "an ap keyspace does not support range deletes, watches or compaction, because it has no ordered "
                "history of writes",
                "use a cp keyspace");
}

bool is_for_fallbacks(const wire::ApMessage& message) {
  const auto is_copy = [](const wire::Store& store) {
    return store.reason != wire::StoreReason::hint && store.reason != wire::StoreReason::sync;
  };
  if (const auto* store = std::get_if<wire::Store>(&message)) return is_copy(*store);
  if (const auto* batch = std::get_if<wire::Stores>(&message)) return std::ranges::all_of(batch->stores, is_copy);
  if (std::holds_alternative<wire::SumsQuery>(message) || std::holds_alternative<wire::StoreAcks>(message)) return true;
  return std::holds_alternative<wire::StoreAck>(message) || std::holds_alternative<wire::HintWant>(message) ||
         std::holds_alternative<wire::Versions>(message) || std::holds_alternative<wire::VersionsReply>(message) ||
         std::holds_alternative<wire::Fetch>(message) || std::holds_alternative<wire::FetchReply>(message);
}

bool is_for_client(const wire::ApMessage& message) {
  if (std::holds_alternative<wire::Stores>(message)) return true;
  const auto* store = std::get_if<wire::Store>(&message);
  return store != nullptr ? store->reason == wire::StoreReason::write : std::holds_alternative<wire::Versions>(message);
}

}  // namespace rift::ap
