// `rift get|put|del|cas|add|remove`: one operation on one key. `del` also takes a range.
#include <chrono>

#include <fmt/core.h>
#include <CLI/CLI.hpp>

#include "base/coding.h"
#include "base/limits.h"
#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "cli/common/target.h"
#include "cli/common/wait_line.h"
#include "cli/data/context_text.h"
#include "cli/data/data_hints.h"
#include "cli/data/value_file.h"
#include "client/collection.h"
#include "client/diary.h"
#include "kv/token.h"

namespace rift::cli {
namespace {

// The flags of all these verbs. The pointers are null for the options that a verb does not have.
struct DataOptions {
  std::string verb_name;
  Target target;
  std::string keyspace;
  std::string key;
  std::string value;
  std::string value_file;
  std::string level;
  std::string expected;
  std::string ttl;
  std::string seen;
  std::string context;
  std::vector<std::string> elements;
  std::string range_end;
  bool is_prefix = false;
  bool is_all = false;
  CLI::Option* key_option = nullptr;
  CLI::Option* range_option = nullptr;
  std::uint64_t if_version = 0;
  bool absent = false;
  CLI::Option* value_option = nullptr;
  CLI::Option* value_file_option = nullptr;
  CLI::Option* expect_option = nullptr;
  CLI::Option* version_option = nullptr;
};

Result<Condition> condition_of(const DataOptions& options) {
  const bool by_value = options.expect_option->count() > 0;
  const bool by_version = options.version_option->count() > 0;
  if (static_cast<int>(by_value) + static_cast<int>(by_version) + static_cast<int>(options.absent) != 1) {
    return rift::fail(Code::invalid, "cas needs exactly one of --expect V, --if-version N, --absent");
  }
  Condition condition{.kind = Condition::Kind::absent, .version = options.if_version, .value = Bytes(options.expected)};
  if (by_value) condition.kind = Condition::Kind::value;
  if (by_version) condition.kind = Condition::Kind::version;
  return condition;
}

Result<std::string> value_of(const DataOptions& options, Verb verb) {
  if (verb == Verb::put && options.value_option->count() == 0) return read_value(options.value_file);
  return options.value;
}

Result<void> check_extent(const DataOptions& options) {
  const bool is_range = options.is_prefix || options.range_option->count() > 0;
  if (options.key_option->count() > 0 && options.is_all && !is_range)
    return rift::fail(
        Code::invalid,
        "--all beside a key needs --prefix or --range; alone it means every key. Separate --endpoints with commas");
  // The key may have ended up in the list of --endpoints, which takes every word that follows.
  if (options.key_option->count() == 0 && options.is_all && is_range)
    return rift::fail(Code::invalid, "--prefix and --range need a key, if only an empty one ('')");
  return {};
}

Result<caller::Operation> operation_of(const DataOptions& options, Verb verb) {
  if (verb == Verb::del) TRY(check_extent(options));
  // Call TRY before the braced initializer: returning from inside it would leak the members built
  // so far.
  const Level level = TRY(level_of(options.level));
  std::string value = TRY(value_of(options, verb));
  caller::Operation operation{.keyspace = options.keyspace,
                              .verb = verb,
                              .level = level,
                              .key = Bytes(options.key),
                              .value = Bytes(std::move(value))};
  if (verb == Verb::cas) operation.condition = TRY(condition_of(options));
  if (!options.seen.empty()) operation.seen = TRY(parse_token(options.seen));
  const std::size_t bytes = verb == Verb::get ? limits::value_bytes_max : operation.value.size();
  operation.deadline = deadline_for(options.target, bytes);
  operation.mints_token = verb == Verb::get;  // the answer shows the token
  if (!options.ttl.empty()) operation.operands.ensure().ttl = TRY(parse_lifetime(options.ttl));
  if (!options.context.empty()) operation.operands.ensure().context = TRY(parse_context(options.context));
  for (const std::string& element : options.elements) operation.operands.ensure().elements.emplace_back(element);
  return operation;
}

// What `del` deletes: one key, or a range.
struct Extent {
  bool is_range = false;
  std::string end;       // of the range; empty: no upper bound
  std::string surprise;  // what an empty bound selects, in words; empty if --all confirms it
};

Extent extent_of(const DataOptions& options) {
  const bool has_end = options.range_option != nullptr && options.range_option->count() > 0;
  const bool is_everything = options.is_all && options.key_option->count() == 0;
  Extent extent{.is_range = options.is_prefix || has_end || is_everything,
                .end = options.is_prefix ? end_of_prefix(options.key) : options.range_end,
                .surprise = {}};
  const bool is_open = options.key.empty() || (has_end && options.range_end.empty());
  if (!extent.is_range || options.is_all || !is_open) return extent;
  extent.surprise = "every key of " + shell_word(options.keyspace);
  if (!options.key.empty()) extent.surprise += " from " + shell_word(options.key) + " on";
  if (!extent.end.empty()) extent.surprise += " before " + shell_word(extent.end);
  return extent;
}

// The command that lists what is left of a range whose delete may have ended half-way.
std::string scan_of_the_rest(const DataOptions& options) {
  std::string bounds;
  if (options.is_prefix && !options.key.empty()) bounds = " " + shell_word("--prefix=" + options.key);
  if (options.range_option->count() > 0) {
    const bool has_dash = options.key.starts_with('-') || options.range_end.starts_with('-');
    bounds = (has_dash ? " -- " : " ") + shell_word(options.key);
    if (!options.range_end.empty()) bounds += " " + shell_word(options.range_end);
  }
  return fmt::format("rift scan --ks {}{} --keys-only{}   (some of the keys may still be there)",
                     shell_word(options.keyspace), options.target.flag(), bounds);
}

// For a script, which cannot be asked before: reports afterwards what an empty bound has deleted.
void tell_surprise(const Extent& extent, const Answer& reply) {
  if (extent.surprise.empty() || !reply.is_done() || !reply.results) return;
  tell("an empty bound meant {}: {} deleted; say --all where that is meant\n", extent.surprise, reply.results->deleted);
}

// For `get -o raw` and `get --value-file`, which have room for one value.
void insist_on_one_value(Answer& reply) {
  if (!reply.is_done() || client::is_one_value(reply.collection)) return;
  const Collection& found = *reply.collection;
  reply.why = fmt::format("the key holds {}, not one value",
                          client::is_set(found) ? "a set" : fmt::format("{} siblings", found.values.size()));
  reply.hint = "-o json without --value-file: it has the exact bytes of each";
  reply.code = Code::unsupported;
  reply.outcome = Outcome::not_done;
}

// For `get --value-file`. If the key is absent, the file stays as it is, and the exit code says so.
// Without --value-file, `get` of an absent key is a success.
Exit save_value(Show show, const DataOptions& options, const Answer& reply) {
  if (reply.is_done() && reply.found) {
    if (const auto written = write_value(options.value_file, reply.value.view()); !written) {
      show_error(show.format, written.error());
      return Exit::usage;
    }
    show.value_file = options.value_file;
  }
  const Exit exit = show_response(show, options.key, reply);
  return exit == Exit::done && !reply.found ? Exit::not_done : exit;
}

Exit carry_out(const Context& context, const DataOptions& options, const caller::Operation& operation,
               const Extent& extent) {
  const auto start = std::chrono::steady_clock::now();
  const auto client = connect(options.target, context.format);
  if (!client) {
    client::Diary::note_unsent(operation, !options.target.via.empty(), client.error());
    return show_connect_error(context, options.target, client.error());
  }
  Answer reply = wait_for(context.format, options.keyspace, [&] {
    return extent.is_range ? (*client)->del_range(options.keyspace, options.key, extent.end, {.level = operation.level})
                           : (*client)->execute(operation);
  });
  // The bound of a range is no key, so reading it would prove nothing.
  if (extent.is_range && reply.outcome == Outcome::unknown && reply.hint.empty())
    reply.hint = scan_of_the_rest(options);
  add_fitting_verb(options.target, **client, operation, reply);
  reply.hint = hint_for(options.target, {options.keyspace, options.key}, reply);
  if (!can_ask(context.format)) tell_surprise(extent, reply);
  const bool is_to_stdout = operation.verb == Verb::get && options.value_file == "-";
  const bool is_to_file = operation.verb == Verb::get && !options.value_file.empty() && !is_to_stdout;
  const Show show{.format = is_to_stdout ? Format::raw : context.format,
                  .verb = options.verb_name,
                  .took = std::chrono::steady_clock::now() - start,
                  .with_token = !options.seen.empty()};
  if (is_to_file || show.format == Format::raw) insist_on_one_value(reply);
  if (is_to_file) return save_value(show, options, reply);
  const Exit exit = show_response(show, options.key, reply);
  return is_to_stdout && exit == Exit::done && !reply.found ? Exit::not_done : exit;
}

Exit execute(const Context& context, const DataOptions& options, Verb verb) {
  if (verb == Verb::get && options.value_file == "-" && context.format == Format::json) {
    show_error(context.format, {Code::invalid, "-o json and --value-file - both want standard output"});
    return Exit::usage;
  }
  const auto operation = operation_of(options, verb);
  if (!operation) {
    show_error(context.format, operation.error());
    return Exit::usage;
  }
  const Extent extent = extent_of(options);
  if (!extent.surprise.empty() && can_ask(context.format) &&
      !is_confirmed("an empty bound means " + extent.surprise + ": delete them?")) {
    return show_error(context.format, {Code::invalid, "nothing was deleted: nobody said yes"},
                      "the same with --all, where " + extent.surprise + " is meant");
  }
  return carry_out(context, options, *operation, extent);
}

void add_write_options(CLI::App& command, DataOptions& options, Verb verb) {
  options.value_option = command.add_option("value", options.value, "Value");
  if (verb == Verb::cas) {
    options.value_option->required();
    options.expect_option = command.add_option("--expect", options.expected, "Write if the value is this one");
    options.version_option =
        add_number(command, "--if-version", options.if_version, "Write if the modify revision is this one");
    command.add_flag("--absent", options.absent, "Write if there is no value");
  } else {
    options.value_file_option =
        command.add_option("--value-file", options.value_file, "Read the value from this file; - is standard input")
            ->excludes(options.value_option);
  }
  command.add_option("--ttl", options.ttl,
                     "It is absent after so long, never earlier: 10s, 5m. On ap keyspaces by the clocks of the nodes, "
                     "which may be half a second apart");
}

void add_delete_options(CLI::App& command, DataOptions& options, CLI::Option& seen) {
  CLI::Option* prefix = command.add_flag("--prefix", options.is_prefix, "Every key that begins with this one (cp)");
  options.range_option =
      command.add_option("--range", options.range_end, "Every key from this one up to here, exclusive (cp)")
          ->excludes(prefix);
  // Only --all makes the key optional. Otherwise the list of --endpoints could take the key as
  // well.
  const auto take_all = [&options] {
    options.is_all = true;
    options.key_option->required(false);
  };
  CLI::Option* all = command
                         .add_flag_callback("--all", take_all,
                                            "Every key (cp); beside an empty KEY or --range: it is meant, do not ask")
                         ->trigger_on_parse();
  for (CLI::Option* of_one_key : {&seen, command.get_option("--context")})
    of_one_key->excludes(prefix)->excludes(options.range_option)->excludes(all);
}

void add_merge_options(CLI::App& command, DataOptions& options, Verb verb) {
  if (verb == Verb::add || verb == Verb::remove)
    command.add_option("elements", options.elements, "Elements")->required();
  if (verb != Verb::put && verb != Verb::del) return;
  refuse_empty(command.add_option("--context", options.context,
                                  "As `rift get` has shown it: remove the siblings of that read, and no others"),
               verb == Verb::put ? "one more sibling" : "all siblings");
}

// Throws the parser's own error type, so that the parser reports it like any other usage error.
void check_value(const DataOptions& options) {
  if (options.value_option->count() == 0 && options.value_file_option->count() == 0)
    throw CLI::ValidationError("put needs a value, or --value-file PATH");
}

}  // namespace

void add_data(CLI::App& app, Context& context) {
  const auto add = [&](const std::string& name, const char* help, const char* example, Verb verb) {
    auto options = std::make_shared<DataOptions>();
    options->verb_name = name;
    CLI::App* command = app.add_subcommand(name, help);
    command->footer(std::string("Example:  ") + example);
    command->add_option("--ks", options->keyspace, "Keyspace")->required();
    options->key_option = command->add_option("key", options->key, "Key")->required();
    if (verb == Verb::put || verb == Verb::cas) add_write_options(*command, *options, verb);
    add_merge_options(*command, *options, verb);
    if (verb == Verb::get) {
      options->value_file_option = command->add_option(
          "--value-file", options->value_file,
          "Write the value into this file, byte for byte; - is standard output. Exit 2: there is no such key");
    }
    if (options->value_file_option != nullptr) refuse_empty(options->value_file_option, "no file");
    command->add_option("-c,--level", options->level, "one, majority or all (default: the keyspace's)");
    if (verb != Verb::cas) {
      CLI::Option* seen = command->add_option("--seen", options->seen,
                                              "The token of an earlier answer about the key (ap): a read answers "
                                              "nothing older, a write stands above it");
      refuse_empty(seen, "no earlier answer");
      if (verb == Verb::del) add_delete_options(*command, *options, *seen);
    }
    add_target(*command, options->target);
    add_format(*command, context, verb == Verb::get);
    command->callback([&context, options, verb] {
      if (verb == Verb::put) check_value(*options);
      context.exit = execute(context, *options, verb);
    });
  };
  add("get", "Read a key",
      "rift get --ks bank acct:1   |   rift get --ks bank photo -o raw > photo.jpg\n"
      "Each element of a set and each sibling gets a line. Exit 2: there are several siblings (not with -o json).",
      Verb::get);
  add("put", "Write a key", "rift put --ks bank acct:1 100 --level majority", Verb::put);
  add("del", "Delete a key", "rift del --ks bank acct:1   |   rift del --ks bank acct: --prefix", Verb::del);
  add("cas", "Compare and set (cp keyspaces)", "rift cas --ks bank acct:1 90 --expect 100", Verb::cas);
  add("add", "Add elements to a set (ap keyspaces with --merge set)", "rift add --ks carts cart:7 milk tea", Verb::add);
  add("remove", "Remove elements from a set; an add that the owners have not seen yet stays",
      "rift remove --ks carts cart:7 tea", Verb::remove);
}

}  // namespace rift::cli
