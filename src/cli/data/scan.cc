// `rift scan`: lists the keys of a range, page by page.

#include "base/coding.h"
#include "base/limits.h"
#include "cli/data/data_command.h"
#include "cli/data/data_hints.h"
#include "cli/data/paged_calls.h"

namespace rift::cli {
namespace {

struct ScanOptions : DataOptions {
  std::string first;
  std::string end;
  std::string prefix;
  std::string cursor;
  std::uint64_t limit = limits::scan_page_keys_max;
  bool keys_only = false;
};

// Cuts the page to `items_max` items. Returns the key of the first item cut off; "" if none was.
std::string cut_page(Results& page, std::uint64_t items_max) {
  if (page.items.size() <= items_max) return {};
  std::string next = page.items[items_max].key.to_string();
  page.items.resize(items_max);
  return next;
}

// The first key of the next page; "" if there is none. If that page cannot be read now, returns the
// key from which to read it: "" would say that no keys follow.
std::string look_ahead(PageReader& reader, caller::Scan& scan) {
  while (!scan.is_over()) {
    const Answer page = reader.next_page(scan);
    if (!page.is_done()) break;
    if (!page.results->items.empty()) return page.results->items.front().key.to_string();
  }
  return scan.next_key().to_string();
}

// Where the range begins, whether it was given as a prefix or as bounds.
const std::string& first_of(const ScanOptions& options) {
  return options.prefix.empty() ? options.first : options.prefix;
}

// Prints each page as it arrives.
class PagePrinter {
 public:
  // Scans of ap keyspaces have no level above ONE, so there is none to advise.
  PagePrinter(const ScanOptions& options, Console console)
      : console_(console),
        show_{.name = "scan", .key = first_of(options), .keys_only = options.keys_only, .advises_level = false} {}

  Exit print(const Answer& page) {
    show_.took = stopwatch_.elapsed();
    const Exit exit = console_.print(reply_output(console_, show_, page));
    show_.is_next_page = true;
    stopwatch_ = {};
    return exit;
  }

 private:
  Console console_;
  Show show_;
  Stopwatch stopwatch_;
};

// Lists the keys of an ap keyspace. They have no order, so a cursor says where to continue.
Output list_by_hash(std::uint64_t left, caller::Scan& scan, PageReader& reader, PagePrinter& printer) {
  Output output;
  do {
    scan.limit_page(static_cast<std::uint32_t>(std::min<std::uint64_t>(left, limits::scan_page_keys_max)));
    Answer page = reader.next_page(scan);
    if (page.is_done()) {
      left -= page.results->items.size();
      page.results->next_key = Bytes(scan.cursor());
    }
    output.exit = printer.print(page);
  } while (output.exit == Exit::done && left > 0 && !scan.is_over());
  if (output.exit == Exit::done && !scan.is_over())
    output.warn("more keys follow: continue with --cursor {} or use --limit 0 to list all", scan.cursor());
  return output;
}

// Lists the keys of a cp keyspace. The next key says where to continue.
Output list_by_key(std::uint64_t left, caller::Scan& scan, PageReader& reader, PagePrinter& printer) {
  // Ask for one item more than is shown: its key is where the user can continue.
  scan.limit_page(static_cast<std::uint32_t>(std::min<std::uint64_t>(left, limits::scan_page_keys_max - 1) + 1));
  Output output;
  std::string next;
  do {
    Answer page = reader.next_page(scan);
    if (page.is_done()) {
      next = cut_page(*page.results, left);
      left -= page.results->items.size();
      if (left == 0 && next.empty()) next = look_ahead(reader, scan);
      page.results->next_key = Bytes(next);
    }
    output.exit = printer.print(page);
  } while (output.exit == Exit::done && left > 0 && !scan.is_over());
  if (output.exit == Exit::done && !next.empty())
    output.warn("more keys follow, starting at {}; use --limit 0 to list all", shell_word(next));
  return output;
}

Output run_scan(const ScanOptions& options, const Console& console) {
  return with_client(options, console, [&](Client& client, Level level) {
    auto scan = client.scan({.keyspace = options.keyspace,
                             .first = Bytes(first_of(options)),
                             .end = Bytes(options.prefix.empty() ? options.end : end_of_prefix(options.prefix)),
                             .keys_only = options.keys_only,
                             .level = level,
                             .cursor = options.cursor,
                             .max_staleness = options.max_staleness});
    if (!scan) {
      Error error = scan.error();
      error.detail += keyspace_suggestion(client, options.keyspace, error.code);
      return refusal(error, "rift keyspace ls" + options.target.flag());
    }
    PageReader reader(client, console);
    PagePrinter printer(options, console);
    // Ask the scan, not the client's map from before it: that may have lacked the keyspace.
    const auto list = scan->is_by_hash() ? list_by_hash : list_by_key;
    return list(options.limit == 0 ? ~std::uint64_t{0} : options.limit, *scan, reader, printer);
  });
}

}  // namespace

Command scan_command() {
  Command command({.name = "scan",
                   .group = HelpGroup::use_the_store,
                   .position = 50,
                   .summary = "List keys and values (cp: in key order; ap: in hash order)",
                   .example = "rift scan --ks bank --prefix acct:   |   rift scan --ks bank acct:1 acct:5"});
  auto& options = command.runs(run_scan);
  add_keyspace(command, options.keyspace);
  command.add("first", options.first, "First key of the range");
  command.add("end", options.end, "End of the range (exclusive)");
  command.add("--prefix", options.prefix, "List only keys with this prefix").excludes("first").excludes("end");
  command.add("--cursor", options.cursor, "Continue from the cursor that an earlier scan printed (ap keyspaces)");
  command.add_exact("--limit", options.limit, "Maximum number of keys; 0 means no limit");
  command.add("--keys-only", options.keys_only, "Print keys without their values");
  add_level(command, options.level,
            "Consistency level: one, majority (or quorum) or all (default: the keyspace's). Scans of ap keyspaces "
            "support only level one");
  add_staleness(command, options);
  add_target_and_format(command, options);
  return command;
}

}  // namespace rift::cli
