#include "cli/data/txn_text.h"

#include <charconv>

#include <fmt/core.h>

#include "base/units.h"

namespace rift::cli {
namespace {

using Words = std::vector<std::string>;

Failed unclear(const Statement& statement, const std::string& why) {
  const std::string origin = statement.origin.empty() ? "" : statement.origin + ": ";
  return rift::fail(Code::invalid, fmt::format("{}'{}': {}; see rift txn --help", origin, statement.text, why));
}

// Reads a quoted word. `at` moves from after the opening quote to after the closing one.
Result<std::string> quoted(const Statement& statement, std::size_t& at) {
  const std::string& line = statement.text;
  std::string word;
  for (; at < line.size(); ++at) {
    if (line[at] == '"') {
      ++at;
      return word;
    }
    const bool is_escape = line[at] == '\\' && at + 1 < line.size() && (line[at + 1] == '"' || line[at + 1] == '\\');
    if (is_escape) ++at;
    word += line[at];
  }
  return unclear(statement, "a quote is not closed");
}

Result<Words> words_of(const Statement& statement) {
  const std::string& line = statement.text;
  Words words;
  for (std::size_t at = 0; at < line.size();) {
    if (line[at] == ' ' || line[at] == '\t' || line[at] == '\r') {
      ++at;
    } else if (line[at] == '"') {
      ++at;
      words.push_back(TRY(quoted(statement, at)));
    } else {
      const std::size_t end = std::min(line.find_first_of(" \t\r", at), line.size());
      words.push_back(line.substr(at, end - at));
      at = end;
    }
  }
  return words;
}

template <class Integer>
Result<Integer> number_of(const Statement& statement, const std::string& word) {
  Integer number = 0;
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), number);
  if (error == std::errc() && end == word.data() + word.size()) return number;
  return unclear(statement, "'" + word + "' is not a valid integer of 64 bits");
}

std::optional<Condition::Kind> order_named(std::string_view sign) {
  if (sign == "<") return Condition::Kind::less_than;
  if (sign == "<=") return Condition::Kind::at_most;
  if (sign == ">") return Condition::Kind::greater_than;
  if (sign == ">=") return Condition::Kind::at_least;
  return std::nullopt;
}

Result<Compare> compare_of(const Statement& statement, const Words& words) {
  Compare compare;
  if (words.size() < 3) return unclear(statement, "expected a key and a condition, with spaces between the words");
  compare.key = Bytes(words[1]);
  Condition& condition = compare.condition;
  const std::string& kind = words[2];
  if (words.size() == 3 && kind == "exists") {
    condition.kind = Condition::Kind::exists;
  } else if (words.size() == 3 && kind == "absent") {
    condition.kind = Condition::Kind::absent;
  } else if (words.size() == 4 && kind == "=") {
    condition.kind = Condition::Kind::value;
    condition.value = Bytes(words[3]);
  } else if (words.size() == 4 && (kind == "version" || kind == "created")) {
    condition.kind = kind == "version" ? Condition::Kind::version : Condition::Kind::created;
    condition.version = TRY(number_of<std::uint64_t>(statement, words[3]));
  } else if (const auto order = order_named(kind); words.size() == 4 && order) {
    condition = number_condition(*order, TRY(number_of<std::int64_t>(statement, words[3])));
  } else {
    return unclear(statement,
                   "the condition must be = VALUE, < N, <= N, > N, >= N, exists, absent, version N or created N");
  }
  return compare;
}

Result<Step> step_of(const Statement& statement, const Words& words) {
  Step step;
  if (words.size() < 3) return unclear(statement, "expected an operation and a key");
  const std::string& verb = words[1];
  step.key = Bytes(words[2]);
  std::size_t used = 3;
  if (verb == "get") {
    step.verb = Verb::get;
  } else if (verb == "del") {
    step.verb = Verb::del;
  } else if (verb == "put" && words.size() > 3) {
    step.verb = Verb::put;
    step.value = Bytes(words[used++]);
  } else if (verb == "incr" && words.size() > 3) {
    step.verb = Verb::increment;
    step.delta = TRY(number_of<std::int64_t>(statement, words[used++]));
  } else {
    return unclear(statement, "the operation must be put KEY VALUE, del KEY, get KEY or incr KEY DELTA");
  }
  const bool may_expire = step.verb == Verb::put || step.verb == Verb::increment;
  if (may_expire && words.size() == used + 2 && words[used] == "ttl") {
    const auto ttl = parse_lifetime(words[used + 1]);
    if (!ttl) return unclear(statement, ttl.error().detail);
    step.ttl = *ttl;
    used += 2;
  }
  if (used != words.size()) return unclear(statement, "'" + words[used] + "' is an unexpected argument");
  return step;
}

}  // namespace

Result<TxnRequest> parse_txn(const std::vector<Statement>& statements) {
  TxnRequest request;
  bool is_empty = true;
  for (const Statement& statement : statements) {
    const Words words = TRY(words_of(statement));
    if (words.empty() || words.front().starts_with('#')) continue;
    is_empty = false;
    if (words.front() == "if") {
      request.compares.push_back(TRY(compare_of(statement, words)));
    } else if (words.front() == "then") {
      request.then_steps.push_back(TRY(step_of(statement, words)));
    } else if (words.front() == "else") {
      request.else_steps.push_back(TRY(step_of(statement, words)));
    } else {
      return unclear(statement, "a statement must begin with if, then or else");
    }
  }
  if (is_empty) return rift::fail(Code::invalid, "the transaction has no statements; see rift txn --help");
  return request;
}

}  // namespace rift::cli
