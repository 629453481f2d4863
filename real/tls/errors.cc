#include "real/tls/errors.h"

#include "real/tls/openssl.h"

namespace pawl::real::tls {
namespace {

std::string verification_text(int result) {
  const std::string text = X509_verify_cert_error_string(result);
  switch (result) {
    case X509_V_ERR_APPLICATION_VERIFICATION:
      return "not a node certificate: it needs the extended key usages serverAuth and clientAuth";
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH: return "certificate is for another host (" + text + ")";
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
      return "certificate is not signed by a trusted CA (" + text + ")";
    default: return text;
  }
}

std::string library_text(unsigned long code) {
  const char* reason = ERR_reason_error_string(code);
  std::string text = reason == nullptr ? "TLS protocol error" : reason;
  if (ERR_GET_LIB(code) != ERR_LIB_SSL) return text;
  if (ERR_GET_REASON(code) == SSL_R_WRONG_VERSION_NUMBER) return "the other side does not use TLS";
  return ERR_GET_REASON(code) >= SSL_AD_REASON_OFFSET && text.contains("alert")
             ? "refused by the other side: " + text.substr(text.find("alert ") + 6)
             : text;
}

/// Negative values are verification results, and positive ones library errors.
class Category final : public boost::system::error_category {
 public:
  const char* name() const noexcept override { return "tls"; }
  std::string message(int value) const override {
    return value < 0 ? verification_text(-value) : library_text(static_cast<unsigned long>(value));
  }
};

const Category kCategory;

}  // namespace

boost::system::error_code verification_error(long result) { return {-static_cast<int>(result), kCategory}; }

boost::system::error_code take_library_error() {
  const unsigned long code = ERR_get_error();
  ERR_clear_error();
  return {code == 0 || ERR_SYSTEM_ERROR(code) ? 1 : static_cast<int>(code), kCategory};
}

bool is_tls_error(const boost::system::error_code& error) { return error.category() == kCategory; }

}  // namespace pawl::real::tls
