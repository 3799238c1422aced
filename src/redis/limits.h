// The limits of the Redis port. Those of the store (base/limits.h) hold as well.
#pragma once

#include "base/limits.h"

namespace rift::redis {

constexpr std::size_t command_bytes_max = 2 * limits::mebi;  // also of all commands of a MULTI
constexpr std::size_t arguments_max = 64 * limits::kibi;
constexpr std::size_t inline_bytes_max = 64 * limits::kibi;
constexpr std::size_t reply_bytes_max = 4 * limits::mebi;
constexpr std::size_t queued_commands_max = 32 * limits::kibi;  // of a MULTI
constexpr std::size_t pattern_bytes_max = 256;
constexpr std::size_t name_bytes_max = 256;  // of a client

constexpr std::size_t element_overhead_bytes = 12;  // what each word of a command counts more

// A larger collection moves from the key's value into its rows.
constexpr std::size_t packed_bytes_soft = 4 * limits::kibi;
constexpr std::size_t packed_bytes_max = 512 * limits::kibi;      // while it cannot move
constexpr std::size_t cached_page_bytes_max = 64 * limits::mebi;  // per node

// Of one job. A row counts once, and again for each bytes_per_visit that it holds.
constexpr std::size_t visited_rows_max = 2 * limits::mebi;
constexpr std::size_t bytes_per_visit = 64;
constexpr std::size_t read_bytes_max = 64 * limits::mebi;

// A connection begins no further command while this much waits for its client.
constexpr std::size_t unsent_bytes_soft = limits::mebi;
// A subscriber cannot be slowed down, so it is disconnected.
constexpr std::size_t subscriber_unsent_bytes_max = 8 * limits::mebi;
constexpr std::size_t subscriptions_max = 1024;  // per connection

// Longer than an election, so that clients do not notice the death of a leader.
constexpr Duration command_budget = std::chrono::seconds(3);

// One thread serves all clients. A MULTI of more commands than this is stopped at the time limit.
constexpr std::size_t untimed_commands_max = 16;
constexpr Duration multi_time_max = std::chrono::seconds(1);

constexpr std::size_t script_memory_bytes_max = 16 * limits::mebi;
constexpr Duration script_time_max = std::chrono::milliseconds(250);
constexpr std::size_t cached_script_bytes_max = 16 * limits::mebi;    // per node
constexpr std::size_t idle_interpreter_bytes_max = 4 * limits::mebi;  // compiled code and garbage
constexpr std::size_t prefetchers_max = 16;                           // per node

constexpr std::size_t cursors_max = 4096;           // unfinished SCANs per node
constexpr std::size_t counted_keys_max = 1000'000;  // by KEYS and DBSIZE

}  // namespace rift::redis
