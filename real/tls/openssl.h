#pragma once
// Ownership of OpenSSL objects, and PEM parsing. Internal to real/tls.

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>
#include <vector>

namespace pawl::real::tls {

struct Free {
  void operator()(BIO* it) const { BIO_free(it); }
  void operator()(EVP_PKEY* it) const { EVP_PKEY_free(it); }
  void operator()(X509* it) const { X509_free(it); }
  void operator()(X509_EXTENSION* it) const { X509_EXTENSION_free(it); }
  void operator()(X509_STORE_CTX* it) const { X509_STORE_CTX_free(it); }
};

template <class Object>
using Owned = std::unique_ptr<Object, Free>;

/// Keeps OpenSSL from prompting on the terminal.
inline int no_passphrase(char*, int, int, void*) { return -1; }

/// Empty if any certificate is malformed or truncated.
inline std::vector<Owned<X509>> parse_certificates(const std::string& pem) {
  const Owned<BIO> input(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  std::vector<Owned<X509>> all;
  while (X509* next = PEM_read_bio_X509(input.get(), nullptr, no_passphrase, nullptr)) all.emplace_back(next);
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) all.clear();
  ERR_clear_error();
  return all;
}

inline Owned<EVP_PKEY> parse_key(const std::string& pem) {
  const Owned<BIO> input(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  return Owned<EVP_PKEY>(PEM_read_bio_PrivateKey(input.get(), nullptr, no_passphrase, nullptr));
}

/// Both usages must be explicit: OpenSSL takes a certificate without the extension as valid for everything.
inline bool is_node_certificate(X509* certificate) {
  constexpr std::uint32_t kBoth = XKU_SSL_SERVER | XKU_SSL_CLIENT;
  return (X509_get_extension_flags(certificate) & EXFLAG_XKUSAGE) != 0 &&
         (X509_get_extended_key_usage(certificate) & kBoth) == kBoth;
}

}  // namespace pawl::real::tls
