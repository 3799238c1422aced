// Text: an immutable string that takes eight bytes in its owner. Copies share the characters. A
// history has millions of operations with a handful of texts each, most of them equal, so the
// reader and the recorder let equal texts share their memory too (TextPool). Any thread may copy
// and destroy a Text.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "base/hash.h"

namespace rift::history {

class Text {
 public:
  Text() = default;
  Text(std::string_view text);
  Text(const std::string& text) : Text(std::string_view(text)) {}
  Text(const char* text) : Text(std::string_view(text)) {}
  Text(const Text& other) : block_(other.block_) { retain(); }
  Text(Text&& other) noexcept : block_(std::exchange(other.block_, nullptr)) {}
  Text& operator=(Text other) noexcept {
    std::swap(block_, other.block_);
    return *this;
  }
  ~Text() { release(); }

  std::string_view view() const;
  operator std::string_view() const { return view(); }
  std::string str() const { return std::string(view()); }
  std::size_t size() const { return view().size(); }
  bool empty() const { return block_ == nullptr; }

  friend bool operator==(const Text& a, const Text& b) { return a.block_ == b.block_ || a.view() == b.view(); }
  friend bool operator==(const Text& a, std::string_view b) { return a.view() == b; }
  friend bool operator==(const Text& a, const std::string& b) { return a.view() == b; }
  friend bool operator==(const Text& a, const char* b) { return a.view() == b; }
  friend auto operator<=>(const Text& a, const Text& b) { return a.view() <=> b.view(); }
  friend std::ostream& operator<<(std::ostream& out, const Text& text) { return out << text.view(); }

 private:
  friend class OptionalText;
  struct Block;
  static Block* no_text();  // marks a OptionalText that is absent; owns nothing
  void retain() const;
  void release();

  Block* block_ = nullptr;  // null: the empty text
};

// A Text or nothing, like std::optional<Text> in half the memory. An operation has three.
class OptionalText {
 public:
  OptionalText() { text_.block_ = Text::no_text(); }
  OptionalText(std::nullopt_t) : OptionalText() {}
  template <std::convertible_to<Text> From>
  // NOLINTNEXTLINE(bugprone-forwarding-reference-overload): OptionalText does not convert to Text
  OptionalText(From&& text) : text_(std::forward<From>(text)) {}

  bool has_value() const { return text_.block_ != Text::no_text(); }
  explicit operator bool() const { return has_value(); }
  // These need a value.
  const Text& operator*() const { return text_; }
  Text& operator*() { return text_; }
  const Text* operator->() const { return &text_; }

  Text value_or(const Text& other) const { return has_value() ? text_ : other; }
  Text& emplace() { return text_ = Text(); }
  void reset() { *this = OptionalText(); }

  friend bool operator==(const OptionalText& a, const OptionalText& b) {
    return a.has_value() == b.has_value() && (!a || *a == *b);
  }
  friend std::ostream& operator<<(std::ostream& out, const OptionalText& text) {
    return text ? out << *text : out << "(absent)";
  }

 private:
  Text text_;
};

// Gives equal texts the same memory.
class TextPool {
 public:
  Text share(std::string_view text);

 private:
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return xxh3_64(text); }
  };
  std::unordered_set<Text, Hash, std::equal_to<>> texts_;
};

}  // namespace rift::history
