// The answer to a request on keys, as the output of a command. Main thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cli/command/console.h"
#include "kv/request.h"

namespace rift::cli {

// When the value of a response belongs to the output.
enum class ValueShown : std::uint8_t { if_found, never, always };

// How a command shows a response.
struct Show {
  std::string_view name;  // of the JSON schema: "get" gives rift.get/1
  std::string key{};
  Duration took{};
  ValueShown value = ValueShown::if_found;
  // Set this only after waiting until the versions are on disk. A power loss could take any other,
  // and then no read would ever meet its token.
  bool with_item_tokens = false;

  // The rest applies to text.
  bool is_read = false;              // print the value, not DONE and the receipt
  std::string summary{};             // of a response with results: what follows DONE
  bool with_token = false;           // of a read: print its token on stderr
  bool with_hlc = false;             // of a write: print its timestamp
  bool keys_only = false;            // of a scan: print no values
  bool is_next_page = false;         // of a scan: do not repeat the note on staleness
  std::string_view value_file = {};  // of a read: the file that has the value
  bool advises_level = true;         // of a read that may be stale: say which level is not
};

// Builds only the format that the console prints, because a page of a scan is large.
Output reply_output(const Console& console, const Show& show, const Response& response);

Exit exit_of(const Response& response);

// Nodes name levels as the protocol does (MAJORITY). A user of `rift` needs the flag instead.
std::string with_level_flags(std::string_view hint);

}  // namespace rift::cli
