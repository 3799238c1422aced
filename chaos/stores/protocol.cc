#include "chaos/stores/protocol.h"

#include <charconv>

#include <nlohmann/json.hpp>

#include "base/printable.h"

namespace rift::chaos::stores {
namespace {

using nlohmann::json;

constexpr std::size_t value_bytes_max = std::size_t{64} * 1024;  // the history keeps it
constexpr std::int64_t balance_max = 999'999'999'999'999;        // so that no total overflows

std::int64_t in_ms(Duration duration) { return std::chrono::ceil<std::chrono::milliseconds>(duration).count(); }

Code code_of_failure(const std::string& error) {
  if (error == "condition") return Code::condition_failed;
  return error == "unsupported" ? Code::unsupported : Code::refused;
}

Result<void> read_status(const json& value, NodeState& state) {
  const auto is_like = [&](const char* key, json::value_t type) {
    return !value.contains(key) || value.at(key).type() == type;
  };
  if (!value.contains("ready") || !is_like("ready", json::value_t::boolean) ||
      !is_like("leader", json::value_t::boolean) || (value.contains("term") && !value.at("term").is_number_integer()))
    return rift::fail(Code::invalid, R"(the "value" of a status must be like {"ready":true,"leader":false,"term":1})");
  state = {.is_ready = value.value("ready", false),
           .is_leader = value.value("leader", false),
           .term = static_cast<std::uint64_t>(std::max(value.value("term", std::int64_t{0}), std::int64_t{0}))};
  return {};
}

Result<void> read_dump(const json& value, Dump& dump) {
  if (!value.is_object() || !std::all_of(value.begin(), value.end(), [](const json& one) { return one.is_string(); }))
    return rift::fail(Code::invalid, R"(the "value" of a dump must map keys to strings)");
  value.get_to(dump);
  return {};
}

Result<void> read_lists(const json& steps, Results& results) {
  const auto wrong = [] {
    return rift::fail(Code::invalid,
                      R"(the "value" of a txn must repeat its steps, like [["append","x","b"],["r","x",["a","b"]]])");
  };
  if (!steps.is_array()) return wrong();
  results.succeeded = true;
  for (const json& step : steps) {
    if (!step.is_array() || step.size() != 3) return wrong();
    Item& item = results.items.emplace_back();
    if (step[0] == "append") continue;
    if (step[0] != "r" || !(step[2].is_array() || step[2].is_null())) return wrong();
    std::string list;
    for (const json& element : step[2]) {
      if (!element.is_string()) return wrong();
      list += (list.empty() ? "" : " ") + element.get<std::string>();
    }
    if (list.size() > value_bytes_max) return rift::fail(Code::invalid, "a list exceeds 64 KiB");
    item.value = Bytes(list);
  }
  return {};
}

Result<void> read_balances(const json& balances, Results& results) {
  const auto wrong = [] {
    return rift::fail(Code::invalid,
                      R"(the "value" of an audit must list a balance or null for each key, like ["93",null], )"
                      "with at most 15 digits");
  };
  if (!balances.is_array() || balances.size() > txn_gets_max) return wrong();
  for (const json& balance : balances) {
    Item& item = results.items.emplace_back();
    if (balance.is_null()) continue;
    if (!balance.is_string() && !balance.is_number_integer()) return wrong();
    const std::string text = balance.is_string() ? balance.get<std::string>() : balance.dump();
    std::int64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size() || number < -balance_max || number > balance_max)
      return wrong();
    item.found = true;
    item.value = Bytes(text);
  }
  return {};
}

void put_accounts(const caller::Operation& request, json& line) {
  for (const Step& step : request.operands->then_steps) line["keys"].push_back(step.key.to_string());
  if (request.verb == Verb::multi_get) return;
  line["delta"] = request.operands->then_steps.back().delta;
  line["initial"] = json::parse(request.value.to_string());
}

Result<void> read_value(const std::string& f, const json& value, Reply& reply) {
  if (reply.is_ok() && f == "status") return read_status(value, reply.state);
  if (reply.is_ok() && f == "dump") return read_dump(value, reply.dump);
  if (reply.is_ok() && f == "txn") return read_lists(value, reply.response.results.ensure());
  if (reply.is_ok() && f == "audit") return read_balances(value, reply.response.results.ensure());
  const bool is_needed = reply.is_ok() && (f == "read" || f == "incr");
  if (!is_needed && !(reply.has_value && reply.response.code == Code::condition_failed)) return {};
  const bool is_valid = value.is_string() || (f == "incr" ? value.is_number_integer() : value.is_null());
  if (!reply.has_value || !is_valid)
    return rift::fail(Code::invalid, R"("value" must be a string, or null for an absent key)");
  reply.response.found = !value.is_null();
  if (reply.response.found) reply.response.value = Bytes(value.is_string() ? value.get<std::string>() : value.dump());
  if (reply.response.value.size() > value_bytes_max) return rift::fail(Code::invalid, R"("value" exceeds 64 KiB)");
  return {};
}

}  // namespace

