// `rift del`: deletes one key, or a range of keys.
#include <fmt/core.h>
#include <CLI/CLI.hpp>

#include "base/coding.h"
#include "cli/common/empty_word.h"
#include "cli/data/key_command.h"
#include "cli/data/paged_calls.h"

namespace rift::cli {
namespace {

struct DelOptions : KeyOptions {
  std::string range_end;
  bool is_prefix = false;
  bool is_all = false;
  CLI::Option* key_option = nullptr;
  CLI::Option* range_option = nullptr;
};

Result<void> check_extent(const DelOptions& options) {
  const bool is_range = options.is_prefix || options.range_option->count() > 0;
  if (options.key_option->count() > 0 && options.is_all && !is_range)
    return rift::fail(Code::invalid,
                      "--all with a key needs --prefix or --range; omit the key to delete every key. If an endpoint "
                      "was mistaken for the key, separate --endpoints with commas");
  // The key may have ended up in the list of --endpoints, which takes every word that follows.
  if (options.key_option->count() == 0 && options.is_all && is_range)
    return rift::fail(Code::invalid, "--prefix and --range need a key; use '' to start at the first key");
  return {};
}

// What `del` deletes: one key, or a range.
struct Extent {
  bool is_range = false;
  std::string end;       // of the range; empty: no upper bound
  std::string surprise;  // what an empty bound selects, in words; empty if --all confirms it
};

Extent extent_of(const DelOptions& options) {
  const bool has_end = options.range_option->count() > 0;
  const bool is_everything = options.is_all && options.key_option->count() == 0;
  Extent extent{.is_range = options.is_prefix || has_end || is_everything,
                .end = options.is_prefix ? end_of_prefix(options.key) : options.range_end,
                .surprise = {}};
  const bool is_open = options.key.empty() || (has_end && options.range_end.empty());
  if (!extent.is_range || options.is_all || !is_open) return extent;
  extent.surprise = "every key of " + shell_word(options.keyspace);
  if (!options.key.empty()) extent.surprise += " from " + shell_word(options.key) + " onward";
  if (!extent.end.empty()) extent.surprise += " before " + shell_word(extent.end);
  return extent;
}

// The command that lists what is left of a range whose delete may have ended half-way.
std::string scan_of_the_rest(const DelOptions& options) {
  std::string bounds;
  if (options.is_prefix && !options.key.empty()) bounds = " " + shell_word("--prefix=" + options.key);
  if (options.range_option->count() > 0) {
    const bool has_dash = options.key.starts_with('-') || options.range_end.starts_with('-');
    bounds = (has_dash ? " -- " : " ") + shell_word(options.key);
    if (!options.range_end.empty()) bounds += " " + shell_word(options.range_end);
  }
  return fmt::format("rift scan --ks {}{} --keys-only{}   (some keys may not have been deleted)",
                     shell_word(options.keyspace), options.target.flag(), bounds);
}

// For a script, which cannot be asked before: reports afterwards what an empty bound has deleted.
void tell_surprise(const Extent& extent, const Answer& reply) {
  if (extent.surprise.empty() || !reply.is_done() || !reply.results) return;
  tell(
      "an empty prefix or range bound selected {}: {} deleted; if this was intended, pass --all next time to turn off "
      "this warning\n",
      extent.surprise, reply.results->deleted);
}

Answer with_range_hints(Answer reply, const DelOptions& options) {
  // The bound of a range is no key, so reading it would prove nothing.
  if (reply.outcome == Outcome::unknown && reply.hint.empty()) reply.hint = scan_of_the_rest(options);
  if (reply.code == Code::timeout)
    reply.hint += (reply.hint.empty() ? "" : "   |   ") + std::string(step_deadline_hint);
  return reply;
}

Exit run_del(const Context& context, const DelOptions& options) {
  if (const auto checked = check_extent(options); !checked) return refuse_arguments(context, checked.error());
  const auto operation = key_operation(options, Verb::del);
  const Extent extent = extent_of(options);
  if (!operation || !extent.is_range) return run_key_call(context, options, {.operation = operation});
  if (!extent.surprise.empty() && can_ask(context.format) &&
      !is_confirmed("an empty prefix or range bound selects " + extent.surprise + ": delete them?")) {
    return show_error(context.format, {Code::invalid, "nothing was deleted: the deletion was not confirmed"},
                      "repeat the command with --all to delete " + extent.surprise + " without a prompt");
  }
  const auto send = [&](Client& client) {
    return with_range_hints(delete_in_steps(client, *operation, extent.end, context.format), options);
  };
  const auto show = [&](const Show& how, const Answer& reply) {
    if (!can_ask(context.format)) tell_surprise(extent, reply);
    return show_response(how, options.key, reply);
  };
  return run_key_call(context, options, {.operation = operation, .send = send, .show = show, .shows_progress = true});
}

void add_delete_options(CLI::App& command, DelOptions& options) {
  CLI::Option* prefix =
      command.add_flag("--prefix", options.is_prefix, "Delete all keys that have KEY as their prefix (cp keyspaces)");
  options.range_option = command
                             .add_option("--range", options.range_end,
                                         "Delete all keys from KEY up to, but not including, this key (cp keyspaces)")
                             ->excludes(prefix);
  // Only --all makes the key optional. Otherwise the list of --endpoints could take the key as
  // well.
  const auto take_all = [&options] {
    options.is_all = true;
    options.key_option->required(false);
  };
  CLI::Option* all = command
                         .add_flag_callback("--all", take_all,
                                            "Delete all keys (cp keyspaces). With --prefix or --range, it only skips "
                                            "the confirmation prompt for an empty prefix or range bound")
                         ->trigger_on_parse();
  for (CLI::Option* of_one_key :
       {add_seen_option(command, options), add_context_option(command, options, "all siblings")})
    of_one_key->excludes(prefix)->excludes(options.range_option)->excludes(all);
}

}  // namespace

void add_del(CLI::App& app, Context& context) {
  const auto options = std::make_shared<DelOptions>();
  const CommandHelp help{.name = "del",
                         .description = "Delete a key or a range of keys",
                         .example = "rift del --ks bank acct:1   |   rift del --ks bank acct: --prefix"};
  CLI::App& command = add_key_command(app, help, *options);
  options->key_option = command.get_option("key");
  add_delete_options(command, *options);
  add_target(command, options->target);
  add_format(command, context);
  command.callback([&context, options] { context.exit = run_del(context, *options); });
}

}  // namespace rift::cli
