#include "access/certificates.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "access/sealed_key.h"
#include "base/assert.h"

namespace rift::access {
namespace {

using std::chrono::days;
using testing::HasSubstr;

TEST(Certificates, ANodeChecksKeyAuthorityNameAndTime) {
  const KeyPair authority = MUST(make_authority(days(20)));
  const Subject subject{.node = NodeId(2), .hosts = {"Kv2.example", "10.0.0.2"}, .life = days(365)};
  const Identity good = MUST(issue(authority, subject));
  // It ends first.
  EXPECT_EQ(MUST(check_node_identity(good, NodeId(2))), MUST(end_of(authority.certificate)));
  const auto trouble = [](const Identity& identity) { return check_node_identity(identity, NodeId(2)).error().detail; };
  EXPECT_THAT(trouble(MUST(issue(authority, {.node = NodeId(3), .life = days(1)}))), HasSubstr("n2.riftkv"));
  EXPECT_THAT(trouble(MUST(issue(authority, {.user = "n2", .life = days(1)}))), HasSubstr("n2.riftkv"));
  EXPECT_THAT(trouble(MUST(issue(authority, {.node = NodeId(2), .life = std::chrono::seconds(-60)}))),
              HasSubstr("expired"));
  EXPECT_THAT(trouble({good.authority, {good.own.certificate, authority.key}}), HasSubstr("another certificate"));
  EXPECT_THAT(trouble({MUST(make_authority(days(1))).certificate, good.own}), HasSubstr("not valid"));
  EXPECT_THAT(trouble({"", good.own}), HasSubstr("no certificate"));
}

TEST(Certificates, ADamagedCertificateAfterASoundOneIsAnError) {
  const std::string sound = MUST(make_authority(days(1))).certificate;
  EXPECT_TRUE(end_of("# old\n" + sound + "\n# new\n" + sound + "the end\n"));
  for (const std::string& damaged :
       {sound.substr(0, sound.find("-----END")), sound.substr(1), std::string(sound).erase(100, 65)})
    EXPECT_FALSE(end_of(sound + damaged)) << damaged;
}

TEST(Certificates, OnlyTheWholeSecretOpensASealedKey) {
  const std::string key = MUST(make_authority(days(1))).key;
  const std::string secret("\0ab", 3);
  const std::string sealed = MUST(seal_key(key, secret));
  EXPECT_EQ(MUST(unseal_key(sealed, secret)), key);
  EXPECT_FALSE(unseal_key(sealed, secret.substr(0, 2)));
  EXPECT_FALSE(unseal_key(sealed, ""));
}

TEST(Certificates, AHostCannotSmuggleInAnotherName) {
  const KeyPair authority = MUST(make_authority(days(1)));
  for (const char* host : {"n1.riftkv", "root.user.RIFTKV", "a,DNS:n1.riftkv", "*.riftkv", "a:7001", ""})
    EXPECT_FALSE(issue(authority, {.node = NodeId(2), .hosts = {host}, .life = days(1)})) << host;
}

TEST(Certificates, TheWarningBeginsThirtyDaysBefore) {
  const WallTime end(days(20'000));
  EXPECT_EQ(expiry_warning(end, end - days(30)), "");
  EXPECT_EQ(expiry_warning(end, end - days(29)), "expires in 29 days");
  EXPECT_EQ(expiry_warning(end, end), "has expired");
  EXPECT_EQ(expiry_warning({}, end), "");
}

}  // namespace
}  // namespace rift::access
