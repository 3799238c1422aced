#include "access/certificates.h"

#include <ctime>
#include <filesystem>
#include <memory>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/address.h"
#include "base/durable_file.h"
#include "base/private_folder.h"
#include "base/text.h"
#include "base/text_file.h"
#include "topology/users.h"

namespace rift::access {
namespace {

constexpr std::size_t pem_bytes_max = limits::mebi;
constexpr long backdating_seconds = 3600;  // for machines whose clock is behind
constexpr int serial_bits = 127;

template <auto free>
struct Freed {
  void operator()(auto* object) const { free(object); }
};
void free_chain(STACK_OF(X509) * chain) { sk_X509_pop_free(chain, X509_free); }
using Bio = std::unique_ptr<BIO, Freed<BIO_free>>;
using Key = std::unique_ptr<EVP_PKEY, Freed<EVP_PKEY_free>>;
using Certificate = std::unique_ptr<X509, Freed<X509_free>>;
using Chain = std::unique_ptr<STACK_OF(X509), Freed<free_chain>>;

Failed openssl_failed() {
  const char* reason = ERR_reason_error_string(ERR_get_error());
  ERR_clear_error();
  return fail(Code::io,
              fmt::format("OpenSSL cannot create the certificate: {}", reason != nullptr ? reason : "no reason given"));
}

Bio reader_of(const std::string& text) { return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size()))); }

// Without this, OpenSSL would ask on the terminal.
int no_password(char*, int, int, void*) { return 0; }

// Never empty.
Result<Chain> parse_chain(const std::string& pem, const char* what) {
  Chain chain(sk_X509_new_null());
  const Bio reader = reader_of(pem);
  while (X509* one = PEM_read_bio_X509(reader.get(), nullptr, no_password, nullptr)) sk_X509_push(chain.get(), one);
  const unsigned long error = ERR_peek_last_error();
  ERR_clear_error();
  // OpenSSL reports the end of the text as this error.
  if (ERR_GET_LIB(error) != ERR_LIB_PEM || ERR_GET_REASON(error) != PEM_R_NO_START_LINE) {
    const char* reason = ERR_reason_error_string(error);
    return fail(Code::invalid, fmt::format("certificate {} in {} is damaged: {}", sk_X509_num(chain.get()) + 1, what,
                                           reason != nullptr ? reason : "no reason given"));
  }
  // A block whose first line is damaged looks like a comment to OpenSSL.
  int ends = 0;
  for (std::size_t at = 0; (at = pem.find("-END CERTIFICATE-", at)) != pem.npos; ++at) ++ends;
  if (ends > sk_X509_num(chain.get()))
    return fail(Code::invalid, fmt::format("a certificate in {} is damaged: bad begin line", what));
  if (sk_X509_num(chain.get()) <= 0)
    return fail(Code::invalid, fmt::format("{} contains no certificate in PEM format", what));
  return chain;
}

Result<Key> parse_key_of(X509* certificate, const std::string& pem, const char* what) {
  Key key(PEM_read_bio_PrivateKey(reader_of(pem).get(), nullptr, no_password, nullptr));
  const bool fits = key && X509_check_private_key(certificate, key.get()) == 1;
  ERR_clear_error();
  if (!key) return fail(Code::invalid, fmt::format("{} contains no unencrypted private key in PEM format", what));
  if (!fits) return fail(Code::invalid, fmt::format("{} is the key of another certificate", what));
  return key;
}

std::string text_in(const Bio& bio) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return {data, static_cast<std::size_t>(size)};
}

WallTime last_moment(const X509* certificate) {
  std::tm parts{};
  ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &parts);
  return WallTime(std::chrono::seconds(::timegm(&parts)));
}

struct Draft {
  std::string common_name;
  std::chrono::seconds life;
  std::vector<std::pair<int, std::string>> extensions;  // in the syntax of x509v3_config(5)
};

