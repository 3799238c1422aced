#include "base/text_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace rift {
namespace {

using namespace std::string_literals;
using testing::HasSubstr;

class TextFileTest : public testing::Test {
 protected:
  TextFileTest() {
    std::string name = testing::TempDir() + "rift-text-XXXXXX";
    folder_ = ::mkdtemp(name.data());
  }
  ~TextFileTest() override { std::filesystem::remove_all(folder_); }

  std::string path() const { return folder_ + "/text"; }
  std::string write(const std::string& bytes) const {
    std::ofstream(path()) << bytes;
    return path();
  }
  using Lines = std::vector<std::string>;
  static Result<Lines> lines_of(TextFile::Options options) {
    TextFile file = TRY(TextFile::open(std::move(options)));
    Lines lines;
    while (const auto line = TRY(file.next())) lines.push_back(line->text);
    return lines;
  }
  Lines lines(const std::string& bytes) const { return MUST(lines_of({.path = write(bytes)})); }
  std::string refusal(const std::string& bytes, const std::string& encoding = "") const {
    const auto read = lines_of({.path = write(bytes), .encoding = encoding});
    EXPECT_FALSE(read.has_value());
    return read ? "" : read.error().detail;
  }

  std::string folder_;
};

std::string utf16(std::u16string_view text, bool is_big_endian) {
  std::string bytes;
  for (const char16_t unit : text) {
    const std::string pair = {static_cast<char>(unit & 0xFF), static_cast<char>(unit >> 8)};
    bytes += is_big_endian ? std::string(pair.rbegin(), pair.rend()) : pair;
  }
  return bytes;
}

TEST_F(TextFileTest, TakesEveryLineEnd) {
  for (const std::string end : {"\n", "\r\n", "\r"}) {
    EXPECT_EQ(lines("one" + end + end + "three" + end), (Lines{"one", "", "three"}));
    EXPECT_EQ(lines("one" + end + "two"), (Lines{"one", "two"}));
  }
  EXPECT_EQ(lines(""), Lines());
}

TEST_F(TextFileTest, LeavesACrWhereNotEveryLineHasOne) {
  EXPECT_EQ(lines("one\r\ntwo\n"), (Lines{"one\r", "two"}));
  EXPECT_EQ(lines("o\rne\r\ntwo\r\n"), (Lines{"o\rne", "two"}));
}

TEST_F(TextFileTest, ReadsUtf8AndUtf16WithAndWithoutAMark) {
  const Lines expected = {"Zoë", "𝄞 5 €"};
  EXPECT_EQ(lines("Zoë\n𝄞 5 €\n"), expected);
  EXPECT_EQ(lines("\xEF\xBB\xBFZoë\n𝄞 5 €\n"), expected);
  for (const bool is_big_endian : {false, true}) {
    EXPECT_EQ(lines(utf16(u"\uFEFFZoë\r\n𝄞 5 €\r\n", is_big_endian)), expected);
    EXPECT_EQ(lines(utf16(u"Zoë\n𝄞 5 €", is_big_endian)), expected);
  }
}

TEST_F(TextFileTest, ReadsAnEncodingThatIsNamed) {
  EXPECT_EQ(MUST(lines_of({.path = write("Zo\xEB\n5 \x80"), .encoding = "windows-1252"})), (Lines{"Zoë", "5 €"}));
  EXPECT_THAT(refusal("a", "klingon"), HasSubstr("unknown encoding 'klingon'"));
  EXPECT_THAT(refusal("a\0\n\0b"s, "UTF-16LE"), HasSubstr("text:2: byte 5 of the file is not valid UTF-16LE"));
}

TEST_F(TextFileTest, RefusesBytesThatAreNoTextUnlessTheyAreMeant) {
  EXPECT_THAT(refusal("a\nZo\xEB\n"),
              HasSubstr("text:2: byte 3 of the line is 0xEB, which is not valid UTF-8; save it"));
  EXPECT_THAT(refusal("a\nb\0c\n"s), HasSubstr("text:2: byte 2 of the line is 0x00"));
  EXPECT_THAT(refusal("PK\x03\x04..."), HasSubstr("a workbook"));
  EXPECT_EQ(MUST(lines_of({.path = write("Zo\xEB\0\n"s), .takes_bytes = true})), (Lines{"Zo\xEB\0"s}));
}

TEST_F(TextFileTest, TakesBytesThatLookLikeUtf16AsTheyAreIfUtf8IsNamed) {
  for (const std::string& bytes : {"\xFF\xFE=5"s, "a\0b\0=5"s}) {
    for (const std::string name : {"UTF-8", "utf8"}) {
      const std::string file = write(bytes + "\nZo\xEB=7\n");
      EXPECT_EQ(MUST(lines_of({.path = file, .encoding = name, .takes_bytes = true})), (Lines{bytes, "Zo\xEB=7"}));
    }
  }
  const std::string text = write(utf16(u"\uFEFFtea\n", false));
  EXPECT_EQ(MUST(lines_of({.path = text, .takes_bytes = true})), Lines{"tea"});
}

TEST_F(TextFileTest, SaysWhyItCannotRead) {
  EXPECT_THAT(lines_of({.path = folder_}).error().detail, HasSubstr("Is a directory"));
  EXPECT_THAT(lines_of({.path = folder_ + "/none"}).error().detail, HasSubstr("No such file"));
  EXPECT_THAT(refusal("a\n" + std::string(TextFile::line_bytes_max + 1, 'x')),
              HasSubstr("text:2: the line is too long"));
}

TEST_F(TextFileTest, ReadsAPipeAsOftenAsAFile) {
  ASSERT_EQ(::mkfifo(path().c_str(), 0600), 0);
  std::thread writer([&] { std::ofstream(path()) << "one\r\ntwo\r\n"; });
  TextFile file = MUST(TextFile::open({.path = path()}));
  writer.join();
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(MUST(file.next())->text, "one");
    EXPECT_EQ(MUST(file.next())->text, "two");
    EXPECT_EQ(MUST(file.next()), std::nullopt);
    EXPECT_EQ(file.lines(), 2U);
    ASSERT_TRUE(file.rewind().has_value());
  }
}

TEST_F(TextFileTest, ReadsASmallFileWhole) {
  EXPECT_EQ(MUST(read_text(write("\xEF\xBB\xBF"
                                 "a\rb"),
                           4)),
            "a\nb\n");
  EXPECT_EQ(read_text(write("abcd"), 4).error().code, Code::too_large);
}

}  // namespace
}  // namespace rift
