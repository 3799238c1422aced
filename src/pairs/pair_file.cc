#include "pairs/pair_file.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/limits.h"
#include "base/text.h"
#include "pairs/json_pair.h"
#include "pairs/redis_file.h"

namespace rift::pairs {
namespace {

using Form = PairFile::Form;

// A value above limits::value_bytes_max fails alone, when it is put. A pair above this limit makes
// the whole file invalid.
constexpr std::size_t pair_bytes_max = 2 * limits::value_bytes_max;
constexpr std::array form_names = {"pairs", "csv", "tsv", "jsonl"};  // in the order of Form

std::string name_of(Form form) { return form_names[static_cast<std::size_t>(form)]; }

Form form_by_name(const std::string& name) {
  const std::string path = ascii_lower(name);
  if (path.ends_with(".csv")) return Form::csv;
  if (path.ends_with(".tsv") || path.ends_with(".tab")) return Form::tsv;
  if (path.ends_with(".jsonl") || path.ends_with(".ndjson") || path.ends_with(".json")) return Form::jsonl;
  return Form::pairs;
}

// Detects KEY=VALUE lines by their content, because such a file may have any name. "sep=;" is no
// such line: in a CSV file for Excel it names the separator. Detects what `rift export` writes too,
// because a pipe has no name.
Result<Form> guess_form(TextFile& text) {
  const Form named = form_by_name(text.name());
  std::string line;
  while (const auto next = TRY(text.next())) {
    line = next->text;
    if (!line.empty()) break;
  }
  if (named == Form::pairs) {
    TRY(text.rewind());
    const bool is_export = line.starts_with(R"({"key":)") || line.starts_with(R"({"key_base64":)");
    return is_export ? Form::jsonl : line == "key,value,ttl" ? Form::csv : named;
  }
  const std::size_t equals = line.find('=');
  const std::size_t separator = named == Form::jsonl ? std::string::npos : line.find_first_of(",;\t");
  const bool is_pair =
      equals != std::string::npos && equals < separator && !line.starts_with("sep=") && line.find_first_of("\"{[") != 0;
  if (is_pair && separator != std::string::npos)
    return text.refuse(fmt::format("the file format may be KEY=VALUE or {}; use --format pairs or --format {}",
                                   name_of(named), name_of(named)));
  TRY(text.rewind());
  return is_pair ? Form::pairs : named;
}

// A file with the name of a table may still have KEY=VALUE lines. Returns a warning if the first
// line can be both a command and a pair.
Result<std::string> refuse_redis_file(TextFile& text, Form form, bool trusts_format) {
  const bool is_table = form == Form::csv || form == Form::tsv;
  const std::string head = TRY(text.head());
  const auto what = describe_redis_file(head, {.separators = is_table ? "=,;\t" : "=", .trusts_format = true});
  if (what) return rift::fail(Code::invalid, text.name() + ' ' + *what);
  const auto doubt = trusts_format || is_table ? std::nullopt : describe_redis_file(head, {.separators = "="});
  return doubt ? text.name() + " is read as KEY=VALUE pairs, but perhaps it " + *doubt : std::string();
}

}  // namespace

bool has_blank_end(std::string_view text) {
  constexpr std::string_view blanks = " \t\r\n\v\f";
  constexpr std::string_view no_break_space = "\xC2\xA0";
  return !text.empty() &&
         (blanks.find(text.front()) != std::string_view::npos || blanks.find(text.back()) != std::string_view::npos ||
          text.starts_with(no_break_space) || text.ends_with(no_break_space));
}

Result<PairFile> PairFile::open(const TextOptions& options, const std::string& form, const PairLayout& layout) {
  TextFile text = TRY(open_text(options));
  const auto* named = std::find(form_names.begin(), form_names.end(), form);
  const bool is_named = named != form_names.end();
  Form read_as = is_named ? static_cast<Form>(named - form_names.begin()) : form_by_name(text.name());
  std::string redis_doubt = TRY(refuse_redis_file(text, read_as, is_named || options.is_exact || layout.only_warns));
  if (!is_named) read_as = layout.is_whole && read_as == Form::pairs ? Form::jsonl : TRY(guess_form(text));
  if (layout.is_whole && read_as != Form::jsonl)
    return rift::fail(Code::invalid, fmt::format("--whole stores JSON objects, but {} is read as {}; use --value, or "
                                                 "--format jsonl",
                                                 text.name(), name_of(read_as)));
  if (read_as == Form::pairs && (layout.has_header || !layout.key.empty() || !layout.value.empty()))
    return rift::fail(
        Code::invalid,
        text.name() + " is read as KEY=VALUE lines, which have no columns; add --format csv, tsv or jsonl");
  PairFile file(read_as, options.is_exact, layout, std::move(text));
  file.redis_doubt_ = std::move(redis_doubt);
  return file;
}

PairFile::PairFile(Form form, bool is_exact, PairLayout layout, TextFile text)
    : form_(form),
      is_exact_(is_exact),
      layout_(std::move(layout)),
      text_(std::move(text)),
      table_({.has_quotes = form == Form::csv, .is_exact = is_exact, .layout = layout_}) {}

Result<std::optional<Pair>> PairFile::next() {
  const bool is_table = form_ == Form::csv || form_ == Form::tsv;
  auto pair = TRY(is_table ? table_.next(text_) : form_ == Form::jsonl ? next_object() : next_line());
  if (pair) {
    TRY(check(*pair));
    if (is_table && !is_exact_) edges_.add(*pair, lines());
  } else if (const auto likely = doubts(/*is_likely=*/true); !likely.empty()) {
    return rift::fail(Code::invalid, likely.front());
  }
  return pair;
}

std::vector<std::string> PairFile::doubts(bool is_likely) const {
  std::vector<std::string> found;
  if (!is_likely && !redis_doubt_.empty()) found.push_back(redis_doubt_);
  // An export, which has a ttl column, may hold any keys.
  const bool may_refuse = !layout_.only_warns && !table_.has_ttl();
  const auto add = [&](const std::optional<TableEdges::Doubt>& doubt, const char* refusal, const char* warning) {
    if (doubt && (may_refuse && doubt->is_likely) == is_likely)
      found.push_back(
          fmt::format("{}:{}: the row {} {}", text_.name(), doubt->line, doubt->row, is_likely ? refusal : warning));
  };
  if (!table_.has_header() && !layout_.has_header) {
    add(edges_.header(),
        "looks like a header or a title. Use --header if it is a header (--key and --value choose the columns), delete "
        "it if it is a title, or use --no-header to store it",
        "is stored as data; --header would skip it, and --no-header turns off this warning");
  } else if (auto second = edges_.header(); layout_.has_header == true && second && second->is_likely) {
    second->is_likely = false;
    add(second, "", "is stored as data, but may be the real header; if the first row is a title, delete the title");
  }
  add(edges_.total(), "is the total of the other rows; delete it, or use --exact to store it",
      "may be a total, but is stored as data");
  return found;
}

Result<void> PairFile::rewind() {
  TRY(text_.rewind());
  std::string doubt = std::move(redis_doubt_);
  *this = PairFile(form_, is_exact_, layout_, std::move(text_));
  redis_doubt_ = std::move(doubt);
  return {};
}

Result<std::optional<Pair>> PairFile::next_line() {
  while (auto line = TRY(text_.next())) {
    std::string& text = line->text;
    if (text.find_first_not_of(" \t\r") == std::string::npos) continue;
    if (!is_exact_) TRY(refuse_cr(text_, text));
    const std::size_t equals = text.find('=');
    if (equals == std::string::npos)
      return text_.refuse(
          fmt::format("'{}' is not a KEY=VALUE pair; for other formats, use --format csv, tsv or jsonl{}",
                      text.substr(0, 64), redis_doubt_.empty() ? "" : ". " + redis_doubt_));
    return std::optional(Pair{.key = text.substr(0, equals), .value = text.substr(equals + 1), .ttl = {}});
  }
  return std::optional<Pair>();
}

Result<std::optional<Pair>> PairFile::next_object() {
  while (const auto line = TRY(text_.next())) {
    if (line->text.find_first_not_of(" \t\r") == std::string::npos) continue;
    auto pair = pair_of_json(line->text, ignored_fields_, layout_);
    if (!pair) return text_.refuse(pair.error().detail);
    return std::optional(std::move(*pair));
  }
  return std::optional<Pair>();
}

// JSON strings are quoted, so unusual characters in them are intended.
Result<void> PairFile::check(const Pair& pair) {
  if (pair.key.empty()) return text_.refuse("the key is empty");
  if (pair.key.size() + pair.value.size() > pair_bytes_max)
    return text_.refuse("the key and value are too long", Code::too_large);
  if (form_ == Form::jsonl || is_exact_) return {};
  if (pair.key.starts_with('#'))
    return text_.refuse(
        "the line begins with #, but comments are not supported; remove it, or use --exact if # is part of the key");
  if (has_blank_end(pair.key))
    return text_.refuse(
        fmt::format("the key '{}' begins or ends with whitespace; use --exact if that is intended", pair.key));
  if (has_blank_end(pair.value) && blank_values_++ == 0) first_blank_value_ = text_.lines();
  return {};
}

std::string PairFile::summary() const {
  const bool is_table = form_ == Form::csv || form_ == Form::tsv;
  return fmt::format("{} {} of {} read as {}{}", lines(), lines() == 1 ? "line" : "lines", text_.name(), name_of(form_),
                     !is_table             ? ""
                     : table_.has_header() ? " with a header"
                                           : " without a header");
}

std::vector<std::string> PairFile::remarks() const {
  std::vector<std::string> result = doubts(/*is_likely=*/false);
  if (blank_values_ > 0) {
    result.push_back(fmt::format(
        "{}:{}: a value begins or ends with whitespace and is stored unchanged (such values in this file: {})",
        text_.name(), first_blank_value_, blank_values_));
  }
  for (const auto* names : {&table_.ignored_columns(), &ignored_fields_}) {
    if (!names->empty())
      result.push_back(fmt::format("{}: ignored columns or fields: {}", text_.name(), fmt::join(*names, ", ")));
  }
  return result;
}

}  // namespace rift::pairs
