// The calls that may take many steps, each with its own deadline. They show their progress on a
// terminal, and report it after a timeout. Main thread only.
#pragma once

#include <atomic>

#include "cli/command/console.h"
#include "client/client.h"

namespace rift::cli {

inline constexpr const char* step_deadline_hint = "--deadline 60s   (it applies to each step)";

// Deletes from the key of `start` to before `end`.
Answer delete_in_steps(Client& client, const caller::Operation& start, ByteView end, Console console);

class PageReader {
 public:
  PageReader(Client& client, Console console) : client_(client), console_(console) {}
  // As Client::next_page().
  Answer next_page(caller::Scan& scan);

 private:
  std::string progress() const;

  Client& client_;
  Console console_;
  std::atomic<std::uint64_t> steps_ = 0;
  std::atomic<std::uint64_t> keys_ = 0;
};

}  // namespace rift::cli
