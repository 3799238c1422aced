#include "pairs/pair_file.h"

#include <chrono>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/cluster/folder.h"

namespace rift::pairs {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

using Pairs = std::vector<std::pair<std::string, std::string>>;

class PairFileTest : public testing::Test {
 protected:
  Result<PairFile> open(const std::string& name, const std::string& text, bool is_exact = false) const {
    return PairFile::open({.path = folder_.write(name, text), .is_exact = is_exact}, "");
  }
  static Result<Pairs> read(Result<PairFile> file) {
    if (!file) return Failed(file.error());
    Pairs pairs;
    while (auto pair = TRY(file->next())) pairs.emplace_back(pair->key, pair->value);
    return pairs;
  }
  Pairs pairs(const std::string& name, const std::string& text, bool is_exact = false) const {
    const auto read_pairs = read(open(name, text, is_exact));
    EXPECT_TRUE(read_pairs.has_value()) << text << ": " << read_pairs.error().detail;
    return read_pairs.value_or(Pairs());
  }
  std::string refusal(const std::string& name, const std::string& text, bool is_exact = false) const {
    const auto refused = read(open(name, text, is_exact));
    EXPECT_FALSE(refused.has_value()) << text;
    return refused ? "" : refused.error().detail;
  }

  cluster::test::Folder folder_;
};

const Pairs two = {{"a", "1"}, {"b", "x, y"}};

TEST_F(PairFileTest, LinesKeepEveryByteOfAValue) {
  EXPECT_EQ(pairs("pairs", "a=1\n\nb= =x \n  \nc="), (Pairs{{"a", "1"}, {"b", " =x "}, {"c", ""}}));
  EXPECT_EQ(pairs("pairs",
                  "\xEF\xBB\xBF"
                  "a=1\r\nb=x, y\r\n"),
            two);
  EXPECT_EQ(pairs("pairs", "a=1\rb=x, y\r"), two);
}

TEST_F(PairFileTest, LinesWithALikelyMistakeAreRefusedUnlessTheyAreMeant) {
  struct Case {
    std::string text;
    std::string why;
    Pairs exact;
  };
  for (const Case& mistake : std::vector<Case>{
           {"a=1\nx = 1\n",
            "pairs:2: the key 'x ' begins or ends with whitespace; use --exact",
            {{"a", "1"}, {"x ", " 1"}}},
           {"\n# note = x\n", "pairs:2: the line begins with #, but comments are not supported", {{"# note ", " x"}}},
           {"a=1\r\nb=2\n",
            "pairs:1: this line contains a stray carriage return (CR); use consistent line endings",
            {{"a", "1\r"}, {"b", "2"}}},
           {"a=Zo\xEB\n", "pairs:1: byte 5 of the line is 0xEB", {{"a", "Zo\xEB"}}}}) {
    EXPECT_THAT(refusal("pairs", mistake.text), HasSubstr(mistake.why));
    EXPECT_EQ(pairs("pairs", mistake.text, /*is_exact=*/true), mistake.exact);
  }
  EXPECT_THAT(refusal("pairs", "a=1\nb\n"), HasSubstr("pairs:2: 'b' is not a KEY=VALUE pair"));
  EXPECT_THAT(refusal("pairs", "=1\n"), HasSubstr("pairs:1: the key is empty"));
}

TEST_F(PairFileTest, AnExportIsKnownWithoutAName) {
  EXPECT_EQ(pairs("piped", R"({"key":"k","value":"a=b"})"), (Pairs{{"k", "a=b"}}));
  EXPECT_EQ(pairs("piped", R"({"key_base64":"/w==","value":"v"})"), (Pairs{{"\xFF", "v"}}));
  EXPECT_EQ(pairs("piped", "key,value,ttl\r\nk,a=b,\r\n"), (Pairs{{"k", "a=b"}}));
}

TEST_F(PairFileTest, TellsOfBlanksThatItStores) {
  PairFile file = MUST(open("pairs", "a=1\nb=2 \nc= 3\n"));
  while (MUST(file.next())) continue;
  EXPECT_THAT(
      file.remarks(),
      ElementsAre(HasSubstr(
          "pairs:2: a value begins or ends with whitespace and is stored unchanged (such values in this file: 2)")));
  ASSERT_TRUE(file.rewind().has_value());
  EXPECT_THAT(file.remarks(), IsEmpty());
  EXPECT_EQ(MUST(file.next())->key, "a");
}

TEST_F(PairFileTest, CsvIsReadAsSpreadsheetsWriteIt) {
  for (const std::string text : {
           "a,1\nb,\"x, y\"\n",                        // without a header
           "Key,VALUE\r\na,1\r\nb,\"x, y\"\r\n,\r\n",  // empty rows at the end
           "value;key;\n1;a;\n\"x, y\";b;\n",          // an empty column
           "sep=;\na;1\nb;x, y\n",                     // a hint for Excel
           "key\tvalue\na\t1\nb\tx, y\n",              //
           "key,value\r\na,1\nb,\"x, y\"",             // two kinds of line end
       }) {
    EXPECT_EQ(pairs("t.csv", text), two) << text;
  }
  EXPECT_EQ(pairs("t.csv", "\"q \"\"x\"\"\",\"one\r\ntwo\n\"\r\n5\" pipe,\r\n"),
            (Pairs{{"q \"x\"", "one\r\ntwo\n"}, {"5\" pipe", ""}}));
  EXPECT_EQ(pairs("t.csv", "\"a, b\n\n\"\"c\";1\nd;2\n"), (Pairs{{"a, b\n\n\"c", "1"}, {"d", "2"}}))
      << "the separator stands two lines below the beginning of the first row";
}

TEST_F(PairFileTest, CsvThatCanBeMeantInTwoWaysIsRefused) {
  EXPECT_THAT(refusal("t.csv", "a;1,5\n"), HasSubstr("t.csv:1: the column separator is ambiguous; add the line sep="));
  EXPECT_EQ(pairs("t.csv", "key;value\na;1,5\n"), (Pairs{{"a", "1,5"}}));
  EXPECT_EQ(pairs("t.csv", "sep=;\na;1,5\n"), (Pairs{{"a", "1,5"}}));
  EXPECT_THAT(refusal("t.csv", "a=1,b\n"), HasSubstr("use --format pairs or --format csv"));
  EXPECT_EQ(pairs("t.csv", "a=1\nb=x, y\n"), two) << "as every file was read before there was CSV";
}

TEST_F(PairFileTest, CsvNamesTheLineAndTheCause) {
  const auto expect = [&](const std::string& text, const std::string& why) {
    EXPECT_THAT(refusal("t.csv", text), HasSubstr(why)) << text;
  };
  expect("Stock of May,\n\nkey,value\na,1\n", "t.csv:3: a header appears after other rows");
  expect("key,amount\na,1\n", "t.csv:1: the header must have both a 'key' and a 'value' column");
  expect("key,value,Value\n", "t.csv:1: two columns are called value");
  expect("a,1,x\n", "t.csv:1: column 3 is neither key nor value; begin the file with a header");
  expect("a,1\nb\n", "t.csv:2: the row has no value");
  expect("a,1\n\"b,2\nc,3\n", "the quote that opens in line 2 is not closed");
  expect("\"a\nb;2\n", "the quote that opens in line 1 is not closed");
  expect("\"a\"b,1\n", "t.csv:1: unexpected text after a closing quote");
  expect("a, \"x\"\n", "t.csv:1: unexpected whitespace before an opening quote");
  expect("a ,1\n", "t.csv:1: the key 'a ' begins or ends with whitespace");
  expect("key,value,ttl\na,1,10\n", "t.csv:2: '10' is not a duration");
  expect("key,value,ttl\na,1,10s\nb,1,0s\n", "t.csv:3: 0s is too short");
}

TEST_F(PairFileTest, AHeaderMayNameATimeToLiveAndColumnsThatAreNotRead) {
  PairFile file = MUST(open("t.csv", "note,key,ttl,value\nx,a,10s,1\n,b,,2\n"));
  EXPECT_EQ(MUST(file.next())->ttl, std::chrono::seconds(10));
  EXPECT_EQ(MUST(file.next())->ttl, std::nullopt);
  EXPECT_FALSE(MUST(file.next()));
  EXPECT_THAT(file.remarks(), ElementsAre(HasSubstr("ignored columns or fields: note")));
  EXPECT_THAT(file.summary(), HasSubstr("3 lines of"));
  EXPECT_THAT(file.summary(), HasSubstr("read as csv with a header"));
}

TEST_F(PairFileTest, TsvHasNoQuotes) {
  EXPECT_EQ(pairs("t.TSV", "a\t1\nb\tx, y\n"), two);
  EXPECT_EQ(pairs("t.tsv", "key\tvalue\r\na\t1\r\nb\tx, y\r\n"), two);
  EXPECT_THAT(refusal("t.tsv", "a\t\"1\"\n"),
              HasSubstr("t.tsv:1: a cell begins with a quote; use --format csv to strip"));
  EXPECT_EQ(pairs("t.tsv", "a\t\"1\"\n", /*is_exact=*/true), (Pairs{{"a", "\"1\""}}));
  EXPECT_THAT(refusal("t.tsv", "a\t1\r\nb\t2\n"), HasSubstr("t.tsv:1: this line contains a stray carriage return"));
}

TEST_F(PairFileTest, JsonLinesHoldAnyValue) {
  EXPECT_EQ(pairs("t.jsonl", "{\"key\":\"a\",\"value\":1}\r\n\n{\"value\":\"x, y\",\"key\":\"b\",\"ttl\":null}"), two);
  EXPECT_EQ(pairs("t.jsonl", R"({"key_base64":"//4=","value_base64":"AGE="})"
                             "\n"
                             R"({"key":"# x ","value":"\n\u0000"})"),
            (Pairs{{"\xff\xfe", std::string("\0a", 2)}, {"# x ", std::string("\n\0", 2)}}));
  PairFile file = MUST(open("t.jsonl", R"({"key":"a","value":"1","ttl":"2m"})"));
  EXPECT_EQ(MUST(file.next())->ttl, std::chrono::minutes(2));
}

TEST_F(PairFileTest, JsonLinesNameTheLineAndTheCause) {
  const auto expect = [&](const std::string& text, const std::string& why) {
    EXPECT_THAT(refusal("t.jsonl", text), HasSubstr(why)) << text;
  };
  expect("{\"key\":1.50,\"value\":1}", "t.jsonl:1: the field 'key' is 1.50, which is not allowed; put it in quotes");
  expect("{\"key\":\"a\",\"value\":1e999}", "t.jsonl:1: a number in this object is too large; put it in quotes");
  expect("{\"key\":\"a\",\"value\":\"1\",\"ttl\":\"0s\"}", "t.jsonl:1: 0s is too short");
  expect("{\"key\":\"a\",\"value\":null}",
         "t.jsonl:1: the field 'value' is null, which is not allowed; put it in quotes");
  expect("{\"key\":\"a\",\"value\":\"1\"},", "t.jsonl:1: syntax error");
  expect("\n{\"key\":\"a\",\"key\":\"b\",\"value\":\"1\"}", "t.jsonl:2: 'key' appears twice in this object");
  expect("{\"key\":\"a\",\"key_base64\":\"YQ==\",\"value\":\"1\"}", "conflicts with another field");
  expect("{\"key\":\"a\",\"value_base64\":\"YQ\"}", "'value_base64' is not valid base64");
  expect("{\"key\":\"a\"}", "this object has no field 'value'; use --whole");
  expect("[{\"key\":\"a\",\"value\":\"1\"}]", "JSON Lines has one object per line");
  expect("{\n", "JSON Lines has one object per line");
}

TEST_F(PairFileTest, AJsonValueIsStoredAsItIsWritten) {
  for (const std::string value : {"1.50", "true", "[]", R"({"z": [1, {"a,:}\"\\": 1e3}], "b":null})"})
    EXPECT_EQ(pairs("t.jsonl", R"( { "value" : )" + value + R"( , "k\u0065y":"a"})"), (Pairs{{"a", value}}));
  const std::string deep = std::string(200'000, '[') + std::string(200'000, ']');
  EXPECT_THAT(refusal("t.jsonl", R"({"key":"a","value":)" + deep + "}"), HasSubstr("nested more than 512"));
}

