// The calls that combine several operations into one answer, as Client describes them. None of
// them blocks: `done` is called once, on the polling thread. Any thread may call them.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/runner.h"

namespace rift::client {

// What the operations of one call have in common.
struct Batch {
  Runner& runner;
  caller::Operation pattern;  // keyspace and options
  Time until;                 // each operation gets the time that is left until then
  // next_page() and del_range() call it on the polling thread after each step that was done, with
  // the number of keys deleted so far.
  std::function<void(std::uint64_t)> on_step;

  // `pattern.deadline` counts from now.
  Batch(Runner& owner, caller::Operation common);
  caller::Operation next(Verb verb, Bytes key) const;
  // For the next step of a paged call, which gets the whole deadline again.
  Batch renewed() const;
};

// Calls `then` with the keyspace, or `refused` without one. Fetches a fresh map if the known one
// lacks it: another client may have created it. `then` may run at once, on the calling thread.
void with_keyspace(const Batch& batch, std::function<void(const topology::Keyspace&)> then, Client::Callback refused);

void execute_all(Runner& runner, std::vector<caller::Operation> operations,
                 std::function<void(std::vector<Answer>)> done);
void multi_get(const Batch& batch, std::vector<std::string> keys, Client::Callback done);
// `scan` must live until `done` is called.
void next_page(const Batch& batch, caller::Scan& scan, Client::Callback done);
void del_range(const Batch& batch, Bytes first, Bytes end, Client::Callback done);

using Pairs = std::vector<std::pair<std::string, std::string>>;
// Calls `each` with the answer of every pair and its index, then `done`. `pairs` must live until
// then. Every put has the deadline of `pattern` for itself.
void put_all(Runner& runner, caller::Operation pattern, const Pairs& pairs,
             std::function<void(std::size_t, Answer)> each, Client::Callback done, Client::Adjust adjust = {});

}  // namespace rift::client
