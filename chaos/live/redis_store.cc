#include "chaos/live/redis_store.h"

namespace rift::chaos::live {
namespace {

// Both return 1, or else the value that was in the way. Without ARGV[2], the key must be absent.
constexpr const char* swap_script =
    "local found = redis.call('GET', KEYS[1]) "
    "if found ~= (ARGV[2] or false) then return found end "
    "redis.call('SET', KEYS[1], ARGV[1]) return 1";
constexpr const char* unlock_script =
    "local found = redis.call('GET', KEYS[1]) "
    "if found ~= ARGV[1] then return found end "
    "redis.call('DEL', KEYS[1]) return 1";
// An empty argument stands for a read.
constexpr const char* lists_script =
    "local results = {} for i, key in ipairs(KEYS) do "
    "results[i] = ARGV[i] == '' and redis.call('LRANGE', key, 0, -1) or redis.call('RPUSH', key, ARGV[i]) "
    "end return results";

Code code_of(const std::string& error) {
  if (error.starts_with("UNSUPPORTED")) return Code::unsupported;
  return error.starts_with("REFUSED") ? Code::level_unreachable : Code::timeout;
}

RedisCommand with_ttl(RedisCommand command, const caller::Operation& request) {
  const Duration ttl = request.operands ? request.operands->ttl : Duration::zero();
  if (ttl > Duration::zero())
    command.insert(command.end(), {"PX", std::to_string(std::chrono::ceil<std::chrono::milliseconds>(ttl).count())});
  return command;
}

Response response_with_lists(const RedisReply& reply) {
  Response response;
  Results& results = response.results.ensure();
  results.succeeded = reply.kind != RedisReply::Kind::null;
  for (const RedisReply& result : reply.items) {
    // The other commands may have taken effect.
    if (result.kind == RedisReply::Kind::error) return refuse({}, Code::timeout, result.text);
    std::string list;
    for (const RedisReply& element : result.items) list += (list.empty() ? "" : " ") + element.text;
    results.items.push_back({.found = !list.empty(), .value = Bytes(list)});
  }
  return response;
}

}  // namespace

std::vector<RedisCommand> commands_for(const std::vector<Step>& steps, load::TxnForm form) {
  if (form == load::TxnForm::script) {
    RedisCommand eval{"EVAL", lists_script, std::to_string(steps.size())};
    for (const Step& step : steps) eval.push_back(step.key.to_string());
    for (const Step& step : steps) eval.push_back(step.value.to_string());
    return {eval};
  }
  std::vector<RedisCommand> commands{{"MULTI"}};
  for (const Step& step : steps) {
    const std::string key = step.key.to_string();
    commands.push_back(step.verb == Verb::get ? RedisCommand{"LRANGE", key, "0", "-1"}
                                              : RedisCommand{"RPUSH", key, step.value.to_string()});
  }
  commands.push_back({"EXEC"});
  return commands;
}

RedisCommand command_for(const caller::Operation& request, bool has_sets) {
  const std::string key = request.key.to_string(), value = request.value.to_string();
  const Verb verb = request.verb;
  if (verb == Verb::get) return {has_sets ? "SMEMBERS" : "GET", key};
  if (verb == Verb::put) return with_ttl({"SET", key, value}, request);
  if (verb == Verb::lock) return with_ttl({"SET", key, value, "NX"}, request);
  if (verb == Verb::unlock) return {"EVAL", unlock_script, "1", key, value};
  if (verb == Verb::increment) return {"INCRBY", key, std::to_string(request.operands->delta)};
  if (verb == Verb::add) return {"SADD", key, request.operands->elements.front().to_string()};
  if (verb != Verb::cas) return {};
  RedisCommand command{"EVAL", swap_script, "1", key, value};
  if (request.condition.kind == Condition::Kind::value) command.push_back(request.condition.value.to_string());
  return command;
}

Response response_to(Verb verb, const RedisReply& reply) {
  using Kind = RedisReply::Kind;
  if (reply.kind == Kind::error) return refuse({}, code_of(reply.text), reply.text);
  if (verb == Verb::txn) return response_with_lists(reply);
  const bool is_script = verb == Verb::cas || verb == Verb::unlock;
  const bool has_failed = is_script ? reply.kind != Kind::integer : verb == Verb::lock && reply.kind == Kind::null;
  Response response = has_failed ? refuse({}, Code::condition_failed, "the key has another value") : Response();
  if (verb == Verb::increment) {
    response.found = true;
    response.value = Bytes(std::to_string(reply.number));
  } else if (verb == Verb::get || has_failed) {
    response.found = reply.kind == Kind::text || !reply.items.empty();
    response.value = Bytes(reply.text);
    for (const RedisReply& item : reply.items) response.collection.ensure().values.emplace_back(item.text);
  }
  return response;
}

void RedisStore::submit(const load::Ask& ask, Done done) {
  const caller::Operation& request = ask.request;
  const topology::KeyspaceSpec* spec = options_.experiment.find(request.keyspace);
  const bool has_sets = spec != nullptr && spec->merge == topology::Merge::set;
  auto commands = request.verb == Verb::txn ? commands_for(request.operands->then_steps, ask.txn_form)
                                            : std::vector<RedisCommand>{command_for(request, has_sets)};
  if (commands.front().empty()) return done(refuse({}, Code::unsupported, "Redis has no such command"), clock_.now());
  RedisCall call{.address = options_.ports.at(ask.node), .timeout = request.deadline};
  call.greeting = {{"AUTH", request.keyspace, "any"}};
  if (request.level != Level::unspecified)
    call.greeting.push_back({"RIFT.LEVEL", std::string(to_string(request.level))});
  call.commands = std::move(commands);
  options_.calls->send(std::move(call), [this, verb = request.verb, done](Result<RedisReplies> replies) {
    mailbox_.post([verb, done, replies = std::move(replies), now = clock_.now()] {
      if (!replies) return done(refuse({}, replies.error().code, replies.error().detail), now);
      done(response_to(verb, replies->back()), now);
    });
  });
}

}  // namespace rift::chaos::live