bool describe(X509* made, const Draft& draft) {
  const std::unique_ptr<BIGNUM, Freed<BN_free>> serial(BN_new());
  const auto* name = reinterpret_cast<const unsigned char*>(draft.common_name.c_str());
  return X509_set_version(made, X509_VERSION_3) == 1 &&
         BN_rand(serial.get(), serial_bits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(made)) != nullptr &&
         X509_gmtime_adj(X509_getm_notBefore(made), -backdating_seconds) != nullptr &&
         X509_gmtime_adj(X509_getm_notAfter(made), draft.life.count()) != nullptr &&
         X509_NAME_add_entry_by_txt(X509_get_subject_name(made), "CN", MBSTRING_ASC, name, -1, -1, 0) == 1;
}

// Without an issuer, the certificate signs itself.
Result<KeyPair> sign(const Draft& draft, X509* issuer, EVP_PKEY* issuer_key) {
  const Key key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const Certificate made(X509_new());
  if (!key || !made || !describe(made.get(), draft) || X509_set_pubkey(made.get(), key.get()) != 1)
    return openssl_failed();
  X509* const signer = issuer != nullptr ? issuer : made.get();
  if (X509_set_issuer_name(made.get(), X509_get_subject_name(signer)) != 1) return openssl_failed();
  X509V3_CTX context{};
  X509V3_set_ctx(&context, signer, made.get(), nullptr, nullptr, 0);
  for (const auto& [kind, value] : draft.extensions) {
    const std::unique_ptr<X509_EXTENSION, Freed<X509_EXTENSION_free>> extension(
        X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()));
    if (!extension || X509_add_ext(made.get(), extension.get(), -1) != 1) return openssl_failed();
  }
  const Bio certificate_text(BIO_new(BIO_s_mem()));
  const Bio key_text(BIO_new(BIO_s_mem()));
  EVP_PKEY* const signing_key = issuer != nullptr ? issuer_key : key.get();
  const bool has_own_digest = EVP_PKEY_is_a(signing_key, "ED25519") == 1 || EVP_PKEY_is_a(signing_key, "ED448") == 1;
  if (X509_sign(made.get(), signing_key, has_own_digest ? nullptr : EVP_sha256()) <= 0 ||
      PEM_write_bio_X509(certificate_text.get(), made.get()) != 1 ||
      PEM_write_bio_PrivateKey(key_text.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) != 1)
    return openssl_failed();
  return KeyPair{.certificate = text_in(certificate_text), .key = text_in(key_text)};
}

// A host must not be able to add a name that identifies another node or a user.
Result<std::string> alternative_name(const std::string& given) {
  const std::string host = ascii_lower(given);
  if (is_ip_address(host)) return "IP:" + host.substr(0, host.find('%'));  // without its scope
  constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz0123456789-.";
  if (host.empty() || host.find_first_not_of(letters) != host.npos || host.ends_with(node_name_suffix) ||
      host.ends_with('.'))
    return fail(Code::invalid,
                fmt::format("'{}' is not a valid host: use an IP address or a DNS name, without a port", given));
  return "DNS:" + host;
}

Result<std::string> names_of(const Subject& subject) {
  if (subject.node == NodeId()) {
    TRY(topology::check_user_name(subject.user));
    return fmt::format("DNS:{}{}", subject.user, user_name_suffix);
  }
  std::set<std::string> all = {fmt::format("DNS:{}", any_node_name), "DNS:" + certified_name(subject.node),
                               "DNS:localhost", "IP:127.0.0.1", "IP:0:0:0:0:0:0:0:1"};
  for (const std::string& host : subject.hosts) all.insert(TRY(alternative_name(host)));
  return fmt::format("{}", fmt::join(all, ","));
}

