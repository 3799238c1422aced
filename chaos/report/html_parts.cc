#include "chaos/report/html_parts.h"

#include <fmt/core.h>

#include "base/text.h"
#include "chaos/report/figures.h"
#include "chaos/report/html_style.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

struct VerdictStyle {
  std::string_view css;
  std::string_view sign;
};

VerdictStyle style_of(check::Verdict verdict) {
  switch (verdict) {
    case check::Verdict::pass:
      return {"good", "&#10003;"};
    case check::Verdict::expected:
      return {"cost", "!"};
    case check::Verdict::fail:
    case check::Verdict::error:
      return {"bad", "&#10007;"};
    case check::Verdict::not_shown:
    case check::Verdict::inconclusive:
      return {"warn", "?"};
    case check::Verdict::skipped:
      return {"warn", "&#8211;"};
  }
  return {"bad", "&#10007;"};
}

}  // namespace

std::string row_html(const Cells& cells) {
  std::string out = "<tr>";
  for (std::size_t i = 0; i < cells.size(); ++i)
    out += i == 0 ? fmt::format("<th scope='row'>{}</th>", cells[i]) : fmt::format("<td>{}</td>", cells[i]);
  return out + "</tr>";
}

std::string table_html(std::string_view label, const Cells& heads, const std::string& rows) {
  // Only what can be focused can be scrolled with the keyboard.
  std::string out =
      fmt::format("<div class='wide' role='group' tabindex='0' aria-label='{}'><table><thead><tr>", escaped(label));
  for (const std::string& head : heads) out += fmt::format("<th scope='col'>{}</th>", head);
  return out + "</tr></thead><tbody>" + rows + "</tbody></table></div>";
}

std::string picture_html(std::string_view label, const std::string& svg) {
  return fmt::format("<div class='wide' role='group' tabindex='0' aria-label='{}'>{}</div>", escaped(label), svg);
}

std::string details_html(std::string_view summary, const std::string& content) {
  return fmt::format("<details><summary>{}</summary>{}</details>", summary, content);
}

std::string section_html(std::string_view headline, const std::string& content) {
  return fmt::format("<section class='card'><h2>{}</h2>{}</section>", headline, content);
}

std::string folded_html(std::string_view headline, const std::string& content) {
  return fmt::format("<details class='card'><summary>{}</summary>{}</details>", headline, content);
}

std::string chip_html(check::Verdict verdict, std::string_view remark) {
  const VerdictStyle style = style_of(verdict);
  return fmt::format("<span class='chip {}'>{} {}{}{}</span>", style.css, style.sign, to_string(verdict),
                     remark.empty() ? "" : " ", remark);
}

std::string chip_html(const check::Row& row) {
  return chip_html(row.verdict, row.verdict == check::Verdict::expected ? anomaly_of(row) : "");
}

std::string keyspace_html(const check::Row& row) {
  return fmt::format("{} <small>{}</small>", escaped(mode_label(row)), escaped(row.keyspace, 64));
}

std::string promise_html(const Promise& promise) {
  const std::string_view sign = promise.seen == Seen::held     ? "&#10003;"
                                : promise.seen == Seen::broken ? "&#10007;"
                                                               : "?";
  // What was not promised may break.
  const std::string_view css = promise.seen == Seen::held     ? "good"
                               : promise.seen == Seen::broken ? (promise.is_made ? "bad" : "warn")
                                                              : "warn";
  return fmt::format("<span class='{}'>{} {}</span> <small>{}{}{}</small>", css, sign, to_string(promise.seen),
                     promise.is_made ? "guaranteed" : "not guaranteed", promise.why.empty() ? "" : "; ",
                     escaped(promise.why));
}

std::string page_html(std::string_view subject, const Story& story, const std::string& content) {
  return fmt::format(
      "<!doctype html><html lang='en'><head><meta charset='utf-8'>"
      "<meta http-equiv='Content-Security-Policy' content=\"default-src 'none'; style-src 'unsafe-inline'\">"
      "<meta name='viewport' content='width=device-width,initial-scale=1'><title>{0}: {1}</title>"
      "<style>{2}</style></head><body>{3}<main>"
      "<p class='top'><span><b>{0}</b> &middot; {4}</span><span>{1}</span></p>{5}</main></body></html>\n",
      escaped(subject), escaped(story.title.empty() ? story.name : story.title, 200), html_style, patterns_svg(),
      escaped(story.name, 64), content);
}

std::string more_html(std::size_t shown, std::size_t all) {
  return all <= shown ? "" : fmt::format("<p class='more'>and {} more: see results.json</p>", grouped(all - shown));
}

}  // namespace rift::chaos::report