TEST_F(PairFileTest, FlagsChooseTheColumns) {
  const auto with = [&](const std::string& name, const std::string& text, const PairLayout& layout) {
    return read(PairFile::open({.path = folder_.write(name, text)}, "", layout));
  };
  const Pairs tea = {{"tea", "5"}};
  EXPECT_EQ(MUST(with("t.csv", "Name,Code\ntea,5\n", {.has_header = true})), tea);
  EXPECT_EQ(MUST(with("t.csv", "Price,Value,Item\n5,x,tea\n", {.key = "item", .value = "Price"})), tea);
  EXPECT_EQ(MUST(with("t.csv", "5,x,tea\n", {.key = "3", .value = "1"})), tea);
  EXPECT_EQ(MUST(with("t.jsonl", R"({"id":"tea","key":"x","n":5})", {.key = "id", .value = "n"})), tea);
  EXPECT_EQ(MUST(with("t.csv", "key,value\n", {.has_header = false})), (Pairs{{"key", "value"}}));
  EXPECT_EQ(MUST(with("t.csv", "name,,price\ntea,,5\n", {.has_header = true})), tea);
  EXPECT_EQ(MUST(with("t.csv", ",name,price\n0,tea,5\n", {.key = "name", .value = "price"})), tea);
  EXPECT_FALSE(with("t.csv", "a,b\ntea,5\na,b\n", {.has_header = true}));
  EXPECT_EQ(MUST(with("t.csv", "host,db\nport,1\ntimeout,2\n", {.only_warns = true})).size(), 3U);
  for (const std::string text : {"a,b,c\n1,2,3\n", "Stock of May,\nName,Code\ntea,5\n"})
    EXPECT_THAT(with("t.csv", text, {.has_header = true}).error().detail, HasSubstr("set --key"));
}