// Returns the chain up to the authority.
Result<Chain> verify_for(int purpose, const Chain& own, const Chain& authorities) {
  const std::unique_ptr<X509_STORE, Freed<X509_STORE_free>> store(X509_STORE_new());
  for (int i = 0; i < sk_X509_num(authorities.get()); ++i)
    X509_STORE_add_cert(store.get(), sk_X509_value(authorities.get(), i));
  const std::unique_ptr<X509_STORE_CTX, Freed<X509_STORE_CTX_free>> context(X509_STORE_CTX_new());
  X509_STORE_CTX_init(context.get(), store.get(), sk_X509_value(own.get(), 0), own.get());
  X509_STORE_CTX_set_purpose(context.get(), purpose);
  const bool is_valid = X509_verify_cert(context.get()) == 1;
  ERR_clear_error();
  if (is_valid) return Chain(X509_STORE_CTX_get1_chain(context.get()));
  if (X509_STORE_CTX_get_error(context.get()) == X509_V_ERR_CERT_HAS_EXPIRED &&
      X509_STORE_CTX_get_error_depth(context.get()) > 0)
    return fail(Code::invalid, "the CA certificate has expired, so the cluster needs a new CA");
  return fail(Code::invalid, fmt::format("tls.crt is not valid for a node under ca.crt: {}",
                                         X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get()))));
}

}  // namespace

Result<KeyPair> make_authority(std::chrono::seconds life) {
  // During a change of authority, ca.crt holds both. They should not have the same name.
  return sign({.common_name = fmt::format("RiftKV authority {}", std::time(nullptr)),
               .life = life,
               .extensions = {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                              {NID_key_usage, "critical,keyCertSign,cRLSign"},
                              {NID_subject_key_identifier, "hash"}}},
              nullptr, nullptr);
}

Result<Identity> issue(const KeyPair& authority, const Subject& subject) {
  const Chain issuers = TRY(parse_chain(authority.certificate, "ca.crt"));
  X509* const issuer = sk_X509_value(issuers.get(), 0);
  const Key issuer_key = TRY(parse_key_of(issuer, authority.key, "ca.key"));
  const bool is_node = subject.node != NodeId();
  const std::string names = TRY(names_of(subject));
  if (X509_cmp_current_time(X509_get0_notAfter(issuer)) < 0)
    return fail(Code::invalid, "the CA certificate has expired; create a new CA with `rift certs init --ca DIR`");
  const Draft draft{.common_name = is_node ? to_string(subject.node) : subject.user,
                    .life = subject.life,
                    .extensions = {{NID_basic_constraints, "critical,CA:FALSE"},
                                   {NID_key_usage, "critical,digitalSignature"},
                                   {NID_ext_key_usage, is_node ? "serverAuth,clientAuth" : "clientAuth"},
                                   {NID_subject_key_identifier, "hash"},
                                   {NID_authority_key_identifier, "keyid"},
                                   {NID_subject_alt_name, names}}};
  return Identity{.authority = authority.certificate, .own = TRY(sign(draft, issuer, issuer_key.get()))};
}

Result<KeyPair> read_authority(const std::string& folder) {
  std::string certificate = TRY(read_text(folder + "/ca.crt", pem_bytes_max));
  return KeyPair{.certificate = std::move(certificate), .key = TRY(read_text(folder + "/ca.key", pem_bytes_max))};
}

Result<void> write_authority(const std::string& folder, const KeyPair& authority) {
  if (std::error_code ignored; std::filesystem::exists(folder + "/ca.crt", ignored))
    return fail(Code::already_exists,
                folder + " already contains a CA; replacing it would invalidate every certificate that it has signed");
  TRY(make_outer_folder(folder));
  TRY(write_durably(folder + "/ca.key", authority.key, Readers::owner));
  return write_durably(folder + "/ca.crt", authority.certificate, Readers::everybody);
}

Result<void> check_renewal(const TlsFolder& folder, const Identity& renewed) {
  const auto held = read_identity(folder);
  const auto old_chain = parse_chain(held ? held->own.certificate : "", "tls.crt");
  if (!old_chain) return {};
  const Chain new_chain = TRY(parse_chain(renewed.own.certificate, "the new certificate"));
  const auto subject_of = [](const Chain& chain) { return X509_get_subject_name(sk_X509_value(chain.get(), 0)); };
  if (held->authority.find(renewed.authority) == std::string::npos)
    return fail(Code::invalid, folder.path +
                                   " belongs to a different CA. Pass that CA with --ca. To rotate the CA, first append "
                                   "the new ca.crt to the old one on every node and client");
  // The user n7 and the node n7 have the same subject.
  const auto is_node = [](const Chain& chain) {
    return X509_check_host(sk_X509_value(chain.get(), 0), any_node_name, 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT,
                           nullptr) == 1;
  };
  if (X509_NAME_cmp(subject_of(*old_chain), subject_of(new_chain)) != 0 || is_node(*old_chain) != is_node(new_chain))
    return fail(Code::invalid,
                folder.path + " contains the certificate of another node or user; choose a different --out");
  return {};
}

