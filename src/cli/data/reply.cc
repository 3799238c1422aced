#include "cli/data/reply.h"

#include <algorithm>
#include <map>
#include <span>

#include <fmt/core.h>

#include "base/node_list.h"
#include "cli/data/context_text.h"
#include "cli/data/read_text.h"
#include "cli/data/reply_json.h"
#include "client/collection.h"
#include "kv/map_age.h"
#include "kv/token.h"

namespace rift::cli {
namespace {

constexpr Duration map_age_shown = std::chrono::seconds(10);

bool has_siblings(const Boxed<Collection>& collection) {
  return !client::is_one_value(collection) && !client::is_set(*collection);
}

bool has_break(const Bytes& bytes) { return bytes.view().find('\n') != ByteView::npos; }

std::span<const Bytes> values_of(const Item& item) {
  return client::is_one_value(item.collection) ? std::span(&item.value, 1) : std::span(item.collection->values);
}

// The flags of `rift keyspace create` that chose these teaching options.
std::vector<std::string> options_of(const Teaching& teaching) {
  std::vector<std::string> names;
  if (teaching.sloppy) names.emplace_back("--sloppy");
  if (teaching.wall_clock) names.emplace_back("--clock wall");
  if (teaching.no_durability) names.emplace_back("--durability none");
  if (teaching.grace) names.emplace_back("--purge grace");
  return names;
}

bool is_below_level(const Response& response) {
  return response.outcome == Outcome::done && response.receipt.asked != Level::unspecified &&
         is_weaker(response.receipt.reached, response.receipt.asked);
}

std::string receipt_line(const Show& show, const Response& response) {
  const Receipt& receipt = response.receipt;
  std::string text = receipt.reached == Level::unspecified ? "" : fmt::format("level {}", to_string(receipt.reached));
  const bool is_raised = receipt.asked != Level::unspecified && is_weaker(receipt.asked, receipt.reached);
  if (is_raised) text += fmt::format(" (requested {})", to_string(receipt.asked));
  if (!receipt.region.empty()) text += "   served in region " + for_stdout(std::string_view(receipt.region));
  if (!receipt.acknowledged_by.empty())
    text += fmt::format("   acknowledged by {}", names_of(receipt.acknowledged_by, ", "));
  if (!receipt.stand_ins.empty()) text += fmt::format("   fallback replicas: {}", names_of(receipt.stand_ins, ", "));
  if (response.version.modify_revision.value() != 0) {
    text += fmt::format("   revision {}", response.version.modify_revision.value());
  }
  if (response.version.hlc != 0 && show.with_hlc) text += fmt::format("   hlc {}", response.version.hlc);
  if (response.version.hlc != 0) text += "   read token " + token_text(response.version);
  if (!receipt.hinted.empty()) {
    text += fmt::format("   hints stored for {}", names_of(receipt.hinted, ", "));
  } else if (receipt.hints_left != 0) {
    text += fmt::format("   pending hints: {}", receipt.hints_left);
  }
  if (receipt.superseded) text += "   superseded by a newer version";
  if (receipt.superseded && receipt.superseded_by != Version{}) {
    const Version& winner = receipt.superseded_by;
    text += fmt::format(" ({}written by {})", show.with_hlc ? fmt::format("hlc {}, ", winner.hlc) : "",
                        to_string(winner.dot_node));
  }
  if (receipt.duplicate) text += "   duplicate request, already applied";
  return text;
}

// What a reader must know before trusting the answer.
void add_caveats(Output& output, const Show& show, const Receipt& receipt) {
  if (const std::string staleness = staleness_text(receipt); !staleness.empty()) {
    output.note("{}", staleness);
    if (show.advises_level) output.note("{}", staleness_advice(receipt));
  }
  if (receipt.degraded)
    output.note("degraded: this response has a weaker guarantee than the requested consistency level");
  for (const std::string& name : options_of(receipt.teaching))
    output.note("teaching keyspace: {} deliberately weakens the guarantees of this keyspace", name);
  if (receipt.map_age >= map_age_shown) output.note("the node's cluster map {}", describe_map_age(receipt.map_age));
}

// Key and value are separated by a tab, as `cut -f` expects. Each sibling and each element of a set
// gets a line.
void add_items(Output& output, const std::vector<Item>& items, bool keys_only) {
  const auto is_ambiguous = [&](const Item& item) {
    return item.found && (has_break(item.key) || (!keys_only && std::ranges::any_of(values_of(item), has_break)));
  };
  if (std::ranges::any_of(items, is_ambiguous))
    output.note("a key or value contains a line break; use -o json for unambiguous output");
  if (!keys_only && std::ranges::any_of(items, has_siblings, &Item::collection))
    output.note(
        "a key has several siblings (concurrent values), printed one per line; rift get or -o json shows their "
        "context");
  for (const Item& item : items) {
    if (!item.found) {
      output.note("{}\tabsent", item.key.view());
    } else if (keys_only) {
      output.line("{}", for_stdout(item.key));
    } else {
      for (const Bytes& value : values_of(item)) output.line("{}\t{}", for_stdout(item.key), for_stdout(value));
    }
  }
}

void add_values(Output& output, const Collection& collection) {
  const std::vector<Bytes>& values = collection.values;
  if (!client::is_set(collection)) {
    output.note("{} siblings (concurrent values), oldest first; use put --context to replace them with one value",
                values.size());
  }
  if (std::ranges::any_of(values, has_break))
    output.note("a value contains a line break; use -o json for unambiguous output");
  for (const Bytes& value : values) output.line("{}", for_stdout(value));
}

Output value_text(Format format, const Show& show, const Response& response) {
  const std::string_view value = response.value.view();
  Output output;
  if (!response.found && show.value != ValueShown::always) {
    output.note("absent");
  } else if (!client::is_one_value(response.collection)) {
    add_values(output, *response.collection);
  } else if (show.value_file.empty()) {
    output.text(format == Format::raw ? std::string(value) : for_stdout(value) + "\n");
  } else {
    output.line("DONE   {} bytes written to {}   {:.1f} ms", value.size(), show.value_file, to_milliseconds(show.took));
  }
  if (response.collection && !client::is_set(*response.collection))
    output.note("context {}", context_text(response.collection->context.view()));
  if (response.receipt.duplicate) output.note("duplicate request: the increment was already applied");
  return output;
}

Output summary_text(const Show& show, const Response& response) {
  Output output;
  const std::string summary = response.results ? show.summary : receipt_line(show, response);
  if (!response.results || !summary.empty()) output.line("DONE   {}   {:.1f} ms", summary, to_milliseconds(show.took));
  if (response.results) add_items(output, response.results->items, show.keys_only);
  return output;
}

Output done_text(Format format, const Show& show, const Response& response) {
  Output output = show.is_read ? value_text(format, show, response) : summary_text(show, response);
  if (is_below_level(response)) {
    output.note("consistency level {} was requested, but only {} was reached{}{}", to_string(response.receipt.asked),
                to_string(response.receipt.reached), response.why.empty() ? "" : ": ", response.why);
  }
  if (show.with_token && show.is_read && response.version.hlc != 0)
    output.note("token {}", token_text(response.version));
  if (!show.is_next_page) add_caveats(output, show, response.receipt);
  // A script could take the lines of several siblings for one value.
  output.exit = has_siblings(response.collection) ? Exit::not_done : exit_of(response);
  return output;
}

Output failure_text(const Show& show, const Response& response) {
  Output output(exit_of(response));
  output.note("{}   {}   after {:.0f} ms", outcome_word(response.outcome), to_string(response.code),
              to_milliseconds(show.took));
  if (response.code == Code::condition_failed) output.note("  seen  {}", seen_text(response));
  if (!response.why.empty()) output.note("  why   {}", response.why);
  if (!response.hint.empty()) output.note("  hint  {}", with_level_flags(response.hint));
  return output;
}

}  // namespace

Output reply_output(const Console& console, const Show& show, const Response& response) {
  if (console.is_json()) return Output(exit_of(response)).json(reply_json(show, response));
  return response.outcome == Outcome::done ? done_text(console.format(), show, response) : failure_text(show, response);
}

Exit exit_of(const Response& response) {
  if (response.code == Code::unreachable) return Exit::unreachable;
  switch (response.outcome) {
    case Outcome::done:
      return Exit::done;
    case Outcome::not_done:
      return Exit::not_done;
    case Outcome::unknown:
      return Exit::unknown;
  }
  return Exit::unknown;
}

std::string with_level_flags(std::string_view hint) {
  static const std::map<std::string_view, std::string_view> flags = {{"ONE", "--level one"},
                                                                     {"MAJORITY", "--level majority"},
                                                                     {"ALL", "--level all"},
                                                                     {"LOCAL_MAJORITY", "--level local_majority"},
                                                                     {"EACH_MAJORITY", "--level each_majority"}};
  std::string text;
  while (!hint.empty()) {
    const std::size_t end = std::min(hint.find_first_of(" ,.;:()`'"), hint.size());
    const auto found = flags.find(hint.substr(0, end));
    for (const std::string_view noun : {"consistency level ", "level "}) {  // the flag says that
      if (found != flags.end() && text.ends_with(noun)) text.resize(text.size() - noun.size());
    }
    text += found == flags.end() ? hint.substr(0, end) : found->second;
    if (end < hint.size()) text += hint[end];
    hint.remove_prefix(std::min(end + 1, hint.size()));
  }
  return text;
}

}  // namespace rift::cli
