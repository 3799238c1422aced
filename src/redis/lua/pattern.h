// A pattern of Lua 5.1 (reference manual, section 5.4.1). Lua's own matcher cannot be interrupted,
// and some patterns take years. This one gives up when its time is spent.
#pragma once

#include <bitset>
#include <optional>
#include <vector>

#include "redis/cpu_budget.h"
#include "redis/words.h"

namespace rift::redis {

class Pattern {
 public:
  struct Capture {
    Span span{};
    bool is_position = false;
  };
  static Result<Pattern> compile(ByteView source);
  const std::string& source() const { return source_; }

  // The first match at or after `from`. Also nothing once the budget is spent.
  std::optional<Span> find(ByteView text, std::size_t from, CpuBudget& budget);
  const std::vector<Capture>& captures() const { return captures_; }  // of the last match

 private:
  enum class Kind : std::uint8_t { letter, open, close, same, balanced, frontier, end };
  struct Part {
    Kind kind = Kind::letter;
    std::bitset<256> letters{};
    char repeat = 0;  // * + - ? or none
    std::size_t capture = 0;
    std::string brackets{};
  };
  Result<Part> take_part(ByteView& rest, std::vector<std::size_t>& open);
  std::optional<std::size_t> match(std::size_t part, std::size_t at);
  std::optional<std::size_t> match_repeated(std::size_t part, std::size_t at);
  std::optional<std::size_t> match_once(const Part& part, std::size_t at);
  bool is_late();

  std::string source_;
  std::vector<Part> parts_;
  std::vector<Capture> captures_;
  ByteView text_;
  CpuBudget* budget_ = nullptr;
  std::size_t steps_ = 0;  // since the budget was last found to have time left
};

}  // namespace rift::redis
