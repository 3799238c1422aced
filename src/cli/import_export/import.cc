// `rift mput` and `rift import`: put many keys, each independently of the others.
#include <unistd.h>

#include <chrono>

#include <fmt/core.h>
#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "cli/common/target.h"
#include "cli/common/text_options.h"
#include "cli/data/data_hints.h"
#include "cli/import_export/mput_load.h"
#include "cli/import_export/mput_report.h"
#include "cli/import_export/pair_file.h"

namespace rift::cli {
namespace {

struct MputOptions {
  Target target;
  std::string keyspace;
  std::string level;
  std::string ttl;
  TextOptions file;
  std::string file_format;
  PairLayout layout;
  std::vector<std::string> pairs;
  bool is_import = false;
};

Result<Pair> pair_of(const std::string& text, bool is_exact) {
  const auto equals = text.find('=');
  if (equals == std::string::npos || equals == 0)
    return rift::fail(Code::invalid, "'" + text.substr(0, 64) + "' is no pair; say KEY=VALUE");
  if (!is_exact && has_blank_end(std::string_view(text).substr(0, equals)))
    return rift::fail(
        Code::invalid,
        fmt::format("the key '{}' begins or ends with a blank; say --exact if that is meant", text.substr(0, equals)));
  return Pair{.key = text.substr(0, equals), .value = text.substr(equals + 1), .ttl = {}};
}

// The pairs to put: those of the file, then those of the command line.
class PairSource {
 public:
  static Result<PairSource> create(const MputOptions& options) {
    PairSource source;
    PairLayout layout = options.layout;
    layout.only_warns = !options.is_import;  // mput has always stored such rows
    if (!options.file.path.empty()) source.file_ = TRY(PairFile::open(options.file, options.file_format, layout));
    for (const std::string& text : options.pairs) source.pairs_.push_back(TRY(pair_of(text, options.file.is_exact)));
    // Reads everything once, so that a mistake is found before anything is put.
    TRY(source.for_each([&](const Pair&) { ++source.size_; }));
    if (source.size_ > 0 || options.is_import) return source;
    const std::string advice =
        source.file_ ? options.file.path + " holds no pair" : "name KEY=VALUE pairs, or --file PATH";
    return rift::fail(Code::invalid, "nothing to put: " + advice);
  }

  // Reads the file anew, so it can fail even after create() has read everything.
  template <class Take>
  Result<void> for_each(const Take& take) {
    if (file_) {
      TRY(file_->rewind());
      while (auto pair = TRY(file_->next())) {
        const auto checked = merge_ ? check_for_import(*pair, *merge_) : Result<void>();
        if (!checked) return file_->refuse(checked.error().detail);
        take(std::move(*pair));
      }
    }
    for (const Pair& pair : pairs_) take(Pair(pair));
    return {};
  }

  // A repeated import would add the same numbers again. So it must not stop half way at a bad row.
  Result<void> check_for(topology::Merge merge) {
    merge_ = merge;
    return for_each([](const Pair&) {});
  }

  const std::optional<PairFile>& file() const { return file_; }
  std::uint64_t size() const { return size_; }

