// `rift export`: writes a keyspace as JSON Lines or CSV, in the form that `rift import` reads.
#include <fmt/format.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "backup/cut.h"
#include "backup/remote_nodes.h"
#include "base/durable_file.h"
#include "base/node_list.h"
#include "base/text.h"
#include "base/units.h"
#include "base/utf8.h"
#include "base/wall.h"
#include "chaos/report/words.h"
#include "cli/common/empty_word.h"
#include "cli/common/json_parts.h"
#include "cli/common/printed.h"
#include "cli/common/target.h"
#include "cli/common/ticker.h"
#include "cli/data/data_hints.h"
#include "cli/data/paged_calls.h"

namespace rift::cli {
namespace {

constexpr std::size_t export_buffer_bytes = 256 * limits::kibi;

struct ExportOptions {
  Target target;
  std::string keyspace;
  std::string path = "-";
  std::string format;
  bool has_mark = false;
  std::string limit = "20s";
};

std::string json_line(const Item& item, const Bytes& value, const std::string& ttl) {
  nlohmann::ordered_json line;
  put_bytes(line, "key", item.key);
  put_bytes(line, "value", value);
  if (!item.rows.empty()) put_bytes(line, "rift_rows", item.rows);
  if (!ttl.empty()) line["ttl"] = ttl;
  return line.dump() + "\n";
}

std::string csv_cell(ByteView text) {
  if (text.find_first_of(",;\t\"\r\n#") == text.npos) return std::string(text);
  std::string cell = "\"";
  for (const char c : text) cell += c == '"' ? std::string("\"\"") : std::string(1, c);
  return cell + "\"";
}

// A spreadsheet may also split at a semicolon, a tab or a line end, and may skip blanks and quotes.
bool may_be_formula(ByteView cell) {
  while (!cell.empty()) {
    ByteView part = cell.substr(0, cell.find_first_of(";\t\r\n"));
    cell.remove_prefix(std::min(part.size() + 1, cell.size()));
    part.remove_prefix(std::min(part.find_first_not_of(" \""), part.size()));
    if (part.find_first_of("=+-@") == 0 && part.find_first_not_of("0123456789.", 1) != part.npos) return true;
  }
  return false;
}

class Exporter {
 public:
  static Result<Exporter> create(const ExportOptions& options) {
    Exporter made;
    made.is_csv_ = options.format == "csv" || (options.format.empty() && ascii_lower(options.path).ends_with(".csv"));
    for (const char* ending : {".tsv", ".tab", ".xls", ".xlsx", ".ods"}) {
      if (options.format.empty() && ascii_lower(options.path).ends_with(ending))
        return rift::fail(Code::invalid,
                          fmt::format("cannot export to a {} file; use a name that ends in .csv or .jsonl", ending));
    }
    if (options.path != "-") made.file_.emplace(TRY(DurableFile::create(options.path, Readers::writer)));
    if (options.has_mark) made.buffer_ = "\xEF\xBB\xBF";
    if (made.is_csv_) made.buffer_ += "key,value,ttl\r\n";
    return made;
  }

  // Siblings, elements and the parts of a large Redis collection get a line each.
  Result<void> add(const backup::Record& record) {
    const auto left = record.expiry - wall_now();
    if (record.expiry != WallTime() && left <= left.zero()) return {};
    const std::string ttl = record.expiry == WallTime() ? "" : fmt::format("{}ms", left.count());
    if (!backup::continues_key(record)) ++keys_;
    for (const Bytes& value : backup::values_of(record))
      buffer_ += is_csv_ ? TRY(csv_line(record.item.key, value, ttl)) : json_line(record.item, value, ttl);
    return buffer_.size() < export_buffer_bytes ? Result<void>() : flush();
  }

  Result<void> finish() {
    TRY(flush());
    if (formulas_ > 0)
      tell("{} with =, +, - or @: a spreadsheet runs such a cell as a formula, so import the columns as text\n",
           formulas_ == 1 ? "1 cell begins" : fmt::format("{} cells begin", formulas_));
    return file_ ? file_->commit() : Result<void>();
  }
  std::uint64_t keys() const { return keys_; }

