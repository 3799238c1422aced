#include <string>
#include <string_view>
#include <type_traits>

#include <gtest/gtest.h>

#include "table/html.h"
#include "table/table.h"

namespace rift::table {
namespace {

template <class Text>
constexpr bool becomes_markup = std::is_constructible_v<Html, Text> || std::is_assignable_v<Html&, Text> ||
                                requires(Html html, Text text) {
  html += text;
}
|| requires(Html html, Text text) { html + text; }
|| requires(Text text) { markup(text); };
static_assert(becomes_markup<Literal>);
static_assert(!becomes_markup<std::string>);
static_assert(!becomes_markup<std::string_view>);
static_assert(!std::is_convertible_v<const char*, Html>);
static_assert(!std::is_convertible_v<Html, std::string>);  // which markup() would escape again

TEST(Markup, EscapesEveryKindOfText) {
  const std::string text = "<a b='c'>\"&";
  const std::string shown = "&lt;a b=&#39;c&#39;&gt;&quot;&amp;";
  EXPECT_EQ(markup("<p>{}</p>", text).str(), "<p>" + shown + "</p>");
  EXPECT_EQ(markup("{}{}", std::string_view(text), text.c_str()).str(), shown + shown);
  EXPECT_EQ(markup("{}{}", "<b>", "{}").str(), "&lt;b&gt;{}");
  static_assert(!Number<char>);
}

TEST(Markup, KeepsMarkupAndNumbers) {
  const Html inner = markup("<b>{}</b>", "a&b");
  EXPECT_EQ((markup("<p x='{:.1f}'>{}", 0.25 + 1, inner) + "</p>").str(), "<p x='1.2'><b>a&amp;b</b></p>");
}

TEST(Markup, LimitsTextAndReplacesWhatIsNotPrintable) {
  EXPECT_EQ(markup("{}", std::string(401, 'a')).str(), std::string(400, 'a') + "…");
  EXPECT_EQ(excerpt(std::string(401, 'a'), whole).str(), std::string(401, 'a'));
  EXPECT_EQ(excerpt("<<<", 2).str(), "&lt;&lt;…");
  EXPECT_EQ(excerpt("a\x1b\xFF").str(), "a\xEF\xBF\xBD\xEF\xBF\xBD");
  EXPECT_EQ(excerpt_lines("<\ta\r\nbcd", 7).str(), "&lt; a\nbc\n…");
}

Table hostile_table() {
  Table table = titled("it's", {"<key>", "lost\nwrites"});
  table.add({"a|b\n*<i>", Cell("3", markup("<b>{}</b>", 3))});
  return table;
}

TEST(TableOnAPage, HtmlEscapesTheTitleTheHeadsAndTheCells) {
  EXPECT_EQ(html(hostile_table()).str(),
            "<div class='wide' role='group' tabindex='0' aria-label='it&#39;s'><table><thead><tr>"
            "<th scope='col'>&lt;key&gt;</th><th scope='col'>lost writes</th></tr></thead><tbody><tr>"
            "<th scope='row'>a|b\xEF\xBF\xBD*&lt;i&gt;</th><td><b>3</b></td></tr></tbody></table></div>");
}

TEST(TableOnAPage, MarkdownKeepsEachCellInItsPlace) {
  EXPECT_EQ(markdown(hostile_table()),
            "| &lt;key> | lost writes |\n"
            "| --- | --- |\n"
            "| a\\|b \\*&lt;i> | 3 |\n");
}

}  // namespace
}  // namespace rift::table
