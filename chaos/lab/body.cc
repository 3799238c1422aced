#include "chaos/lab/body.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/node_list.h"

namespace rift::chaos::lab {
namespace {

using nlohmann::json;

constexpr int json_depth_max = 6;

Failed must_be(const char* name, const std::string& what) {
  return fail(Code::invalid, fmt::format("'{}' must be {}", name, what));
}

}  // namespace

struct Body::Fields {
  json object;
  json operator[](const char* name) const { return object.value(name, json()); }
};

Body::Body(const Fields& fields) : fields_(std::make_shared<Fields>(fields)) {}

Result<Body> Body::parse(const std::string& text) {
  if (text.size() > call_bytes_max)
    return fail(Code::invalid, fmt::format("the request is larger than {} bytes", call_bytes_max));
  bool is_shallow = true;
  const auto check_depth = [&](int depth, json::parse_event_t, const json&) {
    is_shallow &= depth <= json_depth_max;
    return is_shallow;
  };
  const Fields fields{json::parse(text, check_depth, false)};
  if (!is_shallow) return fail(Code::invalid, "the request is nested too deeply");
  if (!fields.object.is_object()) return fail(Code::invalid, "the request body is not a JSON object");
  return Body(fields);
}

bool Body::has(const char* name) const { return fields_->object.contains(name); }
bool Body::flag(const char* name) const { return (*fields_)[name] == true; }
std::string Body::dump() const { return fields_->object.dump(); }

Result<std::string> Body::text(const char* name) const {
  const json value = (*fields_)[name];
  if (!value.is_string()) return must_be(name, "a string");
  return value.get<std::string>();
}

Result<double> Body::number(const char* name, double least, double most) const {
  const json value = (*fields_)[name];
  if (!value.is_number() || value.get<double>() < least || value.get<double>() > most)
    return must_be(name, fmt::format("a number from {} to {}", least, most));
  return value.get<double>();
}

Result<NodeId> Body::node(const char* name, const std::vector<NodeId>& known) const {
  for (const NodeId one : known) {
    if ((*fields_)[name] == to_string(one)) return one;
  }
  return must_be(name, "one of " + names_of(known));
}

Result<std::vector<std::string>> Body::texts(const char* name) const {
  const json list = (*fields_)[name];
  if (!list.is_array() || !std::all_of(list.begin(), list.end(), std::mem_fn(&json::is_string)))
    return must_be(name, "a list of strings");
  return list.get<std::vector<std::string>>();
}

Result<Body> Body::object(const char* name) const {
  const Fields inner{(*fields_)[name]};
  if (!inner.object.is_object()) return must_be(name, "an object");
  return Body(inner);
}

Result<std::vector<Body>> Body::objects(const char* name) const {
  const json list = (*fields_)[name];
  if (!list.is_array() || !std::all_of(list.begin(), list.end(), std::mem_fn(&json::is_object)))
    return must_be(name, "a list of objects");
  std::vector<Body> all;
  for (const json& one : list) all.push_back(Body(Fields{one}));
  return all;
}

std::string json_string(const std::string& text) {
  std::string escaped;
  for (const char symbol : json(text).dump(-1, ' ', false, json::error_handler_t::replace))
    symbol == '\x7f' ? escaped += "\\u007f" : escaped += symbol;
  return escaped;
}

}  // namespace rift::chaos::lab
