#include "cli/mput_load.h"

#include <algorithm>
#include <charconv>

#include <fmt/core.h>

namespace rift::cli {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t batch_keys_max = 100'000;
constexpr std::size_t batch_bytes_max = 4 * Client::put_all_bytes_in_flight;

Result<caller::Operation> update_of(const std::pair<std::string, std::string>& pair, topology::Merge merge) {
  const std::string& value = pair.second;
  caller::Operation update{.verb = merge == topology::Merge::set ? Verb::add : Verb::increment,
                           .key = Bytes(pair.first),
                           .operands = Operands()};
  if (update.verb == Verb::add) {
    update.operands->elements.emplace_back(value);
    return update;
  }
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), update.operands->delta);
  if (error != std::errc() || end != value.data() + value.size())
    return rift::fail(Code::invalid, "the value of a counter is a whole number");
  return update;
}

}  // namespace

MputLoad::MputLoad(Client& client, Options options, MputReport& report)
    : client_(client), options_(std::move(options)), report_(report), shown_at_(Clock::now()) {}

void MputLoad::add(Pair pair) {
  const std::size_t bytes = pair.key.size() + pair.value.size();
  if (keys_.size() == batch_keys_max || bytes_ + bytes > batch_bytes_max || keys_.contains(pair.key)) put();
  keys_.insert(pair.key);
  bytes_ += bytes;
  batch_[pair.ttl.value_or(options_.call.ttl)].emplace_back(std::move(pair.key), std::move(pair.value));
}

void MputLoad::put() {
  CallOptions call = options_.call;
  // put_all() applies the deadline to each put from its start. So it allows for the bytes that are
  // in flight together, not for the whole batch.
  call.deadline = deadline_for(options_.target, std::min(bytes_, Client::put_all_bytes_in_flight));
  for (const auto& [ttl, pairs] : batch_) {
    call.ttl = ttl;
    const std::uint64_t before = report_.keys();
    const auto catalog = client_.catalog();
    const topology::Keyspace* keyspace = options_.converts ? catalog->find(options_.keyspace) : nullptr;
    const bool takes_no_put =
        keyspace != nullptr && (keyspace->merge == topology::Merge::set || keyspace->merge == topology::Merge::counter);
    const auto answers = takes_no_put ? update_all(pairs, call, keyspace->merge)
                                      : client_.put_all(options_.keyspace, pairs, call,
                                                        [&](std::size_t ended) { show_progress_line(before + ended); });
    if (std::exchange(is_line_open_, false)) tell("\r\033[K");
    for (std::size_t i = 0; i < answers.size(); ++i) report_.add(pairs[i].first, answers[i]);
  }
  batch_.clear();
  keys_.clear();
  bytes_ = 0;
}

std::vector<Answer> MputLoad::update_all(const std::vector<std::pair<std::string, std::string>>& pairs,
                                         const CallOptions& call, topology::Merge merge) {
  std::vector<Answer> answers(pairs.size());
  for (std::size_t next = 0; next < pairs.size(); show_progress_line(report_.keys() + next)) {
    std::vector<caller::Operation> updates;
    std::vector<std::size_t> positions;
    for (; next < pairs.size() && updates.size() < Client::put_all_in_flight; ++next) {
      auto update = update_of(pairs[next], merge);
      if (!update) {
        static_cast<Response&>(answers[next]) = rift::refuse({}, update.error().code, update.error().detail);
        continue;
      }
      update->keyspace = options_.keyspace;
      update->level = call.level;
      update->deadline = call.deadline;
      update->operands->ttl = call.ttl;
      updates.push_back(std::move(*update));
      positions.push_back(next);
    }
    std::vector<Answer> answered = client_.execute_all(std::move(updates));
    for (std::size_t i = 0; i < positions.size(); ++i) answers[positions[i]] = std::move(answered[i]);
  }
  return answers;
}

void MputLoad::show_progress_line(std::uint64_t ended) {
  if (!options_.is_watched || Clock::now() - shown_at_ < std::chrono::milliseconds(500)) return;
  shown_at_ = Clock::now();
  is_line_open_ = true;
  tell("\r{} of {} keys", ended, options_.keys);
}

}  // namespace rift::cli
