// A JSON value whose objects keep the order of their members. It hides nlohmann/json, whose
// templates would otherwise be compiled again for every command.
#pragma once

#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace rift::cli {

class Json {
 public:
  struct Member;

  Json();  // null
  Json(std::nullptr_t);
  Json(std::same_as<bool> auto value) : Json(of_bool(value)) {}
  Json(std::signed_integral auto number) : Json(of_signed(number)) {}
  template <std::unsigned_integral Number>
  requires(!std::same_as<Number, bool>) Json(Number number) : Json(of_unsigned(number)) {}
  Json(double number);
  Json(const char* text);
  Json(std::string_view text);
  Json(const std::string& text);
  Json(std::initializer_list<Member> members);  // {{"name", "bank"}, {"copies", 3}}
  template <class Any>
  Json(const std::optional<Any>& value) : Json(value ? Json(*value) : Json()) {}
  template <class Any>
  Json(const std::vector<Any>& values) : Json(array()) {
    for (const Any& value : values) push(value);
  }
  Json(const Json& other);
  Json(Json&& other) noexcept;
  Json& operator=(Json other) noexcept;
  ~Json();

  static Json array();
  static Json object();
  // An array with the result of `convert` for each of `values`.
  static Json array_of(const auto& values, const auto& convert) {
    Json all = array();
    for (const auto& value : values) all.push(convert(value));
    return all;
  }
  static Json parse(std::string_view text);  // null if it is no JSON

  // Null becomes an object or an array.
  Json& set(std::string_view name, Json value);
  Json& set_all(const Json& object);
  Json& push(Json value);
  Json& erase(std::string_view name);  // does nothing without such a member

  // These never fail: what is missing or has another type is null, empty or zero.
  Json operator[](std::string_view name) const;
  std::vector<Json> elements() const;
  std::string text() const;
  double number() const;
  bool is_true() const;
  bool is_null() const;
  bool is_object() const;
  bool is_text() const;

  // One line, without a line break. Replaces bytes that are not UTF-8.
  std::string dump() const;

 private:
  using Value = nlohmann::ordered_json;

  static Json of(Value value);
  static Json of_bool(bool value);
  static Json of_signed(std::int64_t number);
  static Json of_unsigned(std::uint64_t number);
  Value& changed();
  const Value& held() const;

  std::unique_ptr<Value> value_;  // a null pointer stands for null
};

struct Json::Member {
  std::string_view name;
  mutable Json value;  // moved out of an initializer list, whose elements are const
};

}  // namespace rift::cli