TEST_F(PairFileTest, NoHeaderTitleOrTotalIsStoredInSilence) {
  for (const std::string text : {"Name,Code\nChad,TD\n", "Ware,Menge\ntea,5\nmilk,7\n", "Stock of May,\na,x\nb,y\n"})
    EXPECT_THAT(refusal("t.csv", text), HasSubstr("Use --header"));
  EXPECT_THAT(refusal("t.csv", "key,value\na,5\nb,7\nTotal,12\n"),
              HasSubstr("t.csv:4: the row 'Total', '12' is the total"));
  EXPECT_THAT(refusal("t.csv", "key,value\nTotal,12\na,5\nb,7\n"), HasSubstr("t.csv:2"));
  EXPECT_EQ(pairs("export.csv", "key,value,ttl\na,5,\nb,7,\ntotal,12,\n").size(), 3U);
  PairFile file = MUST(open("t.csv", "alpha2,English\naa,Afar\nTotal,1\n"));
  while (MUST(file.next())) continue;
  EXPECT_THAT(file.remarks(), ElementsAre(HasSubstr("'alpha2', 'English' is stored"), HasSubstr("may be a total")));
}

TEST_F(PairFileTest, APathSelectsANestedFieldAndWholeKeepsTheDocument) {
  const std::string document =
      R"({"u": {"id": 7, "a.b": "],", "m": ["x", {"p": 1.50}], "e": [], "d": 1, "d": 2}, "u.e": "top", "value": 0})";
  const auto got = [&](const PairLayout& layout, const std::string& text) {
    const auto found = read(PairFile::open({.path = folder_.write("a.jsonl", text + " \r\n")}, "", layout));
    return found ? found->at(0).first + ' ' + found->at(0).second : found.error().detail;
  };
  EXPECT_EQ(got({.key = "u.id", .is_whole = true}, document), "7 " + document);
  EXPECT_EQ(got({.is_whole = true}, R"({"key":"a","ttl":[]})"), R"(a {"key":"a","ttl":[]})");
  EXPECT_EQ(got({.key = "u.m.0", .value = "u.m.1.p"}, document), "x 1.50");
  EXPECT_EQ(got({.key = "u.a.b", .value = "u.e"}, document), "], top");
  for (const char* path : {"u.none", "u.id.x", "u.m.2", "u.e.0", "u.", ".u"})
    EXPECT_THAT(got({.key = path}, document), HasSubstr("a.jsonl:1: this object has no field")) << path;
  EXPECT_THAT(got({.key = "u.d"}, document), HasSubstr("appears twice"));
  EXPECT_THAT(got({.key = "u.m"}, document), HasSubstr("not allowed"));
}

