// A store of one map for each keyspace, which answers at once. Every operation is atomic, so each
// history of it must be right.
#pragma once

#include <charconv>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "chaos/load/store.h"

namespace rift::chaos::load {

class MapStore final : public Store {
 public:
  void submit(const Ask& ask, Done done) override {
    ++submitted;
    if (is_silent) return pending.push_back(std::move(done));
    if (const Code code = fails ? fails(ask.request.verb) : Code::ok; code != Code::ok)
      return done(refuse({}, code, "sabotage"), now + Duration(1));
    const Response response = refusal.code == Code::ok ? carry_out(ask.request) : refusal;
    done(response, now + Duration(1));
  }

  struct Held {
    std::string value;
    Version version;
    Time ends = Time::max();
  };
  Time now{};
  bool is_silent = false;
  Response refusal{};               // the answer to everything, unless its code is ok
  std::function<Code(Verb)> fails;  // why a request fails; ok: it does not
  std::size_t submitted = 0;
  std::vector<Done> pending;
  std::map<std::string, std::map<std::string, Held>> maps;  // by keyspace

 private:
  Response carry_out(const caller::Operation& request) {
    std::map<std::string, Held>& map = maps[request.keyspace];
    if (has_ttl_) std::erase_if(map, [this](const auto& entry) { return entry.second.ends <= now; });
    const std::string key = request.key.to_string();
    const Duration ttl = request.operands ? request.operands->ttl : Duration();
    const Verb verb = request.verb;
    const std::string value = request.value.to_string();
    if (verb == Verb::txn || verb == Verb::multi_get) return carry_out(map, *request.operands);
    if (verb == Verb::increment) return add(map, key, request.operands->delta);
    if (verb == Verb::get) return get(map, key);
    const bool is_held = map.contains(key);
    const bool is_refused = (verb == Verb::cas && !holds(map, key, request.condition)) ||
                            (verb == Verb::lock && is_held && map[key].value != value) ||
                            (verb == Verb::unlock && (!is_held || map[key].value != value));
    if (is_refused) return refused(map, key);
    return verb == Verb::del || verb == Verb::unlock ? erase(map, key) : put(map, key, value, ttl);
  }

  Response carry_out(std::map<std::string, Held>& map, const Operands& operands) {
    Response response;
    Results& results = response.results.ensure();
    results.succeeded = true;
    for (const Compare& compare : operands.compares)
      results.succeeded = results.succeeded && holds(map, compare.key.to_string(), compare.condition);
    for (const Step& step : results.succeeded ? operands.then_steps : operands.else_steps) {
      const std::string key = step.key.to_string();
      const Response one = step.verb == Verb::put ? put(map, key, step.value.to_string(), {}) : get(map, key);
      results.items.push_back({.key = step.key, .found = one.found, .value = one.value, .version = one.version});
    }
    return response;
  }

  static Response get(const std::map<std::string, Held>& map, const std::string& key) {
    Response response;
    const auto found = map.find(key);
    if (found == map.end()) return response;
    response.found = true;
    response.value = Bytes(found->second.value);
    response.version = found->second.version;
    return response;
  }
  Response put(std::map<std::string, Held>& map, const std::string& key, std::string value, Duration ttl) {
    Held& held = map[key];
    held.value = std::move(value);
    held.version.modify_revision = Revision(++revision_);
    if (held.version.create_revision == Revision()) held.version.create_revision = held.version.modify_revision;
    has_ttl_ |= ttl != Duration::zero();
    held.ends = ttl == Duration::zero() ? Time::max() : now + ttl;
    Response response;
    response.version = held.version;
    return response;
  }
  Response erase(std::map<std::string, Held>& map, const std::string& key) {
    Response response;
    if (map.erase(key) == 1) response.version.modify_revision = Revision(++revision_);
    return response;
  }
  Response add(std::map<std::string, Held>& map, const std::string& key, std::int64_t delta) {
    std::int64_t sum = 0;
    if (map.contains(key)) std::from_chars(map[key].value.data(), map[key].value.data() + map[key].value.size(), sum);
    put(map, key, std::to_string(sum + delta), {});
    return get(map, key);
  }
  static bool holds(const std::map<std::string, Held>& map, const std::string& key, const Condition& condition) {
    const auto found = map.find(key);
    if (condition.kind == Condition::Kind::absent) return found == map.end();
    if (found == map.end()) return false;
    if (condition.kind == Condition::Kind::version)
      return found->second.version.modify_revision.value() == condition.version;
    return condition.kind != Condition::Kind::value || found->second.value == condition.value.view();
  }
  static Response refused(const std::map<std::string, Held>& map, const std::string& key) {
    Response response = get(map, key);
    response.outcome = Outcome::not_done;
    response.code = Code::condition_failed;
    return response;
  }

  std::uint64_t revision_ = 0;
  bool has_ttl_ = false;  // some key may expire
};

}  // namespace rift::chaos::load