std::optional<Call> call_for(const caller::Operation& request, load::TxnForm form) {
  if ((request.verb == Verb::txn || request.verb == Verb::multi_get) && form == load::TxnForm::compares)
    return std::nullopt;
  const bool is_transfer = request.verb == Verb::txn && request.operands->then_steps.front().verb == Verb::increment;
  const std::pair<Verb, const char*> names[] = {
      {Verb::get, "read"},       {Verb::put, "write"},
      {Verb::del, "delete"},     {Verb::cas, "cas"},
      {Verb::increment, "incr"}, {Verb::lock, "lock"},
      {Verb::unlock, "unlock"},  {Verb::txn, is_transfer ? "transfer" : "txn"},
      {Verb::multi_get, "audit"}};
  for (const auto& [verb, name] : names) {
    if (verb == request.verb)
      return Call{.f = name, .timeout = request.deadline, .level = request.keyspace, .request = request};
  }
  return std::nullopt;
}

std::string request_line(std::uint64_t id, const Call& call) {
  json line{{"id", id}, {"type", "invoke"}, {"f", call.f}, {"timeout_ms", in_ms(call.timeout)}};
  if (!call.level.empty()) line["level"] = call.level;
  if (call.is_final) line["final"] = true;
  if (const auto& request = call.request; request && (call.f == "transfer" || call.f == "audit")) {
    put_accounts(*request, line);
  } else if (request && request->verb == Verb::txn) {
    for (const Step& step : request->operands->then_steps) {
      const bool reads = step.verb == Verb::get;
      line["steps"].push_back(
          json::array({reads ? "r" : "append", step.key.to_string(), reads ? json() : json(step.value.to_string())}));
    }
  } else if (request) {
    line["key"] = request->key.to_string();
    if (!request->value.empty()) line["value"] = request->value.to_string();
    if (request->operands && request->operands->ttl > Duration::zero()) line["ttl_ms"] = in_ms(request->operands->ttl);
    if (request->verb == Verb::increment) line["delta"] = request->operands->delta;
    if (request->verb == Verb::cas)
      line["expected"] =
          request->condition.kind == Condition::Kind::value ? json(request->condition.value.to_string()) : json();
  }
  return line.dump(-1, ' ', false, json::error_handler_t::replace) + '\n';
}

Result<Reply> parse_reply(std::string_view line, const std::function<std::string(std::uint64_t)>& function_of) {
  json message = json::parse(line, nullptr, false);
  if (!message.is_object()) return rift::fail(Code::invalid, "it is not a JSON object; logs belong on stderr");
  if (!message["id"].is_number_unsigned()) return rift::fail(Code::invalid, R"(it lacks the "id" of its request)");
  Reply reply{.id = message["id"].get<std::uint64_t>(), .has_value = message.contains("value")};
  const json& type = message["type"];
  if (type != "ok" && type != "fail" && type != "info")
    return rift::fail(Code::invalid, R"("type" must be "ok", "fail" or "info")");
  const std::string error = message["error"].is_string() ? printable(message["error"].get<std::string>()) : "";
  if (type != "ok") reply.response = refuse({}, type == "fail" ? code_of_failure(error) : Code::timeout, error);
  TRY(read_value(function_of(reply.id), message["value"], reply));
  if (const json& token = message["token"]; function_of(reply.id) == "lock" && !token.is_null()) {
    if (!token.is_number_unsigned()) return rift::fail(Code::invalid, R"("token" must be a positive integer)");
    reply.response.version.create_revision = Revision(token.get<std::uint64_t>());
  }
  return reply;
}

}  // namespace rift::chaos::stores
