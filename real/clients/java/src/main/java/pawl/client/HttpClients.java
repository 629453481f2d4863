package pawl.client;

import java.io.IOException;
import java.net.ProxySelector;
import java.net.http.HttpClient;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.SSLContext;

/** A client's credentials, and the connection pools that go with them. {@link Nodes} guards it. */
final class HttpClients {
    private final PawlClientBuilder settings;
    /** By the name that certificates must have; empty for the one in the URL. */
    private final Map<String, HttpClient> pools = new HashMap<>();
    private Credentials credentials;
    /** Null for the JDK's default. */
    private SSLContext tls;

    HttpClients(PawlClientBuilder settings) {
        this.settings = settings;
        tls = settings.sslContext;
        try {
            load();
        } catch (IOException | GeneralSecurityException | IllegalArgumentException unusable) {
            throw new PawlException(ErrorCode.INVALID_ARGUMENT, "cannot read the credentials: " + unusable, unusable);
        }
    }

    Credentials credentials() {
        return credentials;
    }

    /** Files that are missing or damaged, as while they are being replaced, leave the previous content in use. */
    void reload() {
        try {
            load();
        } catch (IOException | GeneralSecurityException | IllegalArgumentException unusable) {
            Reporter.debug("cannot read the credentials again", unusable);
        }
    }

    HttpClient poolFor(String certifiedName) {
        return pools.computeIfAbsent(certifiedName, name -> {
            // Nothing that the library does with a response blocks, so the pool's own thread can do it.
            var builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).executor(Runnable::run)
                .proxy(settings.proxy == null ? HttpClient.Builder.NO_PROXY : ProxySelector.of(settings.proxy));
            try {
                SSLContext context = tls == null ? SSLContext.getDefault() : tls;
                return builder.sslContext(name.isEmpty() ? context : Tls.forName(context, name)).build();
            } catch (GeneralSecurityException broken) {
                throw new PawlException(ErrorCode.INVALID_ARGUMENT, "the JDK's TLS settings are unusable", broken);
            }
        });
    }

    /** Java 17 closes the connections of a pool once it has been collected. */
    void dropPools() {
        pools.clear();
    }

    private void load() throws IOException, GeneralSecurityException {
        Credentials read = Credentials.read(settings);
        boolean hasFiles = read.caPem() != null || read.keyPem() != null;
        if (hasFiles && (credentials == null || !read.tlsPart().equals(credentials.tlsPart()))) {
            tls = Tls.contextOf(read);
            dropPools();
        }
        credentials = read;
    }
}
