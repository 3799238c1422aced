// `rift del`: deletes one key, or a range of keys.
#include <algorithm>

#include <fmt/core.h>

#include "base/coding.h"
#include "cli/data/key_command.h"
#include "cli/data/paged_calls.h"

namespace rift::cli {
namespace {

struct DelOptions : KeyOptions {
  bool has_key = false;
  std::optional<std::string> range_end;
  bool is_prefix = false;
  bool is_all = false;
};

Result<void> check_extent(const DelOptions& options) {
  const bool is_range = options.is_prefix || options.range_end;
  // The word --all was only the value of a flag.
  if (!options.has_key && !options.is_all) return rift::fail(Code::invalid, "key is required");
  if (options.has_key && options.is_all && !is_range)
    return rift::fail(Code::invalid,
                      "--all with a key needs --prefix or --range; omit the key to delete every key. If an endpoint "
                      "was mistaken for the key, separate --endpoints with commas");
  // The key may have ended up in the list of --endpoints, which takes every word that follows.
  if (!options.has_key && options.is_all && is_range)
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
  const bool has_end = options.range_end.has_value();
  const bool is_everything = options.is_all && !options.has_key;
  Extent extent{.is_range = options.is_prefix || has_end || is_everything,
                .end = options.is_prefix ? end_of_prefix(options.key) : options.range_end.value_or(""),
                .surprise = {}};
  const bool is_open = options.key.empty() || (has_end && options.range_end->empty());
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
  if (options.range_end) {
    const bool has_dash = options.key.starts_with('-') || options.range_end->starts_with('-');
    bounds = (has_dash ? " -- " : " ") + shell_word(options.key);
    if (!options.range_end->empty()) bounds += " " + shell_word(*options.range_end);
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

Output delete_range(const DelOptions& options, const Console& console, const Extent& extent, KeyCall call) {
  if (!extent.surprise.empty() && console.can_ask() &&
      !console.is_confirmed("an empty prefix or range bound selects " + extent.surprise + ": delete them?")) {
    return refusal({Code::invalid, "nothing was deleted: the deletion was not confirmed"},
                   "repeat the command with --all to delete " + extent.surprise + " without a prompt");
  }
  call.send = [&](Client& client) {
    Answer reply = with_range_hints(delete_in_steps(client, *call.operation, extent.end, console), options);
    if (!console.can_ask()) tell_surprise(extent, reply);
    return reply;
  };
  return run_key_call(options, console, call);
}

Output run_del(const DelOptions& options, const Console& console) {
  if (const auto checked = check_extent(options); !checked) return usage_error(checked.error());
  const auto finish = [&](Show show, const Answer& reply) {
    if (reply.results) show.summary = fmt::format("{} deleted", reply.results->deleted);
    return reply_output(console, show, reply);
  };
  const KeyCall call{.operation = key_operation(options, Verb::del),
                     .show = {.name = "del", .value = ValueShown::never},
                     .finish = finish};
  const Extent extent = extent_of(options);
  if (call.operation && extent.is_range) return delete_range(options, console, extent, call);
  return run_key_call(options, console, call);
}

// Only --all makes the key optional. Otherwise the list of --endpoints could take the key as well.
// With --all, that list takes one word, so that it cannot swallow a stray key.
void allow_delete_all(Command& command, const Words& words) {
  const auto has = [&](std::string_view flag) {
    return std::ranges::any_of(words, [&](const std::string& word) { return word.starts_with(flag); });
  };
  if (!has("--all")) return;
  command.flag("key").is_required = false;
  const bool is_range = has("--prefix") || has("--range");
  if (!is_range || std::ranges::count(words, "") > 0) command.flag("--endpoints").one_word();
}

}  // namespace

Command del_command() {
  Command command({.name = "del",
                   .group = HelpGroup::use_the_store,
                   .position = 40,
                   .summary = "Delete a key or a range of keys",
                   .example = "rift del --ks bank acct:1   |   rift del --ks bank acct: --prefix"});
  auto& options = command.runs(run_del);
  add_key(command, options);
  command.flag("key").sets_if_given(options.has_key);
  command.add("--prefix", options.is_prefix, "Delete all keys that have KEY as their prefix (cp keyspaces)");
  command
      .add("--range", options.range_end, "Delete all keys from KEY up to, but not including, this key (cp keyspaces)")
      .excludes("--prefix");
  command.add("--all", options.is_all,
              "Delete all keys (cp keyspaces). With --prefix or --range, it only skips the confirmation prompt for an "
              "empty prefix or range bound");
  for (Flag* of_one_key : {&add_seen(command, options), &add_context(command, options, "all siblings")})
    of_one_key->excludes("--prefix").excludes("--range").excludes("--all");
  command.before_parsing = allow_delete_all;
  add_target_and_format(command, options);
  return command;
}

}  // namespace rift::cli
