#include "real/tls/stream.h"

#include <unistd.h>

#include <boost/asio/post.hpp>

#include "real/tls/context.h"
#include "real/tls/errors.h"
#include "real/tls/openssl.h"

namespace pawl::real::tls {
namespace {

/// In ALPN wire format; null for protocols without a name.
const char* alpn_of(Protocol protocol) {
  if (protocol == Protocol::Grpc) return "\x02h2";
  if (protocol == Protocol::Rest) return "\x02h2\x08http/1.1";
  return protocol == Protocol::Http ? "\x08http/1.1" : nullptr;
}

int require_node_certificate(int is_valid, X509_STORE_CTX* check) {
  if (is_valid != 1 || is_node_certificate(X509_STORE_CTX_get0_cert(check))) return is_valid;
  X509_STORE_CTX_set_error(check, X509_V_ERR_APPLICATION_VERIFICATION);
  return 0;
}

/// Empty unless the subject has exactly one.
std::string common_name_of(const X509* certificate) {
  const X509_NAME* subject = X509_get_subject_name(certificate);
  const int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (index < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, index) >= 0) return {};
  unsigned char* text = nullptr;
  const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
  std::string name(text, text + std::max(size, 0));
  OPENSSL_free(text);
  return name;
}

/// SSL_get_error() needs an empty queue. Looking is much cheaper than clearing.
void drop_stale_errors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
}

}  // namespace

void Stream::FreeSession::operator()(ssl_st* ssl) const { SSL_free(ssl); }

Stream::Status Stream::create_session(const Context& context, Protocol protocol, bool requires_certificate) {
  ssl_.reset(SSL_new(context.native.get()));
  if (!ssl_ || SSL_set_fd(ssl_.get(), socket_.native_handle()) != 1) return take_library_error();
  const bool is_peer = protocol == Protocol::Peer;
  SSL_set_verify(ssl_.get(),
                 SSL_VERIFY_PEER | (is_peer || requires_certificate ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                 is_peer ? require_node_certificate : nullptr);
  Status error;
  (void)socket_.non_blocking(true, error);
  return error;
}

void Stream::accept_tls(const Context& context, Protocol protocol, bool requires_certificate, Done done) {
  if (const Status error = create_session(context, protocol, requires_certificate)) return done(error);
  SSL_set_app_data(ssl_.get(), alpn_of(protocol));
  SSL_set_accept_state(ssl_.get());
  handshake(std::move(done));
}

void Stream::connect_tls(const Context& context, Protocol protocol, const std::string& host, Done done) {
  if (const Status error = create_session(context, protocol, true)) return done(error);
  SSL* ssl = ssl_.get();
  SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  // Certificates hold neither the root label of a DNS name nor the zone of an IPv6 address.
  const std::string name = host.substr(0, host.ends_with('.') ? host.size() - 1 : host.find('%'));
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), name.c_str()) != 1 &&
      (SSL_set1_host(ssl, name.c_str()) != 1 || SSL_set_tlsext_host_name(ssl, name.c_str()) != 1))
    return done(take_library_error());
  if (const auto* alpn = reinterpret_cast<const unsigned char*>(alpn_of(protocol)))
    SSL_set_alpn_protos(ssl, alpn, alpn[0] + 1U);
  SSL_set_connect_state(ssl);
  handshake(std::move(done));
}

void Stream::handshake(Done done) {
  drop_stale_errors();
  const Status status = status_of(SSL_do_handshake(ssl_.get()));
  if (status != boost::asio::error::would_block) {
    has_buffered_input_ = SSL_has_pending(ssl_.get()) == 1;
    return done(status);
  }
  socket_.async_wait(SSL_want_write(ssl_.get()) ? Socket::wait_write : Socket::wait_read,
                     [this, done = std::move(done)](const Status& error) mutable {
                       if (error || !ssl_) return done(boost::asio::error::operation_aborted);
                       handshake(std::move(done));
                     });
}

Stream::Status Stream::status_of(int result) {
  if (result > 0) return {};
  const int system_error = errno;
  switch (SSL_get_error(ssl_.get(), result)) {
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE: return boost::asio::error::would_block;
    case SSL_ERROR_ZERO_RETURN: return boost::asio::error::eof;
    case SSL_ERROR_SYSCALL:
      failure_.assign(system_error == 0 || system_error == EAGAIN ? ECONNRESET : system_error,
                      boost::system::system_category());
      return failure_;
    default: break;
  }
  failure_ = take_library_error();
  if (const long verified = SSL_get_verify_result(ssl_.get()); verified != X509_V_OK)
    failure_ = verification_error(verified);
  return failure_;
}

