// `rift export`: writes a keyspace as JSON Lines or CSV, in the form that `rift import` reads.
#include <fmt/format.h>

#include "backup/cut.h"
#include "backup/remote_nodes.h"
#include "base/durable_file.h"
#include "base/node_list.h"
#include "base/printable.h"
#include "base/text.h"
#include "base/units.h"
#include "base/utf8.h"
#include "base/wall.h"
#include "cli/command/command.h"
#include "cli/command/streams.h"
#include "cli/common/flags.h"
#include "cli/common/target.h"
#include "cli/common/ticker.h"
#include "cli/data/data_hints.h"
#include "cli/data/paged_calls.h"
#include "cli/import_export/json_member.h"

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
    for (const Bytes& value : backup::values_of(record)) {
      if (is_csv_) {
        TRY(add_csv_line(record.item.key, value, ttl));
      } else {
        add_json_line(record.item, value, ttl);
      }
    }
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
  void add_json_line(const Item& item, const Bytes& value, const std::string& ttl) {
    append_json_member(buffer_ += '{', "key", item.key);
    append_json_member(buffer_ += ',', "value", value);
    if (!item.rows.empty()) append_json_member(buffer_ += ',', "rift_rows", item.rows);
    if (!ttl.empty()) append_json_member(buffer_ += ',', "ttl", ttl);
    buffer_ += "}\n";
  }
  Result<void> add_csv_line(const Bytes& key, const Bytes& value, const std::string& ttl) {
    for (const ByteView cell : {key.view(), value.view()}) {
      if (!is_utf8(cell) || cell.find('\0') != cell.npos)
        return rift::fail(Code::invalid,
                          fmt::format("the key '{}' or its value is binary, which CSV cannot hold; use --format jsonl",
                                      printable(key, 64)));
      if (may_be_formula(cell)) ++formulas_;
    }
    buffer_ += fmt::format("{},{},{}\r\n", csv_cell(key), csv_cell(value), ttl);
    return {};
  }
  Result<void> flush() {
    const std::string text = std::exchange(buffer_, {});
    return file_ ? file_->append(text) : put_out_now(text);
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

// Standard output may carry the rows, so all messages go to stderr.
Output run_export(const ExportOptions& options, const Console&) {
  const auto client = connect(options.target);
  if (!client) return connect_refusal(options.target, client.error());
  const auto keys = export_keyspace(**client, options);
  Output output(keys ? Exit::done : Exit::not_done);
  if (!keys) {
    output.note("NOT DONE   {}\n  why   {}", to_string(keys.error().code), keys.error().detail);
    if (may_be_timeout(keys.error())) output.note("  try   {}", step_deadline_hint);
  } else if (options.path != "-") {
    output.note("{} of {} written to {}", counted(*keys, "key"), options.keyspace, options.path);
  }
  return output;
}

}  // namespace

Command export_command() {
  Command command({.name = "export",
                   .group = HelpGroup::use_the_store,
                   .position = 180,
                   .summary = "Export a keyspace as JSON Lines or CSV",
                   .example = "rift export --ks bank --file bank.csv"});
  auto& options = command.runs(run_export);
  add_keyspace(command, options.keyspace);
  add_target(command, options.target);
  command.add("--file", options.path, "Output file; - is standard output").shows_default().not_empty("stdout");
  command.add("--format", options.format, "File format (default: csv if the file name ends in .csv, otherwise jsonl)")
      .one_of({"jsonl", "csv"});
  command.add("--limit", options.limit, "Longest wait for open transactions").shows_default();
  command.add("--bom", options.has_mark, "Write a byte order mark, so that Excel recognizes UTF-8");
  return command;
}

}  // namespace rift::cli
