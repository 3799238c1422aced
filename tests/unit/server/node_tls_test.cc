#include "rpc/node_tls.h"

#include <grpc/grpc_security_constants.h>
#include <grpcpp/security/auth_context.h>
#include <gtest/gtest.h>

#include "access/certificates.h"
#include "base/assert.h"
#include "base/wall.h"

namespace rift::server {
namespace {

class ShownCertificate final : public grpc::AuthContext {
 public:
  explicit ShownCertificate(std::string pem) : pem_(std::move(pem)) {}
  std::vector<grpc::string_ref> FindPropertyValues(const std::string& name) const override {
    if (name != GRPC_X509_PEM_CERT_PROPERTY_NAME) return {};
    return {pem_};
  }
  bool IsPeerAuthenticated() const override { return true; }
  std::vector<grpc::string_ref> GetPeerIdentity() const override { return {}; }
  std::string GetPeerIdentityPropertyName() const override { return {}; }
  grpc::AuthPropertyIterator begin() const override { std::abort(); }
  grpc::AuthPropertyIterator end() const override { std::abort(); }
  void AddProperty(const std::string&, const grpc::string_ref&) override {}
  bool SetPeerIdentityPropertyName(const std::string&) override { return false; }

 private:
  std::string pem_;
};

class NodeTls : public testing::Test {
 protected:
  static rpc::NodeTls::Pem trusting(const access::KeyPair& authority) {
    return {.authority = authority.certificate, .certificate = "", .key = ""};
  }
  std::string issued(int days) const {
    return MUST(access::issue(authority_, {.user = "shop", .life = std::chrono::days(days)})).own.certificate;
  }
  WallTime end_of(const std::string& pem) const { return tls_->end_of(ShownCertificate(pem)); }

  const access::KeyPair authority_ = access::make_authority(std::chrono::days(10)).value();
  const std::shared_ptr<rpc::NodeTls> tls_ = rpc::NodeTls::create(trusting(authority_)).value();
};

TEST_F(NodeTls, AChainEndsWithItsFirstCertificateToExpire) {
  const std::string brief = issued(1);
  EXPECT_EQ(end_of(brief), MUST(access::end_of(brief)));
  EXPECT_EQ(end_of(issued(20)), MUST(access::end_of(authority_.certificate)));
  EXPECT_LT(end_of(issued(-1)), wall_now());
  EXPECT_EQ(end_of(""), WallTime::max());
}

TEST_F(NodeTls, ForgetsKnownChainsWhenTheAuthorityChanges) {
  const std::string shop = issued(1);
  EXPECT_GT(end_of(shop), wall_now());
  const access::KeyPair other = MUST(access::make_authority(std::chrono::days(10)));
  MUST(tls_->replace(trusting(other)));
  EXPECT_LT(end_of(shop), wall_now());
}

TEST_F(NodeTls, AnswersAlikeAfterMoreChainsThanItKeeps) {
  const std::string shop = issued(1);
  const WallTime end = end_of(shop);
  for (int i = 0; i < 1100; ++i) ASSERT_LT(end_of(std::to_string(i)), wall_now());
  EXPECT_EQ(end_of(shop), end);
}

}  // namespace
}  // namespace rift::server
