#pragma once
// OpenSSL failures as error codes whose messages name the cause.

#include <boost/system/error_code.hpp>

namespace pawl::real::tls {

/// The first byte of a TLS connection. None of the plain protocols starts with it.
inline constexpr char kHandshakeRecord = 0x16;

/// For an X509_V_ERR_* value.
boost::system::error_code verification_error(long result);
/// Empties this thread's OpenSSL error queue and returns its first entry.
boost::system::error_code take_library_error();
/// False for errors of the network.
bool is_tls_error(const boost::system::error_code& error);

}  // namespace pawl::real::tls
