#include "cli/command/json.h"

#include <utility>

#include <nlohmann/json.hpp>

namespace rift::cli {

Json::Json() = default;
Json::Json(std::nullptr_t) {}
Json::Json(double number) : Json(of(number)) {}
Json::Json(const char* text) : Json(of(text)) {}
Json::Json(std::string_view text) : Json(of(text)) {}
Json::Json(const std::string& text) : Json(of(text)) {}
Json::Json(const Json& other) : Json(of(other.held())) {}
Json::Json(Json&& other) noexcept = default;
Json::~Json() = default;

Json::Json(std::initializer_list<Member> members) : Json(object()) {
  for (const Member& member : members) set(member.name, std::move(member.value));
}

Json& Json::operator=(Json other) noexcept {
  value_.swap(other.value_);
  return *this;
}

Json Json::of(Value value) {
  Json json;
  json.changed() = std::move(value);
  return json;
}

Json Json::of_bool(bool value) { return of(value); }
Json Json::of_signed(std::int64_t number) { return of(number); }
Json Json::of_unsigned(std::uint64_t number) { return of(number); }
Json Json::array() { return of(Value::array()); }
Json Json::object() { return of(Value::object()); }

Json Json::parse(std::string_view text) {
  Value value = Value::parse(text, nullptr, /*allow_exceptions=*/false);
  return value.is_discarded() ? Json() : of(std::move(value));
}

Json::Value& Json::changed() {
  if (!value_) value_ = std::make_unique<Value>();
  return *value_;
}

const Json::Value& Json::held() const {
  static const Value null;
  return value_ ? *value_ : null;
}

Json& Json::set(std::string_view name, Json value) {
  changed()[std::string(name)] = std::move(value.changed());
  return *this;
}

Json& Json::set_all(const Json& object) {
  if (object.held().is_object()) changed().update(object.held());
  return *this;
}

Json& Json::push(Json value) {
  changed().push_back(std::move(value.changed()));
  return *this;
}

Json& Json::erase(std::string_view name) {
  if (is_object()) changed().erase(std::string(name));
  return *this;
}

Json Json::operator[](std::string_view name) const {
  const auto found = held().find(std::string(name));
  return found == held().end() ? Json() : of(*found);
}

std::vector<Json> Json::elements() const {
  std::vector<Json> all;
  if (!held().is_array()) return all;
  for (const Value& element : held()) all.push_back(of(element));
  return all;
}

std::string Json::text() const { return held().is_string() ? held().get<std::string>() : ""; }
double Json::number() const { return held().is_number() ? held().get<double>() : 0; }
bool Json::is_true() const { return held().is_boolean() && held().get<bool>(); }
bool Json::is_null() const { return held().is_null(); }
bool Json::is_object() const { return held().is_object(); }
bool Json::is_text() const { return held().is_string(); }

std::string Json::dump() const { return held().dump(-1, ' ', false, Value::error_handler_t::replace); }

}  // namespace rift::cli