Identity Stream::identity() const {
  X509* certificate = ssl_ ? SSL_get0_peer_certificate(ssl_.get()) : nullptr;
  if (certificate == nullptr || SSL_get_verify_result(ssl_.get()) != X509_V_OK) return {};
  // No user can have this name, but it shows that the caller has a certificate.
  const std::string name = common_name_of(certificate);
  return {.common_name = name.empty() ? "(unnamed)" : name, .is_node = is_node_certificate(certificate)};
}

Stream::Status Stream::move_to(const executor_type& executor) {
  Status error;
  const auto protocol = socket_.local_endpoint(error).protocol();
  const int descriptor = error ? -1 : socket_.release(error);
  socket_ = Socket(executor);
  if (!error) (void)socket_.assign(protocol, descriptor, error);
  if (error && descriptor >= 0) ::close(descriptor);
  if (!error) (void)socket_.non_blocking(true, error);
  if (error) {
    failure_ = error;
    close();
  }
  return error;
}

std::size_t Stream::read_tls(boost::asio::mutable_buffer buffer, Status& error) {
  drop_stale_errors();
  error = failure_;
  std::size_t total = 0;
  while (!error && buffer.size() > 0) {
    std::size_t size = 0;
    error = status_of(SSL_read_ex(ssl_.get(), buffer.data(), buffer.size(), &size));
    if (error) break;
    total += size;
    buffer += size;
    // After a short record the socket is probably empty, which saves a system call.
    if (size < kRecordBytes && SSL_has_pending(ssl_.get()) == 0) break;
  }
  has_buffered_input_ = error ? error != boost::asio::error::would_block : SSL_has_pending(ssl_.get()) == 1;
  // The next read repeats the error.
  if (total > 0) error.clear();
  return total;
}

std::size_t Stream::write_tls(boost::asio::const_buffer buffer, Status& error) {
  error = failure_;
  if (error || buffer.size() == 0) return 0;
  drop_stale_errors();
  std::size_t size = 0;
  error = status_of(SSL_write_ex(ssl_.get(), buffer.data(), buffer.size(), &size));
  // The other side has stalled within a handshake message. Waiting until the socket is writable would spin.
  if (error == boost::asio::error::would_block && SSL_want_read(ssl_.get()))
    error = failure_ = boost::asio::error::connection_aborted;
  return error ? 0 : size;
}

void Stream::post_success(std::move_only_function<void(Status)> done) {
  boost::asio::post(get_executor(), [done = std::move(done)]() mutable { done({}); });
}

void Stream::async_read_tls(boost::asio::mutable_buffer buffer, Transferred done) {
  async_wait_readable([this, buffer, done = std::move(done)](Status error) mutable {
    if (!ssl_) error = boost::asio::error::operation_aborted;
    const std::size_t size = error ? 0 : read_tls(buffer, error);
    if (error == boost::asio::error::would_block) return async_read_tls(buffer, std::move(done));
    done(error, size);
  });
}

void Stream::async_write_tls(std::string record, Transferred done) {
  Status error;
  const std::size_t size = write_tls(boost::asio::buffer(record), error);
  if (error != boost::asio::error::would_block)
    return boost::asio::post(get_executor(),
                             [error, size, done = std::move(done)]() mutable { done(error, size); });
  socket_.async_wait(Socket::wait_write, [this, record = std::move(record),
                                          done = std::move(done)](const Status& cancelled) mutable {
    if (cancelled || !ssl_) return done(boost::asio::error::operation_aborted, 0);
    async_write_tls(std::move(record), std::move(done));
  });
}

void Stream::notify_close() {
  if (!ssl_ || failure_ || SSL_is_init_finished(ssl_.get()) == 0) return;
  if ((SSL_get_shutdown(ssl_.get()) & SSL_SENT_SHUTDOWN) == 0) SSL_shutdown(ssl_.get());
  drop_stale_errors();
}

void Stream::shutdown_send() {
  notify_close();
  Status ignored;
  (void)socket_.shutdown(Socket::shutdown_send, ignored);
}

void Stream::close() {
  notify_close();
  ssl_.reset();
  failure_.clear();
  has_buffered_input_ = false;
  Status ignored;
  (void)socket_.close(ignored);
}

}  // namespace pawl::real::tls
