// The cart story at the top of report.html. The picture is that of lab/page/story_picture.js.
#include <fmt/core.h>

#include "chaos/report/cart_pages.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::array<int, 3> server_centres = {44, 168, 316};

Html server_svg(const CartPanel& panel, std::size_t index) {
  const int x = server_centres.at(index);
  Html out = markup(
      "<rect class='server' x='{}' y='64' width='84' height='90' rx='9'/><text class='head' x='{}' y='80'>n{}</text>",
      x - 42, x, index + 1);
  int y = 80;
  const auto add = [&](const experiment::Cart& items, std::string_view css) {
    for (const std::string& item : items)
      out += markup("<text class='{}' x='{}' y='{}'>{}</text>", css, x, y += 21, item);
  };
  add(panel.step.copies.at(index), "item");
  add(panel.lost.at(index), "item gone");
  return out;
}

Html client_svg(std::string_view name, int x) {
  return markup(
      "<rect class='client' x='{}' y='20' width='68' height='24' rx='12'/><text class='node' x='{}' y='37'>{}</text>",
      x - 34, x, name);
}

Html cart_panel_html(const CartPanel& panel) {
  Html picture =
      markup("<path class='arrow' d='M44 44V104H168M316 44V104'/><path class='arrow{}' d='M168 104H316V166H44V104'/>",
             panel.is_cut ? " broken" : "");
  if (panel.is_cut) picture += "<path class='strike' d='M242 22l6 24-12 26 12 26-12 26 12 26-6 26'/>";
  picture += client_svg("phone", server_centres.front()) + client_svg("laptop", server_centres.back());
  std::string label = panel.is_cut ? "n3 is cut off." : "";
  for (std::size_t i = 0; i < server_centres.size(); ++i) {
    picture += server_svg(panel, i);
    label += fmt::format(" n{} has {}.", i + 1, listed(panel.step.copies.at(i)));
  }
  const bool is_phone = panel.client == experiment::phone_node;
  picture += markup("<text class='reply {}{}' x='{}' y='13'>{}</text>", to_string(panel.reply), is_phone ? "" : " end",
                    is_phone ? 6 : 354, panel.reply_words);
  return markup(
      "<figure><figcaption>{}</figcaption><svg viewBox='0 0 360 180' role='img' "
      "aria-label='{}'>{}</svg><p>{}</p></figure>",
      panel.name, label, picture, panel.caption);
}

Html theorem_item_html(const experiment::CartStory& story) {
  Html out = markup("<li><h2>The CAP theorem</h2><p>{}</p>", cap_theorem);
  for (const auto& [word, meaning] : cap_letters) out += markup("<p><b>{}.</b> {}</p>", word, meaning);
  Table costs = titled("Costs in the story", {"store", "refused", "stale reads", "lost items", "gave up"});
  for (const CartTally& it : cart_tallies(story)) costs.add({it.name, it.refused, it.stale, it.lost, it.gave_up});
  return out + table::html(costs) + "</li>";
}

}  // namespace

Html cart_story_html(const experiment::CartStory& story) {
  Html items;
  for (const CartPage& page : cart_pages(story)) {
    items += markup("<li><h2>{}</h2><p>{}</p><div>{}{}</div></li>", page.title, page.text,
                    cart_panel_html(page.panels[0]), cart_panel_html(page.panels[1]));
  }
  return markup(
      "<h1>The CAP theorem, with one cart</h1><p>Every value below was read from three real nodes. "
      "<a href='#load'>The same under load</a> follows.</p><ol class='cart-story'>{}{}</ol>",
      items, theorem_item_html(story));
}

}  // namespace rift::chaos::report
