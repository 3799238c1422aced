// `rift mput` and `rift import`: put many keys, each independently of the others.
#include <chrono>

#include <fmt/core.h>

#include "base/units.h"
#include "cli/command/command.h"
#include "cli/command/streams.h"
#include "cli/common/flags.h"
#include "cli/common/target.h"
#include "cli/data/data_hints.h"
#include "cli/import_export/mput_load.h"
#include "cli/import_export/mput_report.h"
#include "pairs/pair_file.h"
#include "rows/page.h"

namespace rift::cli {
namespace {

struct MputOptions {
  Target target;
  std::string keyspace;
  std::string level;
  std::string ttl;
  pairs::TextOptions file;
  std::string file_format;
  pairs::PairLayout layout;
  bool has_header = false;
  bool has_no_header = false;
  std::vector<std::string> pairs;
  bool is_import = false;
};

Result<pairs::Pair> pair_of(const std::string& text, bool is_exact) {
  const auto equals = text.find('=');
  if (equals == std::string::npos || equals == 0)
    return rift::fail(Code::invalid, "'" + text.substr(0, 64) + "' is not a KEY=VALUE pair");
  if (!is_exact && pairs::has_blank_end(std::string_view(text).substr(0, equals)))
    return rift::fail(Code::invalid,
                      fmt::format("the key '{}' begins or ends with whitespace; use --exact if that is intended",
                                  text.substr(0, equals)));
  return pairs::Pair{.key = text.substr(0, equals), .value = text.substr(equals + 1), .ttl = {}};
}

// An export has several rows for a large Redis collection. True for all but the last of them.
bool is_unfinished(const pairs::Pair& pair) { return !pair.rows.empty() && pair.value == rows::incomplete_value; }

// The pairs to put: those of the file, then those of the command line.
class PairSource {
 public:
  static Result<PairSource> create(const MputOptions& options) {
    PairSource source;
    pairs::PairLayout layout = options.layout;
    if (options.has_header || options.has_no_header) layout.has_header = options.has_header;
    layout.only_warns = !options.is_import;  // mput has always stored such rows
    if (!options.file.path.empty())
      source.file_ = TRY(pairs::PairFile::open(options.file, options.file_format, layout));
    for (const std::string& text : options.pairs) source.pairs_.push_back(TRY(pair_of(text, options.file.is_exact)));
    // Reads everything once, so that a mistake is found before anything is put.
    bool is_cut = false;
    TRY(source.for_each([&](const pairs::Pair& pair) {
      ++source.size_;
      is_cut = is_unfinished(pair);
    }));
    if (is_cut)
      return rift::fail(Code::invalid, "the file ends within a Redis collection; keep all lines of a key in one file");
    if (source.size_ > 0 || options.is_import) return source;
    const std::string advice =
        source.file_ ? options.file.path + " contains no key-value pairs" : "pass KEY=VALUE pairs, or --file PATH";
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
    for (const pairs::Pair& pair : pairs_) take(pairs::Pair(pair));
    return {};
  }

  // A repeated import would add the same numbers again. So it must not stop half way at a bad row.
  void check_for(topology::Merge merge) { merge_ = merge; }

  // Checks each row, and counts those that replace an earlier one under this merge policy.
  Result<pairs::Repeats> survey(topology::Merge merge) {
    const bool replaces = file_ && merge == topology::Merge::lww;
    const std::uint64_t compared = replaces ? size_ - pairs_.size() : 0;
    pairs::RepeatedKeys keys({.rows = compared});
    while (keys.begin_pass()) {
      std::uint64_t row = 0;
      TRY(for_each([&](const pairs::Pair& pair) {
        if (row++ < compared && !is_unfinished(pair)) keys.add(pair.key, file_->lines());
      }));
    }
    return keys.repeats();
  }

  const std::optional<pairs::PairFile>& file() const { return file_; }
  std::uint64_t size() const { return size_; }

