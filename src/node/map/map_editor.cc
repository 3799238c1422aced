#include "node/map/map_editor.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "node/admin/hearing.h"
#include "node/map/older_members.h"
#include "topology/moves.h"
#include "wire/records.h"

namespace rift::node {
namespace {

constexpr int edit_attempts_max = 64;
constexpr Duration edit_budget = std::chrono::seconds(5);
constexpr Duration edit_retry_after = std::chrono::milliseconds(50);

// Only codes which say that nothing happened: after a change that did take effect, the retry would
// be refused, for example with already_exists.
bool is_worth_retrying(Code code) {
  return code == Code::condition_failed || code == Code::no_leader || code == Code::not_leader ||
         code == Code::wrong_node || code == Code::not_ready || code == Code::overloaded ||
         code == Code::superseded_entry;
}

Request catalog_request(Verb verb) {
  Request request;
  request.keyspace = topology::system_keyspace_name;
  // Not the level of the keyspace: at ALL, a voter that is down would block every change.
  request.level = Level::majority;
  request.verb = verb;
  request.key = Bytes(topology::catalog_key);
  return request;
}

}  // namespace

MapEditor::MapEditor(const Context& context, const Peers& peers)
    : options_(context.options), loop_(context.loop), map_(context.map), router_(context.router), peers_(peers) {}

void MapEditor::edit(Change change, Done done) {
  if (const NodeId peer = peers_.expelled_by(); peer != NodeId())
    return done(fail(Code::not_ready, why_expelled(peer)));
  const EditId id = ++last_id_;
  open_[id] = {.change = std::move(change), .done = std::move(done), .deadline = loop_.now().steady + edit_budget};
  attempt(id);
}

void MapEditor::attempt(EditId id) {
  Edit& edit = open_.at(id);
  edit.awaits = Awaits::nothing;
  if (!map_.catalog())
    return finish(
        id, fail(Code::not_ready, "this node is not part of a cluster yet; bootstrap one with `rift cluster init`"));
  if (map_.revision() == 0)  // `_system` has not applied its first entry here yet
    return retry(id, Error{Code::not_ready, "this node has not applied the cluster map yet"});
  auto next = next_map(edit.change);
  if (!next || next->epoch == map_.catalog()->epoch) return confirm(id, std::move(next));
  write(id, std::move(*next));
}

Result<topology::Catalog> MapEditor::next_map(const Change& change) const {
  const topology::Catalog& current = *map_.catalog();
  topology::Catalog changed = TRY(change(current));
  topology::Catalog readable = TRY(readable_by_all(current, std::move(changed), peers_));
  return pace_moves(std::move(readable));
}

topology::Catalog MapEditor::pace_moves(topology::Catalog changed) const {
  const std::set<NodeId> upgraded = peers_.having(wire::Feature::queued_moves);
  const topology::ViewPtr& view = map_.view();
  return topology::pace_moves(*map_.catalog(), std::move(changed), [&](NodeId node) {
    if (!view || view->full.contains(node)) return false;
    return node == options_.self || (upgraded.contains(node) && view->reaches(node));
  });
}

void MapEditor::write(EditId id, topology::Catalog next) {
  Request request = catalog_request(Verb::cas);
  request.value = wire::encode(next);
  request.condition = Condition{.kind = Condition::Kind::version, .version = map_.revision(), .value = {}};
  send(id, std::move(request), [this, id, next = std::move(next)](const Response& response) {
    if (response.code == Code::ok) return finish(id, next);
    const std::string_view what = response.outcome == Outcome::unknown
                                      ? "the cluster map may or may not have been changed"
                                      : "the cluster map was not changed";
    retry_if_harmless(id, Error{response.code, fmt::format("{}: {}", what, response.why)});
  });
}

// Answers an attempt that changes nothing, because it was refused or because the map already is as
// wanted. This node judged that by the map that it has applied, which another node may have
// changed since. So the answer stands only if `_system` has no newer map. A refusal also stands if
// nobody can tell.
void MapEditor::confirm(EditId id, Result<topology::Catalog> answer) {
  const auto on_read = [this, id, answer = std::move(answer), seen = map_.revision()](const Response& response) {
    const bool is_read = response.code == Code::ok;
    const bool is_old = is_read && response.version.modify_revision.value() > seen;
    if (!is_old && (is_read || !answer)) return finish(id, answer);
    if (!answer) return retry(id, answer.error());
    if (is_old) return retry(id, Error{Code::not_ready, "this node's cluster map is out of date"});
    // The read changed nothing, so the error must not leave the outcome open.
    const Code code = took_no_effect(response.code) ? response.code : Code::no_leader;
    const std::string what =
        "the requested change is already in this node's cluster map, but no quorum confirmed that the map is current: ";
    retry_if_harmless(id, Error{code, what + response.why});
  };
  send(id, catalog_request(Verb::get), on_read);
}

void MapEditor::send(EditId id, Request request, ResponseCallback on_response) {
  Edit& edit = open_.at(id);
  edit.awaits = Awaits::response;
  // At least 1: a budget of 0 would mean the default.
  request.budget = std::max(edit.deadline - loop_.now().steady, Duration(1));
  ResponseCallback origin = [this, id, on_response = std::move(on_response)](Response response) {
    open_.at(id).awaits = Awaits::nothing;
    on_response(std::move(response));
  };
  router_.route(std::move(origin), std::move(request));
  loop_.schedule_round();
}

void MapEditor::retry(EditId id, Error error) {
  Edit& edit = open_.at(id);
  const Time again = loop_.now().steady + edit_retry_after;
  if (++edit.attempts >= edit_attempts_max || again >= edit.deadline) return finish(id, Failed(std::move(error)));
  edit.awaits = Awaits::retry;
  loop_.call_at(again, [this, id] { attempt(id); });
}

void MapEditor::retry_if_harmless(EditId id, Error error) {
  if (is_worth_retrying(error.code)) return retry(id, std::move(error));
  finish(id, Failed(std::move(error)));
}

void MapEditor::finish(EditId id, Result<topology::Catalog> answer) {
  const Done done = std::move(open_.at(id).done);
  open_.erase(id);
  done(std::move(answer));
}

// While no member has stored the map, no survey finds it. So that wait may take all of news_budget.
void MapEditor::edit_until_heard(Change change, Done done) {
  const Time last = loop_.now().steady + news_budget;  // the administrator does not wait longer
  edit(std::move(change), [this, last, done = std::move(done)](Result<topology::Catalog> changed) {
    if (!changed) return done(std::move(changed));
    const Time soon = std::min(loop_.now().steady + hearing_patience, last);
    Announcement announcement{.map = std::move(*changed), .done = done, .all_until = soon, .any_until = last};
    await_hearers(std::make_shared<const Announcement>(std::move(announcement)));
  });
}

void MapEditor::await_hearers(const std::shared_ptr<const Announcement>& announcement) {
  const topology::Catalog& map = announcement->map;
  const bool is_stored = std::ranges::any_of(map.members, [&](const auto& member) {
    return member.second.state != topology::MemberState::lost && !map_.lacks(member.first, map);
  });
  const Time now = loop_.now().steady;
  const Time until = is_stored ? announcement->all_until : announcement->any_until;
  if (map_.reachable_without(map).empty() || now >= until) return announcement->done(map);
  loop_.call_at(now + hearing_poll_interval, [this, announcement] { await_hearers(announcement); });
}

void MapEditor::check_invariants() const {
  for (const auto& [id, edit] : open_) {
    ASSERT(edit.awaits != Awaits::nothing);
    ASSERT(edit.attempts < edit_attempts_max);
  }
}

}  // namespace rift::node
