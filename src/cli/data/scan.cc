// `rift scan|mget|incr|compact`: many keys, counters and history (cp).
#include <chrono>

#include <fmt/core.h>
#include <CLI/CLI.hpp>

#include "base/coding.h"
#include "base/limits.h"
#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "cli/common/target.h"
#include "cli/common/wait_line.h"
#include "cli/data/data_hints.h"
#include "kv/token.h"

namespace rift::cli {
namespace {

struct KeysOptions {
  Target target;
  std::string keyspace;
  std::string level;
  std::vector<std::string> keys;
  std::string first;
  std::string end;
  std::string prefix;
  std::string cursor;
  std::uint64_t limit = limits::scan_page_keys_max;
  bool keys_only = false;
  std::int64_t delta = 1;
  std::string ttl;
  std::string request_id;
  std::string seen;
  std::uint64_t revision = 0;
  std::uint32_t partition = 0;  // 0: the only one
};

using Clock = std::chrono::steady_clock;

Exit with_client(const Context& context, const KeysOptions& options, const std::function<Exit(Client&, Level)>& verb) {
  const auto level = level_of(options.level);
  if (!level) {
    show_error(context.format, level.error());
    return Exit::usage;
  }
  const auto client = connect(options.target, context.format);
  if (!client) return show_connect_error(context, options.target, client.error());
  return verb(**client, *level);
}

template <class Ask>
Answer ask_keyspace(const Context& context, const KeysOptions& options, const Ask& ask) {
  return wait_for(context.format, options.keyspace, ask);
}

// Cuts the page to `items_max` items. Returns the key of the first item cut off; "" if none was.
std::string cut_page(Results& page, std::uint64_t items_max) {
  if (page.items.size() <= items_max) return {};
  std::string next = page.items[items_max].key.to_string();
  page.items.resize(items_max);
  return next;
}

// The first key of the next page; "" if there is none. If that page cannot be read now, returns the
// key from which to read it: "" would say that no keys follow.
std::string look_ahead(Client& client, caller::Scan& scan) {
  while (!scan.is_over()) {
    const Answer page = client.next_page(scan);
    if (!page.is_done()) break;
    if (!page.results->items.empty()) return page.results->items.front().key.to_string();
  }
  return scan.next_key().to_string();
}

Show page_display(const Context& context, const KeysOptions& options, Clock::time_point start, bool is_next) {
  return {.format = context.format,
          .verb = "scan",
          .took = Clock::now() - start,
          .keys_only = options.keys_only,
          .is_next_page = is_next};
}

// Where the range begins, whether it was given as a prefix or as bounds.
const std::string& first_of(const KeysOptions& options) {
  return options.prefix.empty() ? options.first : options.prefix;
}

// Shows the keys of an ap keyspace. They have no order, so a cursor says where to continue.
Exit show_by_hash(const Context& context, const KeysOptions& options, Client& client, caller::Scan& scan) {
  std::uint64_t left = options.limit == 0 ? ~std::uint64_t{0} : options.limit;
  Exit exit = Exit::done;
  bool is_next = false;
  do {
    const auto start = Clock::now();
    scan.limit_page(static_cast<std::uint32_t>(std::min<std::uint64_t>(left, limits::scan_page_keys_max)));
    Answer page = ask_keyspace(context, options, [&] { return client.next_page(scan); });
    if (page.is_done()) {
      left -= page.results->items.size();
      page.results->next_key = Bytes(scan.cursor());
    }
    exit = show_response(page_display(context, options, start, is_next), first_of(options), page);
    is_next = true;
  } while (exit == Exit::done && left > 0 && !scan.is_over());
  if (exit == Exit::done && !scan.is_over())
    tell("more keys follow: --cursor {}; --limit 0 gives all\n", scan.cursor());
  return exit;
}

// Shows the keys of a cp keyspace. The next key says where to continue.
Exit show_by_key(const Context& context, const KeysOptions& options, Client& client, caller::Scan& scan) {
  std::uint64_t left = options.limit == 0 ? ~std::uint64_t{0} : options.limit;
  // Ask for one item more than is shown: its key is where the user can continue.
  scan.limit_page(static_cast<std::uint32_t>(std::min<std::uint64_t>(left, limits::scan_page_keys_max - 1) + 1));
  Exit exit = Exit::done;
  std::string next;
  bool is_next = false;
  do {
    const auto start = Clock::now();
    Answer page = ask_keyspace(context, options, [&] { return client.next_page(scan); });
    if (page.is_done()) {
      next = cut_page(*page.results, left);
      left -= page.results->items.size();
      if (left == 0 && next.empty()) next = look_ahead(client, scan);
      page.results->next_key = Bytes(next);
    }
    exit = show_response(page_display(context, options, start, is_next), first_of(options), page);
    is_next = true;
  } while (exit == Exit::done && left > 0 && !scan.is_over());
  if (exit == Exit::done && !next.empty())
    tell("more keys follow, from {} on; --limit 0 gives all\n", shell_word(next));
  return exit;
}

Exit scan(const Context& context, const KeysOptions& options) {
  return with_client(context, options, [&](Client& client, Level level) {
    auto scan = client.scan({.keyspace = options.keyspace,
                             .first = Bytes(first_of(options)),
                             .end = Bytes(options.prefix.empty() ? options.end : end_of_prefix(options.prefix)),
                             .keys_only = options.keys_only,
                             .level = level,
                             .cursor = options.cursor});
    if (!scan) return show_error(context.format, scan.error(), "rift keyspace ls" + options.target.flag());
    // Ask the scan, not the client's map from before it: that may have lacked the keyspace.
    return scan->is_by_hash() ? show_by_hash(context, options, client, *scan)
                              : show_by_key(context, options, client, *scan);
  });
}

Exit mget(const Context& context, const KeysOptions& options) {
  return with_client(context, options, [&](Client& client, Level level) {
    const auto start = Clock::now();
    const Answer answer = ask_keyspace(context, options, [&] {
      // In an ap keyspace, the JSON answer has a token for each key.
      return client.multi_get(options.keyspace, options.keys, {.level = level, .mints_token = true});
    });
    return show_response({.format = context.format, .verb = "mget", .took = Clock::now() - start}, options.keys.front(),
                         answer);
  });
}

Result<caller::Operation> increment_of(const KeysOptions& options) {
  caller::Operation operation{.keyspace = options.keyspace,
                              .verb = Verb::increment,
                              .key = Bytes(options.keys.front()),
                              .operands = Operands{.delta = options.delta},
                              .request_id = options.request_id};
  if (!options.ttl.empty()) operation.operands->ttl = TRY(parse_lifetime(options.ttl));
  if (!options.seen.empty()) operation.seen = TRY(parse_token(options.seen));
  return operation;
}

void explain_request_id(Answer& answer) {
  if (answer.outcome == Outcome::unknown) answer.hint = "the same command again within two minutes: it counts once";
  // A cp keyspace repeats the first answer, whichever write had that id.
  if (answer.is_done() && answer.value.empty())
    static_cast<Response&>(answer) =
        refuse({}, Code::invalid, "this request id was used for another write", "a new id");
}

Exit incr(const Context& context, const KeysOptions& options) {
  auto operation = increment_of(options);
  if (!operation) {
    show_error(context.format, operation.error());
    return Exit::usage;
  }
  return with_client(context, options, [&](Client& client, Level level) {
    const auto start = Clock::now();
    operation->level = level;
    Answer answer = ask_keyspace(context, options, [&] { return client.execute(*operation); });
    if (!options.request_id.empty()) explain_request_id(answer);
    add_fitting_verb(options.target, client, *operation, answer);
    answer.hint = hint_for(options.target, {options.keyspace, options.keys.front()}, answer);
    return show_response(
        {.format = context.format, .verb = "incr", .took = Clock::now() - start, .with_token = !options.seen.empty()},
        options.keys.front(), answer);
  });
}

Exit compact(const Context& context, const KeysOptions& options) {
  return with_client(context, options, [&](Client& client, Level) {
    const auto start = Clock::now();
    const Answer answer = ask_keyspace(context, options, [&] {
      return client.compact(options.keyspace, PartitionId(options.partition), Revision(options.revision));
    });
    return show_response({.format = context.format, .verb = "compact", .took = Clock::now() - start}, "", answer);
  });
}

}  // namespace

void add_keys(CLI::App& app, Context& context) {
  const auto add = [&](const std::string& name, const char* help, const char* example,
                       Exit (*run)(const Context&, const KeysOptions&)) {
    auto options = std::make_shared<KeysOptions>();
    CLI::App* command = app.add_subcommand(name, help);
    command->footer(std::string("Example:  ") + example);
    command->add_option("--ks", options->keyspace, "Keyspace")->required();
    add_target(*command, options->target);
    add_format(*command, context);
    command->callback([&context, options, run] { context.exit = run(context, *options); });
    return std::pair(command, options);
  };
  {
    auto [command, options] = add("scan", "List keys: of a cp keyspace in their order, of an ap keyspace by hash",
                                  "rift scan --ks bank --prefix acct:   |   rift scan --ks bank acct:1 acct:5", scan);
    CLI::Option* first = command->add_option("first", options->first, "From this key on");
    CLI::Option* end = command->add_option("end", options->end, "Up to this key, exclusive");
    command->add_option("--prefix", options->prefix, "Keys that begin with this")->excludes(first)->excludes(end);
    command->add_option("--cursor", options->cursor, "ap: go on where an earlier scan has ended");
    add_number(*command, "--limit", options->limit, "At most so many keys; 0: all");
    command->add_flag("--keys-only", options->keys_only, "Without the values");
    command->add_option("-c,--level", options->level,
                        "one, majority or all (default: the keyspace's; ap: one, nothing else)");
  }
  {
    auto [command, options] = add("mget", "Read several keys at once", "rift mget --ks bank acct:1 acct:2", mget);
    command->add_option("keys", options->keys, "Keys")->required();
    command->add_option("-c,--level", options->level, "one, majority or all (default: the keyspace's)");
  }
  {
    auto [command, options] =
        add("incr", "Add to a number and print it (cp keyspaces, and ap with --merge counter)",
            "rift incr --ks bank stock --by=-3   |   rift incr --ks likes post:7 --request-id ann-7", incr);
    command->add_option("key", options->keys, "Key; an absent one counts as 0")->required()->expected(1);
    add_number(*command, "--by", options->delta, "How much");
    command->add_option("--ttl", options->ttl, "Delete it after so long: 10s, 5m (cp)");
    refuse_empty(command->add_option("--request-id", options->request_id,
                                     "Any name. With the same id and key it counts once, for two minutes at least"),
                 "that it counts each time");
    refuse_empty(command->add_option("--seen", options->seen, "The token of an earlier answer about the key (ap)"),
                 "no earlier answer");
    command->add_option("-c,--level", options->level, "one, majority or all (default: the keyspace's)");
  }
  {
    auto [command, options] = add("compact", "Forget the history up to a revision; values stay (cp keyspaces)",
                                  "rift compact --ks bank --revision 1000", compact);
    add_number(*command, "--revision", options->revision, "The last one to forget")->required();
    add_number(*command, "--partition", options->partition,
               "Its id, where the keyspace has several (rift keyspace ls -o json)");
  }
}

}  // namespace rift::cli
