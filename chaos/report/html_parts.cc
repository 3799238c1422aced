#include "chaos/report/html_parts.h"

#include <fmt/core.h>

#include "base/text.h"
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
      return {"note", "&#10003;"};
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

std::string details_html(std::string_view summary, const std::string& content) {
  return fmt::format("<details><summary>{}</summary>{}</details>", summary, content);
}

std::string section_html(std::string_view headline, const std::string& content) {
  return fmt::format("<section class='card'><h2>{}</h2>{}</section>", headline, content);
}

std::string chip_html(check::Verdict verdict) {
  const VerdictStyle style = style_of(verdict);
  return fmt::format("<span class='chip {}'>{} {}</span>", style.css, style.sign, to_string(verdict));
}

std::string more_html(std::size_t shown, std::size_t all) {
  return all <= shown ? "" : fmt::format("<p class='more'>and {} more: see results.json</p>", grouped(all - shown));
}

}  // namespace rift::chaos::report
