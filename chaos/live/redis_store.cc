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

}  // namespace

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
  RedisCommand command = command_for(request, spec != nullptr && spec->merge == topology::Merge::set);
  if (command.empty()) return done(refuse({}, Code::unsupported, "Redis has no such command"), clock_.now());
  RedisCall call{.address = options_.ports.at(ask.node), .timeout = request.deadline};
  call.greeting = {{"AUTH", request.keyspace, "any"}};
  if (request.level != Level::unspecified)
    call.greeting.push_back({"RIFT.LEVEL", std::string(to_string(request.level))});
  call.commands.push_back(std::move(command));
  options_.calls->send(std::move(call), [this, verb = request.verb, done](Result<RedisReplies> replies) {
    mailbox_.post([verb, done, replies = std::move(replies), now = clock_.now()] {
      if (!replies) return done(refuse({}, replies.error().code, replies.error().detail), now);
      done(response_to(verb, replies->back()), now);
    });
  });
}

}  // namespace rift::chaos::live