Result<void> write_identity(const TlsFolder& folder, const Identity& identity) {
  TRY(make_outer_folder(folder.path));
  // During a change of authority, the file holds the other one too.
  const bool is_trusted =
      read_text(folder.authority(), pem_bytes_max).value_or("").find(identity.authority) != std::string::npos;
  if (!is_trusted) TRY(write_durably(folder.authority(), identity.authority, Readers::everybody));
  TRY(write_durably(folder.key(), identity.own.key, Readers::owner));
  return write_durably(folder.certificate(), identity.own.certificate, Readers::everybody);
}

Result<Identity> read_identity(const TlsFolder& folder) {
  for (const std::string& path : {folder.authority(), folder.certificate(), folder.key()}) {
    // Reading a pipe or a device may never end.
    if (std::error_code ignored; std::filesystem::is_other(path, ignored))
      return fail(Code::invalid, path + " is not a regular file");
  }
  Identity identity;
  identity.authority = TRY(read_text(folder.authority(), pem_bytes_max));
  identity.own.certificate = TRY(read_text(folder.certificate(), pem_bytes_max));
  identity.own.key = TRY(read_text(folder.key(), pem_bytes_max));
  return identity;
}

Result<WallTime> check_node_identity(const Identity& identity, NodeId node) {
  const Chain authorities = TRY(parse_chain(identity.authority, "ca.crt"));
  const Chain own = TRY(parse_chain(identity.own.certificate, "tls.crt"));
  X509* const leaf = sk_X509_value(own.get(), 0);
  TRY(parse_key_of(leaf, identity.own.key, "tls.key"));
  for (const std::string& name : {certified_name(node), std::string(any_node_name)}) {
    constexpr unsigned exactly = X509_CHECK_FLAG_NO_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT;
    if (X509_check_host(leaf, name.data(), name.size(), exactly, nullptr) != 1)
      return fail(Code::invalid,
                  fmt::format("tls.crt is not the certificate of {}: it lacks the DNS name {}", to_string(node), name));
  }
  TRY(verify_for(X509_PURPOSE_SSL_CLIENT, own, authorities));
  const Chain chain = TRY(verify_for(X509_PURPOSE_SSL_SERVER, own, authorities));
  WallTime end = WallTime::max();
  for (int i = 0; i < sk_X509_num(chain.get()); ++i) end = std::min(end, last_moment(sk_X509_value(chain.get(), i)));
  return end;
}

Result<WallTime> end_of(const std::string& certificate) {
  const Chain chain = TRY(parse_chain(certificate, "the file"));
  return last_moment(sk_X509_value(chain.get(), 0));
}

std::vector<std::string> hosts_of(const TlsFolder& folder) {
  const auto chain = parse_chain(read_text(folder.certificate(), pem_bytes_max).value_or(""), "tls.crt");
  if (!chain) return {};
  const std::unique_ptr<GENERAL_NAMES, Freed<GENERAL_NAMES_free>> names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(sk_X509_value(chain->get(), 0), NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const Bio text(BIO_new(BIO_s_mem()));
    GENERAL_NAME_print(text.get(), sk_GENERAL_NAME_value(names.get(), i));  // as "DNS:kv1"
    const std::string name = text_in(text);
    if (const std::string host = name.substr(name.find(':') + 1); alternative_name(host)) hosts.push_back(host);
  }
  return hosts;
}

std::string expiry_warning(WallTime end, WallTime now) {
  if (end == WallTime() || end - now >= expiry_notice) return {};
  if (end <= now) return "has expired";
  const auto days = std::chrono::floor<std::chrono::days>(end - now).count();
  return days < 2 ? fmt::format("expires in {} h", std::chrono::floor<std::chrono::hours>(end - now).count())
                  : fmt::format("expires in {} days", days);
}

}  // namespace rift::access