 private:
  std::optional<PairFile> file_;
  std::optional<topology::Merge> merge_;
  std::vector<Pair> pairs_;
  std::uint64_t size_ = 0;
};

Exit put_all(const Context& context, const MputOptions& options, PairSource& source, const CallOptions& call) {
  const auto client = connect(options.target);
  if (!client) return show_connect_error(context, options.target, client.error());
  const auto catalog = (*client)->catalog();
  const topology::Keyspace* keyspace = options.is_import ? catalog->find(options.keyspace) : nullptr;
  const topology::Merge merge = keyspace != nullptr ? keyspace->merge : topology::Merge::lww;
  if (keyspace == nullptr && source.size() == 0)
    return show_error(context.format,
                      {Code::unknown_keyspace, fmt::format("there is no keyspace '{}'", options.keyspace)});
  if (const auto checked = options.is_import ? source.check_for(merge) : Result<void>(); !checked)
    return show_error(context.format, checked.error(), "correct the file and import it again; nothing was written");
  for (const std::string& remark : source.file() ? source.file()->remarks() : std::vector<std::string>())
    tell("{}\n", remark);
  const auto start = std::chrono::steady_clock::now();
  MputReport report(context.format);
  MputLoad load(**client,
                {.target = options.target,
                 .keyspace = options.keyspace,
                 .call = call,
                 .keys = source.size(),
                 .is_watched = context.format == Format::text && is_terminal(STDERR_FILENO),
                 .merge = merge},
                report);
  const auto read = source.for_each([&](Pair pair) { load.add(std::move(pair)); });
  load.put();
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - start;
  const Exit exit = report.end({.keyspace = options.keyspace,
                                .seconds = took.count(),
                                .lines = source.file() ? source.file()->lines() : 0,
                                .summary = source.file() ? source.file()->summary() : ""});
  if (merge == topology::Merge::counter && (exit != Exit::done || !read))
    tell("Do not repeat the whole import: it would add the rows that are done a second time.\n");
  if (read) return exit;
  tell("the file was changed meanwhile, the rest of it is not put: {}\n", read.error().detail);
  return exit == Exit::done ? Exit::not_done : exit;
}

Exit mput(const Context& context, const MputOptions& options) {
  CallOptions call;
  auto source = [&]() -> Result<PairSource> {
    call.level = TRY(level_of(options.level));
    if (!options.ttl.empty()) call.ttl = TRY(parse_duration(options.ttl));
    return PairSource::create(options);
  }();
  if (!source) {
    show_error(context.format, source.error());
    return Exit::usage;
  }
  return put_all(context, options, *source, call);
}

void add_loading_options(CLI::App& command, Context& context, const std::shared_ptr<MputOptions>& options) {
  command.add_option("--ks", options->keyspace, "Keyspace")->required();
  add_target(command, options->target);
  add_format(command, context);
  add_text_options(command, options->file, "Pairs, one in each line; - is stdin");
  command
      .add_option("--format", options->file_format,
                  "Of the file: pairs (KEY=VALUE), csv, tsv or jsonl (default: by its name)")
      ->check(CLI::IsMember({"pairs", "csv", "tsv", "jsonl"}))
      ->needs("--file");
  PairLayout& layout = options->layout;
  CLI::Option* header = command
                            .add_flag_callback(
                                "--header", [&layout] { layout.has_header = true; }, "The first row names the columns")
                            ->needs("--file");
  command
      .add_flag_callback(
          "--no-header", [&layout] { layout.has_header = false; }, "The first row is a pair")
      ->needs("--file")
      ->excludes(header);
  refuse_empty(
      command.add_option("--key", layout.key, "The column or JSON field of the keys: a name, or a number from 1")
          ->needs("--file"),
      "the column key");
  refuse_empty(command.add_option("--value", layout.value, "The column or JSON field of the values")->needs("--file"),
               "the column value");
  command.add_option("--ttl", options->ttl, "Delete them after so long: 10s, 5m");
  command.add_option("-c,--level", options->level, "one, majority, all, or any (ap) (default: the keyspace's)");
  command.callback([&context, options] { context.exit = mput(context, *options); });
}

}  // namespace

void add_mput(CLI::App& app, Context& context) {
  const auto put = std::make_shared<MputOptions>();
  CLI::App* command = app.add_subcommand("mput", "Put many keys, each by itself: some may be done and others not");
  command->footer("Example:  rift mput --ks carts a=1 b=2   |   rift mput --ks carts --file stock.csv");
  add_loading_options(*command, context, put);
  command->add_option("pairs", put->pairs, "KEY=VALUE");

  const auto imported = std::make_shared<MputOptions>();
  imported->is_import = true;
  command = app.add_subcommand("import", "Write the rows of a CSV or JSON Lines file; in sets and counters, add them");
  command->footer("Example:  rift import --ks bank --file bank.csv");
  add_loading_options(*command, context, imported);
  command->get_option("--file")->required();
}

}  // namespace rift::cli
