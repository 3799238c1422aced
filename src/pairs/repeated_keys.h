// Counts the rows of a file whose key an earlier row has too, in bounded memory. It compares 64-bit
// hashes. A file with many rows takes several passes, each for one share of the hashes. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace rift::pairs {

struct Repeats {
  std::uint64_t rows = 0;
  std::uint64_t first_line = 0;
  std::string first_key{};
};

class RepeatedKeys {
 public:
  struct Options {
    std::uint64_t rows = 0;
    std::uint64_t pass_rows_max = 8'000'000;  // at 12 bytes each
  };
  explicit RepeatedKeys(const Options& options);

  // While this returns true, call add() for each row, in the order of the file.
  bool begin_pass();
  void add(std::string_view key, std::uint64_t line);
  const Repeats& repeats() const { return repeats_; }

 private:
  std::uint64_t passes_;
  std::uint64_t passes_begun_ = 0;
  std::vector<std::uint64_t> slots_;  // a hash set with linear probing; 0: free
  std::size_t used_ = 0;
  Repeats repeats_;
};

}  // namespace rift::pairs
