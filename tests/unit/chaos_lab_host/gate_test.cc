#include "chaos/lab_host/gate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace rift::chaos::lab {
namespace {

// 0: the request may go on.
int status_of(std::map<std::string, std::string> headers, const std::string& method = "GET") {
  headers.insert({{"host", "127.0.0.1:8000"}, {"cookie", "other=1; rift_lab_8000=secret"}});
  const auto answer = pass_gate({.method = method, .path = "/events", .headers = headers}, "secret");
  return answer ? answer->status : 0;
}

TEST(LabGate, TheTokenBecomesACookieAndLeavesTheAddress) {
  server::HttpRequest request{
      .method = "GET", .path = "/", .query = "token=secret", .headers = {{"host", "LocalHost:9000"}}};
  const auto answer = pass_gate(request, "secret");
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->status, 303);
  EXPECT_EQ(answer->headers.at("Location"), "/");
  EXPECT_EQ(answer->headers.at("Set-Cookie"), "rift_lab_9000=secret; Path=/; HttpOnly; SameSite=Lax");
  request.query = "token=secreT";
  EXPECT_EQ(pass_gate(request, "secret")->status, 403);
}

TEST(LabGate, OnlyTheRightCookieLetsIn) {
  EXPECT_EQ(status_of({}), 0);
  for (const char* cookie :
       {"", ";", "rift_lab_8000=", "rift_lab_8000=secrets", "xrift_lab_8000=secret", "rift_lab_8001=secret"})
    EXPECT_EQ(status_of({{"cookie", cookie}}), 403) << cookie;
}

TEST(LabGate, OtherNamesAndOtherPagesAreRefusedDespiteTheCookie) {
  for (const char* host :
       {"", "example.org:8000", "127.0.0.1.example.org:8000", "localhost:8000@example.org", "[::2]:8000"})
    EXPECT_EQ(status_of({{"host", host}}), 403) << host;
  for (const char* origin : {"null", "http://example.org", "http://127.0.0.1:8001", "https://127.0.0.1:8000"})
    EXPECT_EQ(status_of({{"origin", origin}}), 403) << origin;
  EXPECT_EQ(status_of({{"origin", "http://127.0.0.1:8000"}, {"content-type", "application/json"}}, "POST"), 0);
  EXPECT_EQ(status_of({{"sec-fetch-site", "same-site"}}), 403);
  EXPECT_EQ(status_of({{"content-type", "text/plain"}}, "POST"), 415);
}

}  // namespace
}  // namespace rift::chaos::lab
