// The cart story for a terminal: one line for each store, with a bar where the network is cut.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "chaos/report/cart_pages.h"
#include "chaos/report/layout.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t cart_text_width = 78;
constexpr std::size_t cart_text_indent = 3;

std::string paragraph(const std::string& text, std::size_t margin) {
  return std::string(margin, ' ') + wrapped(text, cart_text_width - margin, margin) + '\n';
}

std::string copies_line(const CartPanel& panel) {
  const auto copy = [&](std::size_t i) {
    return fmt::format("n{} [{}]", i + 1, fmt::join(panel.step.copies.at(i), " "));
  };
  return fmt::format("{} --- {} {} {}", copy(0), copy(1), panel.is_cut ? "-X-" : "---", copy(2));
}

// A long name gets a line of its own.
std::string panel_text(const CartPanel& panel) {
  constexpr std::size_t name_width = 10;
  const bool fits = panel.name.size() < name_width;
  const std::size_t margin = cart_text_indent + (fits ? name_width : 2);
  const std::string head = fits ? fitted(panel.name, name_width) : fmt::format("{}\n{:{}}", panel.name, "", margin);
  const std::string line = fmt::format("{:{}}{}{}\n", "", cart_text_indent, head, copies_line(panel));
  return line + (panel.caption.empty() ? "" : paragraph(panel.caption, margin));
}

}  // namespace

std::string cart_story_text(const experiment::CartStory& story) {
  std::string text;
  std::size_t number = 0;
  for (const CartPage& page : cart_pages(story)) {
    text += fmt::format("{}. {}\n{}", ++number, page.title, paragraph(page.text, cart_text_indent));
    text += panel_text(page.panels[0]) + panel_text(page.panels[1]) + '\n';
  }
  return text + fmt::format("{}. The CAP theorem\n{}", ++number, paragraph(std::string(cap_theorem), cart_text_indent));
}

}  // namespace rift::chaos::report