TEST_F(PairFileTest, FilesOfRedisAreNamedWithTheWayToLoadThem) {
  for (const char* name : {"dump", "dump.csv", "dump.json"}) {
    for (const char* rdb : {"REDIS0011\xFA\tredis-ver=7\n", "VALKEY080\xFA"})
      EXPECT_THAT(refusal(name, rdb, /*is_exact=*/true), HasSubstr("is a Redis snapshot"));
    EXPECT_THAT(refusal(name, "file a.aof.1.base.rdb seq 1 type b\n"), HasSubstr("manifest of a Redis AOF"));
    for (const char* text : {"#TS:1\r\n*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n", "\nhset a b \xFF\n", "FLUSHALL"})
      EXPECT_THAT(refusal(name, text), HasSubstr("--pipe < FILE`: see \"Move data from Redis\""));
  }
}

TEST_F(PairFileTest, KeysMayBeginLikeRedisCommands) {
  for (const char* text : {"SET=1", "SET A=1", "SET OF 3=5", "Set of 3 tins=1", "REDIS0011=1", "*2=1\n$6=2"})
    EXPECT_FALSE(pairs("a.txt", text).empty());
  EXPECT_EQ(pairs("a.csv", "SET OF 3 TINS,1"), (Pairs{{"SET OF 3 TINS", "1"}}));
  EXPECT_EQ(pairs("a.txt", "SET OF 3 TINS=1", /*is_exact=*/true), (Pairs{{"SET OF 3 TINS", "1"}}));
}

}  // namespace
}  // namespace rift::pairs
