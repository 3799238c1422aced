#include "redis/walks.h"

#include <algorithm>

#include <fmt/format.h>

#include "redis/ap_jobs.h"
#include "redis/limits.h"
#include "redis/value.h"
#include "redis/words.h"

namespace rift::redis {
namespace {

constexpr std::size_t page_keys_default = 100;
constexpr std::size_t listed_key_overhead_bytes = 96;  // in memory

Request page_request(const Walks::Order& order, std::size_t keys) {
  Request request;
  request.keyspace = order.keyspace.name;
  request.verb = Verb::scan;
  request.level = order.level;
  request.operands.emplace().keys_max = static_cast<std::uint32_t>(std::min(keys, limits::scan_page_keys_max));
  request.operands->keys_only = true;
  return request;
}

}  // namespace

struct Walks::Listing {
  Request request;
  std::optional<Bytes> pattern;  // absent: it only counts
  std::function<void(const Reply&)> done;
  std::vector<Bytes> found{};
  std::size_t keys = 0;
  std::size_t bytes = 0;
  AnswerReservation place{};  // of `found`
};

struct Walks::Flush {
  std::string keyspace;
  std::vector<topology::Partition> left;
  std::function<void(const Reply&)> done;
  bool has_deleted = false;
};

Result<void> Walks::scan(const Order& order) {
  const ScanOptions options = TRY(to_scan_options(std::span(order.words).subspan(1)));
  Request request = page_request(order, options.count != 0 ? options.count : page_keys_default);
  request.operands->keys_only = options.type.empty();
  request.operands->cursor = TRY(cursors_.position({order.keyspace.id}, options.cursor));
  const bool holds_sets = order.keyspace.merge == topology::Merge::set;
  store_.send(std::move(request), store_.now().steady + command_budget,
              [this, options, holds_sets, keyspace = order.keyspace.id, done = order.done](const Response& response) {
                if (response.outcome != Outcome::done) return done(error_of(response));
                std::vector<Bytes> keys;
                for (const Item& item : response.results->items) {
                  const bool has_type = options.type.empty() ||
                                        options.type == (holds_sets ? "set" : type_name(decode_value(item.value).type));
                  if (has_type && matches(options.pattern, item.key)) keys.push_back(item.key);
                }
                const std::uint64_t cursor = cursors_.remember({keyspace}, response.results->next_key);
                done(Reply::array({Reply::bulk(std::to_string(cursor)), Reply::bulks(keys)}));
              });
  return {};
}

Result<void> Walks::list(const Order& order) {
  const auto pattern = order.words.size() > 1 ? std::optional(order.words[1]) : std::nullopt;
  if (pattern) TRY(check_pattern(*pattern));
  list_page(std::make_shared<Listing>(
      Listing{.request = page_request(order, limits::scan_page_keys_max), .pattern = pattern, .done = order.done}));
  return {};
}

void Walks::list_page(const std::shared_ptr<Listing>& listing) {
  store_.send(listing->request, store_.now().steady + command_budget, [this, listing](const Response& response) {
    if (response.outcome != Outcome::done) return listing->done(error_of(response));
    for (const Item& item : response.results->items) {
      ++listing->keys;
      if (!listing->pattern || !matches(*listing->pattern, item.key)) continue;
      listing->found.emplace_back(item.key.view());
      listing->bytes += item.key.size() + element_overhead_bytes;
    }
    if (listing->keys > counted_keys_max || listing->bytes > reply_bytes_max) {
      return listing->done(
          Reply::error(fmt::format("ERR the keyspace has more than {} keys, or the reply exceeds {} bytes; use SCAN",
                                   counted_keys_max, reply_bytes_max)));
    }
    listing->place.reset();
    const std::size_t memory = listing->bytes + listing->found.size() * listed_key_overhead_bytes;
    if (memory > budget_.room()) {
      budget_.count_refusal();
      return listing->done(Reply::error(no_room_error()));
    }
    if (!response.results->next_key.empty()) listing->place = budget_.hold(memory);
    listing->request.operands->cursor = response.results->next_key;
    if (!response.results->next_key.empty()) return list_page(listing);
    listing->done(listing->pattern ? Reply::bulks(listing->found) : Reply::integer(listing->keys));
  });
}

Result<void> Walks::flush(const Order& order) {
  const bool has_mode =
      order.words.size() == 2 && (is_word(order.words[1], "sync") || is_word(order.words[1], "async"));
  if (order.words.size() > 1 && !has_mode) return syntax_error();
  if (order.keyspace.mode == Mode::ap) return Failed(needs_agreement("flushdb", order.keyspace));
  flush_page(std::make_shared<Flush>(
                 Flush{.keyspace = order.keyspace.name, .left = order.keyspace.partitions, .done = order.done}),
             {});
  return {};
}

void Walks::flush_page(const std::shared_ptr<Flush>& flush, const Bytes& from) {
  Request request;
  request.keyspace = flush->keyspace;
  request.partition = flush->left.back().id;
  request.verb = Verb::del_range;
  request.key = from;
  store_.send(std::move(request), store_.now().steady + command_budget, [this, flush](Response response) {
    if (response.outcome != Outcome::done) {
      if (flush->has_deleted) response.outcome = Outcome::unknown;
      return flush->done(error_of(response));
    }
    flush->has_deleted = flush->has_deleted || response.results->deleted > 0;
    if (response.results->next_key.empty()) flush->left.pop_back();
    flush->left.empty() ? flush->done(Reply::ok()) : flush_page(flush, response.results->next_key);
  });
}

}  // namespace rift::redis
