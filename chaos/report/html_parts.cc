#include "chaos/report/html_parts.h"

#include "base/text.h"
#include "chaos/report/figures.h"
#include "chaos/report/html_style.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr Literal tick = "&#10003;";
constexpr Literal cross = "&#10007;";

struct VerdictStyle {
  std::string_view css;
  Literal sign;
};

VerdictStyle style_of(check::Verdict verdict) {
  switch (verdict) {
    case check::Verdict::pass:
      return {"good", tick};
    case check::Verdict::expected:
      return {"cost", "!"};
    case check::Verdict::fail:
    case check::Verdict::error:
      return {"bad", cross};
    case check::Verdict::not_shown:
    case check::Verdict::inconclusive:
      return {"warn", "?"};
    case check::Verdict::skipped:
      return {"warn", "&#8211;"};
  }
  return {"bad", cross};
}

}  // namespace

Html details_html(std::string_view summary, const Html& content) {
  return markup("<details><summary>{}</summary>{}</details>", summary, content);
}

Html section_html(std::string_view headline, const Html& content) {
  return markup("<section class='card'><h2>{}</h2>{}</section>", headline, content);
}

Html folded_html(std::string_view headline, const Html& content) {
  return markup("<details class='card'><summary>{}</summary>{}</details>", headline, content);
}

Html chip_html(check::Verdict verdict, std::string_view remark) {
  const VerdictStyle style = style_of(verdict);
  return markup("<span class='chip {}'>{} {}{}{}</span>", style.css, style.sign, to_string(verdict),
                remark.empty() ? "" : " ", remark);
}

Html chip_html(const check::Row& row) {
  return chip_html(row.verdict, row.verdict == check::Verdict::expected ? anomaly_of(row) : "");
}

Html keyspace_html(const check::Row& row) {
  return markup("{} <small>{}</small>", mode_label(row), excerpt(row.keyspace, 64));
}

Html promise_html(const Promise& promise) {
  const bool has_held = promise.seen == Seen::held;
  const bool is_broken = promise.seen == Seen::broken;
  const Literal sign = has_held ? tick : is_broken ? cross : Literal("?");
  // What was not promised may break.
  const std::string_view css = has_held ? "good" : is_broken && promise.is_made ? "bad" : "warn";
  return markup("<span class='{}'>{} {}</span> <small>{}{}{}</small>", css, sign, to_string(promise.seen),
                promise.is_made ? "guaranteed" : "not guaranteed", promise.why.empty() ? "" : "; ", promise.why);
}

Html key_html(std::string_view css, std::string_view meaning) {
  return markup(
      "<span><svg width='14' height='11' aria-hidden='true'><rect width='14' height='11' class='{}'/></svg>{}</span>",
      css, meaning);
}

std::string page_html(std::string_view subject, const Story& story, const Html& content) {
  const Html page = markup(
      "<!doctype html><html lang='en'><head><meta charset='utf-8'>"
      "<meta http-equiv='Content-Security-Policy' content=\"default-src 'none'; style-src 'unsafe-inline'\">"
      "<meta name='viewport' content='width=device-width,initial-scale=1'><title>{0}: {1}</title>"
      "<style>{2}</style></head><body>{3}<main>"
      "<p class='top'><span><b>{0}</b> &middot; {4}</span><span>{1}</span></p>{5}</main></body></html>\n",
      subject, excerpt(story.title.empty() ? story.name : story.title, 200), html_style, patterns_svg(),
      excerpt(story.name, 64), content);
  return page.str();
}

Html more_html(std::size_t shown, std::size_t all) {
  return all <= shown ? Html() : markup("<p class='more'>and {} more: see results.json</p>", grouped(all - shown));
}

}  // namespace rift::chaos::report