 private:
  Result<std::string> csv_line(const Bytes& key, const Bytes& value, const std::string& ttl) {
    for (const ByteView cell : {key.view(), value.view()}) {
      if (!is_utf8(cell) || cell.find('\0') != cell.npos)
        return rift::fail(Code::invalid,
                          fmt::format("the key '{}' or its value is binary, which CSV cannot hold; use --format jsonl",
                                      chaos::report::printable(key, 64)));
      if (may_be_formula(cell)) ++formulas_;
    }
    return fmt::format("{},{},{}\r\n", csv_cell(key), csv_cell(value), ttl);
  }
  Result<void> flush() {
    const std::string text = std::exchange(buffer_, {});
    return file_ ? file_->append(text) : print_now(text);
  }

  bool is_csv_ = false;
  std::optional<DurableFile> file_;  // none: stdout
  std::string buffer_;
  std::uint64_t keys_ = 0;
  std::uint64_t formulas_ = 0;
};

// In ap, replicas that time out leave the export without a majority.
bool may_be_timeout(const Error& error) { return error.code == Code::timeout || error.code == Code::level_unreachable; }

Result<std::uint64_t> export_keyspace(Client& client, const ExportOptions& options) {
  const auto catalog = client.catalog();
  const topology::Keyspace* keyspace = catalog->find(options.keyspace);
  if (keyspace == nullptr)
    return rift::fail(Code::unknown_keyspace, fmt::format("there is no keyspace '{}'", options.keyspace));
  if (keyspace->is_restoring) return rift::fail(Code::not_ready, keyspace->name + " is being restored");
  const Duration limit = TRY(parse_duration(options.limit));
  Exporter exporter = TRY(Exporter::create(options));
  Ticker ticker;
  std::uint64_t pages = 0;
  const auto progress = [&] {
    return fmt::format("{} read in {}", counted(exporter.keys(), "key"), counted(pages, "step"));
  };
  backup::RemoteNodes nodes(client, [&] {
    ++pages;
    ticker.show(progress());
  });
  const auto with_progress = [&](auto result) {
    if (!result && pages > 0 && may_be_timeout(result.error())) result.error().detail += "; so far, " + progress();
    return result;
  };
  const auto add = [&](const backup::Record& record) { return exporter.add(record); };
  std::set<NodeId> unread;
  const auto cut = TRY(backup::Cut::take(nodes, *keyspace, limit));
  for (const topology::Partition& partition : keyspace->partitions) {
    const backup::LiveRecords live = TRY(with_progress(cut->read(partition)));
    TRY(with_progress(backup::for_each(live.records, add)));
    for (const NodeId node : live.unread()) unread.insert(node);
  }
  if (!unread.empty())
    tell(
        "{} could not be read; the export lacks any writes at consistency level ONE or LOCAL_MAJORITY that reached no "
        "other replica\n",
        names_of({unread.begin(), unread.end()}));
  TRY(exporter.finish());
  return exporter.keys();
}

Exit run_export(const Context& context, const ExportOptions& options) {
  const auto client = connect(options.target);
  if (!client) return show_connect_error(context, options.target, client.error());
  const auto keys = export_keyspace(**client, options);
  if (!keys) {
    tell("NOT DONE   {}\n  why   {}\n", to_string(keys.error().code), keys.error().detail);
    if (may_be_timeout(keys.error())) tell("  try   {}\n", step_deadline_hint);
    return Exit::not_done;
  }
  if (options.path != "-") tell("{} of {} written to {}\n", counted(*keys, "key"), options.keyspace, options.path);
  return Exit::done;
}

}  // namespace

void add_export(CLI::App& app, Context& context) {
  const auto options = std::make_shared<ExportOptions>();
  CLI::App* verb = app.add_subcommand("export", "Export a keyspace as JSON Lines or CSV");
  verb->footer("Example:  rift export --ks bank --file bank.csv");
  verb->add_option("--ks", options->keyspace, "Keyspace")->required();
  add_target(*verb, options->target);
  refuse_empty(verb->add_option("--file", options->path, "Output file; - is standard output")->capture_default_str(),
               "stdout");
  verb->add_option("--format", options->format,
                   "File format (default: csv if the file name ends in .csv, otherwise jsonl)")
      ->check(CLI::IsMember({"jsonl", "csv"}));
  verb->add_option("--limit", options->limit, "Longest wait for open transactions")->capture_default_str();
  verb->add_flag("--bom", options->has_mark, "Write a byte order mark, so that Excel recognizes UTF-8");
  verb->callback([&context, options] { context.exit = run_export(context, *options); });
}

}  // namespace rift::cli