 private:
  std::optional<pairs::PairFile> file_;
  std::optional<topology::Merge> merge_;
  std::vector<pairs::Pair> pairs_;
  std::uint64_t size_ = 0;
};

Result<CallOptions> mput_call_of(const MputOptions& options) {
  CallOptions call;
  call.level = TRY(level_of(options.level));
  if (!options.ttl.empty()) call.ttl = TRY(parse_duration(options.ttl));
  return call;
}

Output run_mput(const MputOptions& options, const Console& console) {
  const auto call = mput_call_of(options);
  if (!call) return usage_error(call.error());
  auto opened = PairSource::create(options);
  if (!opened) return usage_error(opened.error());
  PairSource& source = *opened;
  const auto client = connect(options.target);
  if (!client) return connect_refusal(options.target, client.error());
  const auto catalog = (*client)->catalog();
  const topology::Keyspace* keyspace = catalog->find(options.keyspace);
  const topology::Merge policy = keyspace != nullptr ? keyspace->merge : topology::Merge::lww;
  const topology::Merge merge = options.is_import ? policy : topology::Merge::lww;
  if (keyspace == nullptr && source.size() == 0)
    return refusal({Code::unknown_keyspace, fmt::format("there is no keyspace '{}'", options.keyspace)});
  if (options.is_import) source.check_for(merge);
  const auto repeats = source.survey(policy);
  if (!repeats) return refusal(repeats.error(), "correct the file and import it again; nothing was written");
  for (const std::string& remark : source.file() ? source.file()->remarks() : std::vector<std::string>())
    tell("{}\n", remark);
  const auto start = std::chrono::steady_clock::now();
  MputReport report(console);
  MputLoad load(**client,
                {.target = options.target,
                 .keyspace = options.keyspace,
                 .call = *call,
                 .keys = source.size(),
                 .is_watched = console.shows_progress(),
                 .merge = merge},
                report);
  const auto read = source.for_each([&](pairs::Pair pair) { load.add(std::move(pair)); });
  load.put();
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - start;
  Output output = report.end({.keyspace = options.keyspace,
                              .seconds = took.count(),
                              .lines = source.file() ? source.file()->lines() : 0,
                              .summary = source.file() ? source.file()->summary() : "",
                              .repeats = *repeats});
  if (!read && output.exit == Exit::done) output.exit = Exit::not_done;
  if (merge == topology::Merge::counter && output.exit != Exit::done)
    output.warn("Do not repeat the whole import: the rows that succeeded would be added to the counters twice.");
  if (!read)
    output.warn("the file changed while it was being read, so the remaining rows were not written: {}",
                read.error().detail);
  return output;
}

void add_layout_flags(Command& command, MputOptions& options) {
  const auto add = [&command](const char* name, auto& value, const char* help) -> Flag& {
    return command.add(name, value, help).needs("--file");
  };
  add("--format", options.file_format,
      "File format: pairs (KEY=VALUE), csv, tsv or jsonl (default: detect from the file name)")
      .one_of({"pairs", "csv", "tsv", "jsonl"});
  add("--header", options.has_header, "Treat the first row as column names");
  add("--no-header", options.has_no_header, "Treat the first row as data").excludes("--header");
  add("--key", options.layout.key,
      "Column or JSON field that holds the keys: a name, a column number starting at 1, or a path such as user.id")
      .not_empty("the column named 'key'");
  add("--value", options.layout.value, "Column or JSON field that holds the values")
      .not_empty("the column named 'value'");
  add("--whole", options.layout.is_whole, "Store each whole JSON object as the value of its key").excludes("--value");
}

void add_loading_flags(Command& command, MputOptions& options) {
  add_keyspace(command, options.keyspace);
  add_request_target(command, options.target, options.keyspace);
  command.add_format();
  add_text_options(command, options.file, "Input file with one key and value per line; - is standard input");
  add_layout_flags(command, options);
  add_ttl(command, options.ttl, "Expire the keys after this time: 10s, 5m");
  add_level(command, options.level,
            "Consistency level: one, majority (or quorum), all or, in ap keyspaces, local_majority, "
            "each_majority or any (default: the keyspace's)");
}

}  // namespace

Command mput_command() {
  Command command({.name = "mput",
                   .group = HelpGroup::use_the_store,
                   .position = 70,
                   .summary = "Write several keys; not atomic, so some writes may fail",
                   .example = "rift mput --ks carts a=1 b=2   |   rift mput --ks carts --file stock.csv"});
  auto& options = command.runs(run_mput);
  add_loading_flags(command, options);
  command.add("pairs", options.pairs, "KEY=VALUE");
  return command;
}

Command import_command() {
  Command command({.name = "import",
                   .group = HelpGroup::use_the_store,
                   .position = 170,
                   .summary = "Import a CSV or JSON Lines file; adds to existing sets and counters",
                   .example = "rift import --ks bank --file bank.csv"});
  auto& options = command.runs(run_mput);
  options.is_import = true;
  add_loading_flags(command, options);
  command.flag("--file").required();
  return command;
}

}  // namespace rift::cli
