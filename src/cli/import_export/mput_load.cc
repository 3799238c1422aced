#include "cli/import_export/mput_load.h"

#include <algorithm>
#include <charconv>

#include <fmt/core.h>

#include "base/printable.h"
#include "base/text.h"
#include "cli/command/streams.h"

namespace rift::cli {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t batch_keys_max = 100'000;
constexpr std::size_t batch_bytes_max = 4 * Client::put_all_bytes_in_flight;

// Takes 12, +12, 12.0 and 12.00. Not 12.000, which is twelve thousand in many countries, nor
// 1.2E+07, which a spreadsheet has rounded.
std::optional<std::int64_t> increment_in(std::string_view text) {
  text = trimmed(text);
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  std::int64_t delta = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), delta);
  const std::string_view rest(end, text.end());
  return error == std::errc() && (rest.empty() || rest == ".0" || rest == ".00") ? std::optional(delta) : std::nullopt;
}

void convert_put(caller::Operation& put, topology::Merge merge) {
  if (merge == topology::Merge::set) {
    put.verb = Verb::add;
    put.operands.ensure().elements.push_back(std::exchange(put.value, {}));
  } else if (merge == topology::Merge::counter) {
    put.verb = Verb::increment;
    put.operands.ensure().delta = increment_in(std::exchange(put.value, {})).value_or(0);
  }
}

}  // namespace

Result<void> check_for_import(const pairs::Pair& pair, topology::Merge merge) {
  const bool merges = merge != topology::Merge::lww;
  const std::size_t value_max = merges ? limits::merged_bytes_max : limits::value_bytes_max;
  if (pair.key.size() > limits::key_bytes_max || pair.value.size() > value_max)
    return rift::fail(Code::too_large,
                      fmt::format("the row is too large: the limit is {} bytes for a key and {} for a value",
                                  limits::key_bytes_max, value_max));
  if (merges && pair.ttl)
    return rift::fail(Code::invalid,
                      "keyspaces of siblings, sets or counters do not support a TTL; remove the ttl from this row");
  if (merge != topology::Merge::counter || increment_in(pair.value)) return {};
  return rift::fail(Code::invalid, fmt::format("a counter needs an integer in plain digits, such as 1500, not '{}'",
                                               printable(pair.value, 64)));
}

MputLoad::MputLoad(Client& client, Options options, MputReport& report)
    : client_(client), options_(std::move(options)), report_(report), shown_at_(Clock::now()) {}

void MputLoad::add(pairs::Pair pair) {
  const std::size_t bytes = pair.key.size() + pair.value.size() + pair.rows.size();
  if (keys_.size() == batch_keys_max || bytes_ + bytes > batch_bytes_max || keys_.contains(pair.key)) put();
  keys_.insert(pair.key);
  bytes_ += bytes;
  ttls_.push_back(pair.ttl.value_or(options_.call.ttl));
  rows_.push_back(std::move(pair.rows));
  batch_.emplace_back(std::move(pair.key), std::move(pair.value));
}

void MputLoad::put() {
  CallOptions call = options_.call;
  // put_all() applies the deadline to each put from its start. So it allows for the bytes that are
  // in flight together, not for the whole batch.
  call.deadline = deadline_for(options_.target, std::min(bytes_, Client::put_all_bytes_in_flight));
  const auto ended = [this](std::size_t count) { show_progress_line(report_.keys() + count); };
  const auto adjust = [this](std::size_t index, caller::Operation& operation) {
    if (ttls_[index] != Duration::zero()) operation.operands.ensure().ttl = ttls_[index];
    if (!rows_[index].empty()) operation.operands.ensure().rows = rows_[index];
    convert_put(operation, options_.merge);
  };
  const auto answers = client_.put_all(options_.keyspace, batch_, call, ended, adjust);
  if (std::exchange(is_line_open_, false)) tell("\r\033[K");
  for (std::size_t i = 0; i < answers.size(); ++i) report_.add(batch_[i].first, answers[i]);
  ttls_.clear();
  rows_.clear();
  batch_.clear();
  keys_.clear();
  bytes_ = 0;
}

void MputLoad::show_progress_line(std::uint64_t ended) {
  if (!options_.is_watched || Clock::now() - shown_at_ < std::chrono::milliseconds(500)) return;
  shown_at_ = Clock::now();
  is_line_open_ = true;
  tell("\r{} of {} keys", ended, options_.keys);
}

}  // namespace rift::cli
