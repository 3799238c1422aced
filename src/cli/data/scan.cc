// `rift scan`: lists the keys of a range, page by page.
#include <chrono>

#include <CLI/CLI.hpp>

#include "base/coding.h"
#include "base/limits.h"
#include "cli/data/data_command.h"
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

Show page_display(const Context& context, const ScanOptions& options, std::chrono::steady_clock::time_point start,
                  bool is_next) {
  return {.format = context.format,
          .verb = "scan",
          .took = std::chrono::steady_clock::now() - start,
          .keys_only = options.keys_only,
          .is_next_page = is_next};
}

// Where the range begins, whether it was given as a prefix or as bounds.
const std::string& first_of(const ScanOptions& options) {
  return options.prefix.empty() ? options.first : options.prefix;
}

// Shows the keys of an ap keyspace. They have no order, so a cursor says where to continue.
Exit show_by_hash(const Context& context, const ScanOptions& options, PageReader& reader, caller::Scan& scan) {
  std::uint64_t left = options.limit == 0 ? ~std::uint64_t{0} : options.limit;
  Exit exit = Exit::done;
  bool is_next = false;
  do {
    const auto start = std::chrono::steady_clock::now();
    scan.limit_page(static_cast<std::uint32_t>(std::min<std::uint64_t>(left, limits::scan_page_keys_max)));
    Answer page = reader.next_page(scan);
    if (page.is_done()) {
      left -= page.results->items.size();
      page.results->next_key = Bytes(scan.cursor());
    }
    exit = show_response(page_display(context, options, start, is_next), first_of(options), page);
    is_next = true;
  } while (exit == Exit::done && left > 0 && !scan.is_over());
  if (exit == Exit::done && !scan.is_over())
    tell("more keys follow: continue with --cursor {} or use --limit 0 to list all\n", scan.cursor());
  return exit;
}

// Shows the keys of a cp keyspace. The next key says where to continue.
Exit show_by_key(const Context& context, const ScanOptions& options, PageReader& reader, caller::Scan& scan) {
  std::uint64_t left = options.limit == 0 ? ~std::uint64_t{0} : options.limit;
  // Ask for one item more than is shown: its key is where the user can continue.
  scan.limit_page(static_cast<std::uint32_t>(std::min<std::uint64_t>(left, limits::scan_page_keys_max - 1) + 1));
  Exit exit = Exit::done;
  std::string next;
  bool is_next = false;
  do {
    const auto start = std::chrono::steady_clock::now();
    Answer page = reader.next_page(scan);
    if (page.is_done()) {
      next = cut_page(*page.results, left);
      left -= page.results->items.size();
      if (left == 0 && next.empty()) next = look_ahead(reader, scan);
      page.results->next_key = Bytes(next);
    }
    exit = show_response(page_display(context, options, start, is_next), first_of(options), page);
    is_next = true;
  } while (exit == Exit::done && left > 0 && !scan.is_over());
  if (exit == Exit::done && !next.empty())
    tell("more keys follow, starting at {}; use --limit 0 to list all\n", shell_word(next));
  return exit;
}

Exit scan(const Context& context, const ScanOptions& options) {
  return with_client(context, options, [&](Client& client, Level level) {
    auto scan = client.scan({.keyspace = options.keyspace,
                             .first = Bytes(first_of(options)),
                             .end = Bytes(options.prefix.empty() ? options.end : end_of_prefix(options.prefix)),
                             .keys_only = options.keys_only,
                             .level = level,
                             .cursor = options.cursor,
                             .max_staleness = options.max_staleness});
    if (!scan) return show_error(context.format, scan.error(), "rift keyspace ls" + options.target.flag());
    PageReader reader(client, context.format);
    // Ask the scan, not the client's map from before it: that may have lacked the keyspace.
    return scan->is_by_hash() ? show_by_hash(context, options, reader, *scan)
                              : show_by_key(context, options, reader, *scan);
  });
}

}  // namespace

void add_scan(CLI::App& app, Context& context) {
  const auto options = std::make_shared<ScanOptions>();
  const CommandHelp help{.name = "scan",
                         .description = "List keys and values (cp: in key order; ap: in hash order)",
                         .example = "rift scan --ks bank --prefix acct:   |   rift scan --ks bank acct:1 acct:5"};
  CLI::App& command = add_data_command(app, help, *options);
  CLI::Option* first = command.add_option("first", options->first, "First key of the range");
  CLI::Option* end = command.add_option("end", options->end, "End of the range (exclusive)");
  command.add_option("--prefix", options->prefix, "List only keys with this prefix")->excludes(first)->excludes(end);
  command.add_option("--cursor", options->cursor,
                     "Continue from the cursor that an earlier scan printed (ap keyspaces)");
  add_number(command, "--limit", options->limit, "Maximum number of keys; 0 means no limit");
  command.add_flag("--keys-only", options->keys_only, "Print keys without their values");
  add_level_option(command, options->level)
      ->description(
          "Consistency level: one, majority (or quorum) or all (default: the keyspace's). Scans of ap keyspaces "
          "support only level one");
  add_staleness_option(command, *options);
  add_target(command, options->target);
  add_format(command, context);
  command.callback([&context, options] { context.exit = scan(context, *options); });
}

}  // namespace rift::cli
