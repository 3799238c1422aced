// A description of a command, as the parser, the help and the console use it.
#include "cli/command/command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/command/help.h"
#include "cli/command/parser.h"
#include "tests/unit/cli/run_rift.h"

namespace rift::cli {
namespace {

using testing::HasSubstr;

struct BrewOptions {
  std::string tea;
  std::uint32_t cups = 2;
  std::optional<std::string> note;
  std::string size = "small";
  Words extras;
  bool is_iced = false;
};

Output brew(const BrewOptions& options, const Console&) {
  Output output(Json{{"tea", options.tea},
                     {"cups", options.cups},
                     {"note", options.note},
                     {"size", options.size},
                     {"extras", options.extras},
                     {"iced", options.is_iced}});
  output.line("{} cups of {}", options.cups, options.tea);
  output.note("careful");
  output.warn("out of milk");
  output.exit = Exit::not_done;
  return output;
}

Command kitchen() {
  Command command({.name = "brew", .summary = "Brew tea", .example = "rift brew green"});
  auto& options = command.runs(brew);
  command.add("tea", options.tea, "Kind of tea").required();
  command.add("--cups", options.cups, "Number of cups").between(1, 9).shows_default();
  command.add("--note", options.note, "For the waiter");
  command.add("--size", options.size, "Size of a cup").one_of({"small", "large"});
  command.add("--with", options.extras, "Extras").comma_separated().one_word().not_empty("nothing");
  command.add("--iced", options.is_iced, "Serve it cold").excludes("--with");
  command.add_format();
  Command program({.name = "", .summary = "A kitchen"});
  program.subcommands.push_back(std::move(command));
  return program;
}

Ran run_kitchen(const Words& words) {
  Command program = kitchen();
  const Parsed parsed = parse_command_line(program, words);
  if (parsed.error) return {.exit = 1, .out = "", .err = parsed.error->why};
  const Console console(parsed.format);
  testing::internal::CaptureStdout();
  testing::internal::CaptureStderr();
  const Exit exit = console.print(parsed.command->run(console));
  std::fflush(stdout);
  const std::string out = testing::internal::GetCapturedStdout();
  return {.exit = static_cast<int>(exit), .out = out, .err = testing::internal::GetCapturedStderr()};
}

TEST(Command, PrintsOnlyTheFormatThatWasAskedFor) {
  const Ran text = run_kitchen({"brew", "green"});
  EXPECT_EQ(text.out, "2 cups of green\n");
  EXPECT_EQ(text.err, "careful\nout of milk\n");
  EXPECT_EQ(text.exit, 2);
  const Ran json = run_kitchen({"brew", "green", "-o", "json"});
  EXPECT_EQ(json.out, R"({"tea":"green","cups":2,"note":null,"size":"small","extras":[],"iced":false})"
                      "\n");
  EXPECT_EQ(json.err, "out of milk\n");
  EXPECT_EQ(json.exit, 2);
}

TEST(Command, StoresEachFlagAndTellsAnEmptyValueFromNone) {
  const Ran ran =
      run_kitchen({"brew", "--with", "milk,honey", "-hot tea", "--note", "", "--size", "LARGE", "--cups=9", "-ojson"});
  EXPECT_THAT(ran.out, HasSubstr(R"("-hot tea","cups":9,"note":"","size":"large","extras":["milk","honey"])"));
}

TEST(Command, RefusesWhatItsDescriptionForbids) {
  EXPECT_THAT(run_kitchen({"brew"}).err, HasSubstr("tea is required"));
  EXPECT_THAT(run_kitchen({"brew", "green", "--cups", "10"}).err, HasSubstr("not in range"));
  EXPECT_THAT(run_kitchen({"brew", "green", "--size", "huge"}).err, HasSubstr("huge not in {small,large}"));
  EXPECT_THAT(run_kitchen({"brew", "green", "--with", ""}).err, HasSubstr("is a variable not set?"));
  EXPECT_THAT(run_kitchen({"brew", "green", "--with", "milk", "--iced"}).err, HasSubstr("excludes"));
  EXPECT_EQ(run_kitchen({"brew", "green", "black"}).err, "unexpected argument: 'black'");
}

TEST(Command, HasTheHelpThatItsDescriptionGives) {
  const std::string help = help_page(kitchen().subcommands.front());
  for (const char* part :
       {"Brew tea\nUsage: rift brew [OPTIONS] tea\n", "--cups UINT:INT in [1 - 9]=2", "--size TEXT:{small,large}",
        "--with TEXT ... Excludes: --iced", "--iced Excludes: --with", "\nExample:  rift brew green\n"})
    EXPECT_THAT(help, HasSubstr(part));
}

// `--all` makes the key optional only as a flag.
TEST(Del, NeedsAKeyIfAllIsOnlyAValue) {
  for (const Words& words :
       {Words{"del", "--ks", "bank", "--range", "--all"}, Words{"del", "--ks", "bank", "--all=false"}}) {
    const Ran ran = without_cluster(words);
    EXPECT_EQ(ran.exit, 1);
    EXPECT_THAT(ran.err, HasSubstr("key is required"));
  }
}

TEST(Json, ReadsWhatIsMissingOrOfAnotherTypeAsEmpty) {
  const Json document = Json::parse(R"({"ok":true,"nodes":[{"node":"n1"}],"count":3})");
  EXPECT_TRUE(document["ok"].is_true());
  EXPECT_EQ(document["nodes"].elements().at(0)["node"].text(), "n1");
  EXPECT_EQ(document["count"].number(), 3);
  EXPECT_EQ(document["count"].text(), "");
  EXPECT_TRUE(document["count"]["below"].is_null());
  EXPECT_TRUE(document["missing"].elements().empty());
  EXPECT_TRUE(Json::parse("{broken").is_null());
}

TEST(Json, ReplacesBytesThatAreNotUtf8) { EXPECT_EQ(Json("a\xFF").dump(), "\"a\xEF\xBF\xBD\""); }

}  // namespace
}  // namespace rift::cli
