#include "server/http_request.h"

#include <gmock/gmock.h>

namespace rift::server {
namespace {

using testing::HasSubstr;

std::string path_in(std::string_view line) {
  const auto request = parse_head(line);
  return request ? request->path : "malformed";
}

TEST(HttpRequest, NamesAPathWithoutItsQuery) {
  EXPECT_EQ(path_in("GET /metrics HTTP/1.1"), "/metrics");
  EXPECT_EQ(path_in("GET /metrics?x=y HTTP/1.1"), "/metrics");
  EXPECT_EQ(path_in("GET /metrics? HTTP/1.0"), "/metrics");
  EXPECT_EQ(path_in("GET http://127.0.0.1:8001/metrics?x=http://y/z HTTP/1.1"), "/metrics");
  EXPECT_EQ(path_in("GET http://127.0.0.1:8001 HTTP/1.1"), "");
}

TEST(HttpRequest, HasAnyMethod) {
  EXPECT_EQ(path_in("GET /livez"), "/livez") << "as a probe may say it";
  for (const char* method : {"GET", "HEAD", "POST", "get", "\xff"})
    EXPECT_EQ(parse_head(method + std::string(" /livez HTTP/1.1")).value().method, method);
}

TEST(HttpRequest, HasTheHeadersBeforeTheEmptyLine) {
  const auto request =
      parse_head("GET /?a=b?c HTTP/1.1\r\nHOST:\t a:1 \r\nhost: b\r\nodd\r\nEmpty: \r\n\r\nLate: 1\r\n");
  ASSERT_TRUE(request);
  EXPECT_EQ(request->query, "a=b?c");
  EXPECT_EQ(request->headers, (HttpHeaders{{"host", "a:1"}, {"odd", ""}, {"empty", ""}}));
}

TEST(HttpRequest, MayBeAnything) {
  for (const char* line : {"", " ", "GET", "GET ", "GET  /livez HTTP/1.1", "GET /livez HTTP/2.0",
                           "GET /livez /readyz HTTP/1.1", "/livez HTTP/1.1", "\x16\x03\x01"})
    EXPECT_EQ(path_in(line), "malformed") << line;
}

TEST(HttpAnswer, ToHeadHasTheLengthAndNotTheBody) {
  const HttpAnswer answer{.body = "alive\n"};
  const std::string whole = render(answer, false);
  EXPECT_TRUE(whole.ends_with("\r\n\r\nalive\n")) << whole;
  EXPECT_EQ(render(answer, true) + "alive\n", whole);
  EXPECT_THAT(whole, HasSubstr("Content-Length: 6\r\n"));
}

}  // namespace
}  // namespace rift::server
