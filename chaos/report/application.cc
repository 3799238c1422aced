#include "chaos/report/application.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/printable.h"
#include "chaos/report/figures.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t application_width = 78;
constexpr std::size_t transcript_lines_max = 20;
constexpr std::size_t transcript_bytes_max = 4000;

// A program explains its failure last.
std::string end_of_output(std::string_view output) {
  output = output.substr(0, output.find_last_not_of("\r\n") + 1);
  std::size_t from = output.size();
  for (std::size_t lines = 0; from > 0 && output.size() - from < transcript_bytes_max; --from) {
    if (output[from - 1] == '\n' && ++lines == transcript_lines_max) break;
  }
  return (from == 0 ? "" : "...\n") + std::string(output.substr(from));
}

std::string indented_lines(std::string text) {
  std::ranges::replace(text, '\t', ' ');
  std::erase(text, '\r');
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    out += ended_line("    " + printable(line, line.size()));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
  }
  return out;
}

std::string prompted_command(const check::ApplicationVerdict& application) {
  return !application.has_check_run ? "" : fmt::format("$ {}", shortened(application.command, transcript_bytes_max));
}

}  // namespace

std::string transcript_of(const check::ApplicationVerdict& application) {
  return indented_lines(prompted_command(application)) + indented_lines(end_of_output(application.output));
}

std::string application_text(const Story& story, const TableOptions& options) {
  if (!story.results.application) return {};
  const check::ApplicationVerdict& application = *story.results.application;
  Table verdict{.columns = {{}, {}}, .is_trimmed = true};
  verdict.add({fmt::format("Application on {}:", story.store()), verdict_cell(application.verdict, options)});
  std::string text = terminal(verdict);
  for (const std::string& reason : application.reasons)
    text += "  " + wrapped(printable(reason), application_width - 2, 2) + '\n';
  return text + transcript_of(application);
}

Html application_html(const Story& story) {
  if (!story.results.application) return {};
  const check::ApplicationVerdict& application = *story.results.application;
  Html content;
  for (const std::string& reason : application.reasons) content += markup("<p>{}</p>", capitalized(reason));
  const Html lines =
      excerpt_lines(prompted_command(application), table::whole) + excerpt_lines(application.output, table::whole);
  if (!lines.empty()) content += markup("<pre tabindex='0'>{}</pre>", lines);
  return markup("<section class='card say application'><h2>Application <small>on {}</small>{}</h2>{}</section>",
                story.store(), chip_html(application.verdict), content);
}

}  // namespace rift::chaos::report
