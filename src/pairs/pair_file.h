// Reads the pairs of a file for `rift mput`: KEY=VALUE lines, a table or JSON Lines. Keys and
// values are kept byte for byte. Input that is a mistake in most files is refused, with its line
// number and the flag that accepts it.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/text_file.h"
#include "pairs/pair.h"
#include "pairs/pair_table.h"
#include "pairs/table_edges.h"
#include "pairs/text_options.h"

namespace rift::pairs {

// Whether the text begins or ends with a blank, which is a mistake in most keys.
bool has_blank_end(std::string_view text);

class PairFile {
 public:
  enum class Form : std::uint8_t { pairs, csv, tsv, jsonl };

  // `form` names a Form. If it is empty, the file's name and first line decide.
  static Result<PairFile> open(const TextOptions& options, const std::string& form, const PairLayout& layout = {});

  // The next pair, or nothing after the last one.
  Result<std::optional<Pair>> next();
  // Starts again at the first pair. `rift mput` checks the whole file before it puts any pair.
  Result<void> rewind();

  // An error about the pair that was read last.
  Failed refuse(std::string_view why) const { return text_.refuse(why); }
  std::uint64_t lines() const { return text_.lines(); }  // read since the beginning
  // "12 lines of stock.csv read as csv with a header"
  std::string summary() const;
  // Warnings about what was read since the beginning and accepted, but may be a mistake.
  std::vector<std::string> remarks() const;

 private:
  PairFile(Form form, bool is_exact, PairLayout layout, TextFile text);
  Result<std::optional<Pair>> next_line();
  Result<std::optional<Pair>> next_object();
  Result<void> check(const Pair& pair);
  // Those with `is_likely` refuse the file; the others are warnings.
  std::vector<std::string> doubts(bool is_likely) const;

  Form form_;
  bool is_exact_;  // --exact: accept what is a mistake in most files
  PairLayout layout_;
  std::string redis_doubt_;
  TextFile text_;
  TableEdges edges_;
  PairTable table_;
  std::set<std::string> ignored_fields_;  // unknown fields of JSON objects
  std::uint64_t blank_values_ = 0;        // number of values that begin or end with a blank
  std::uint64_t first_blank_value_ = 0;   // line of the first such value
};

}  // namespace rift::pairs
