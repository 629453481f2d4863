#include "real/tls/authority.h"

#include <fmt/format.h>
#include <openssl/rand.h>

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <cctype>

#include "real/tls/errors.h"
#include "real/tls/openssl.h"

namespace pawl::real::tls {
namespace {

/// A new certificate is also valid on a machine whose clock is behind.
constexpr long kBackdateSeconds = 3600;

using Extensions = std::vector<std::pair<int, std::string>>;

struct Signer {
  X509* certificate = nullptr;
  EVP_PKEY* key = nullptr;
};

bool is_ip_address(const std::string& host) {
  boost::system::error_code error;
  boost::asio::ip::make_address(host, error);
  return !error && !host.contains('%');
}

std::string contents_of(BIO* memory) {
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(memory, static_cast<void*>(&bytes));
  return {bytes, static_cast<std::size_t>(size)};
}

bool add_extensions(X509* certificate, X509* issuer, Extensions extensions) {
  extensions.emplace_back(NID_subject_key_identifier, "hash");
  if (certificate != issuer) extensions.emplace_back(NID_authority_key_identifier, "keyid,issuer");
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  return std::ranges::all_of(extensions, [&](const auto& it) {
    const Owned<X509_EXTENSION> extension(
        X509V3_EXT_conf_nid(nullptr, &context, it.first, it.second.c_str()));
    return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
  });
}

bool set_validity(X509* certificate, const X509* issuer, int days) {
  return X509_gmtime_adj(X509_getm_notBefore(certificate), -kBackdateSeconds) != nullptr &&
         X509_time_adj_ex(X509_getm_notAfter(certificate), days, 0, nullptr) != nullptr &&
         (ASN1_TIME_compare(X509_get0_notAfter(certificate), X509_get0_notAfter(issuer)) <= 0 ||
          X509_set1_notAfter(certificate, X509_get0_notAfter(issuer)) == 1);
}

/// Self-signed if `signer` is empty.
std::expected<KeyPair, std::string> create_pair(Signer signer, std::string name, const Extensions& extensions,
                                                int days) {
  const Owned<EVP_PKEY> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const Owned<X509> owned(X509_new());
  X509* certificate = owned.get();
  std::uint64_t serial = 0;
  if (!key || !owned || RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial) != 1)
    return std::unexpected(take_library_error().message());
  if (signer.key == nullptr) {
    signer = {certificate, key.get()};
    // Two CAs share a file during a rotation, and clients look them up by name.
    name += fmt::format(" {:016x}", serial);
  }
  const Owned<BIO> cert_pem(BIO_new(BIO_s_mem()));
  const Owned<BIO> key_pem(BIO_new(BIO_s_mem()));
  const bool ok =
      X509_set_version(certificate, X509_VERSION_3) == 1 &&
      ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial) == 1 &&
      X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName, MBSTRING_UTF8,
                                 reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0) == 1 &&
      X509_set_issuer_name(certificate, X509_get_subject_name(signer.certificate)) == 1 &&
      set_validity(certificate, signer.certificate, days) && X509_set_pubkey(certificate, key.get()) == 1 &&
      add_extensions(certificate, signer.certificate, extensions) &&
      X509_sign(certificate, signer.key, EVP_sha256()) > 0 &&
      PEM_write_bio_X509(cert_pem.get(), certificate) == 1 &&
      PEM_write_bio_PrivateKey(key_pem.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1;
  if (!ok) return std::unexpected(take_library_error().message());
  return KeyPair{contents_of(cert_pem.get()), contents_of(key_pem.get())};
}

}  // namespace

bool is_certificate_host(const std::string& host) {
  if (is_ip_address(host)) return true;
  const std::string name = host.substr(host.starts_with("*.") ? 2 : 0);
  const auto is_allowed = [](unsigned char it) {
    return std::isalnum(it) != 0 || it == '-' || it == '_' || it == '.';
  };
  return host.size() <= 253 && !("." + name + ".").contains("..") && std::ranges::all_of(name, is_allowed);
}

std::expected<KeyPair, std::string> create_authority(int days) {
  return create_pair({}, "pawl CA",
                     {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                      {NID_key_usage, "critical,keyCertSign,cRLSign"}},
                     days);
}

std::expected<KeyPair, std::string> issue_certificate(const KeyPair& authority, const std::string& name,
                                                      const std::vector<std::string>& hosts, int days) {
  const auto key = parse_key(authority.key);
  if (!key) return std::unexpected("the CA key is not an unencrypted PEM private key");
  const auto all = parse_certificates(authority.cert);
  const auto issuer = std::ranges::find_if(all, [&](const Owned<X509>& it) {
    return X509_check_ca(it.get()) != 0 && X509_check_private_key(it.get(), key.get()) == 1;
  });
  if (issuer == all.end()) return std::unexpected("no CA certificate matches the CA key");
  if (X509_cmp_current_time(X509_get0_notAfter(issuer->get())) <= 0)
    return std::unexpected("the CA has expired");
  Extensions extensions{{NID_basic_constraints, "critical,CA:FALSE"},
                        {NID_key_usage, "critical,digitalSignature"},
                        {NID_ext_key_usage, hosts.empty() ? "clientAuth" : "serverAuth,clientAuth"}};
  std::string names;
  for (const std::string& host : hosts)
    names += fmt::format("{}{}:{}", names.empty() ? "" : ",", is_ip_address(host) ? "IP" : "DNS", host);
  if (!names.empty()) extensions.emplace_back(NID_subject_alt_name, names);
  return create_pair({issuer->get(), key.get()}, name, extensions, days);
}

}  // namespace pawl::real::tls
