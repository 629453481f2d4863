package pawl.client;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;

/** The settings of a {@link PawlClient}. Only the endpoints are required. */
public final class PawlClientBuilder implements Cloneable {
    List<String> endpoints = List.of();
    boolean isOrdered;
    Duration timeout = Duration.ofSeconds(10);
    Duration attemptTimeout = Duration.ofSeconds(2);
    Path caFile;
    Path certificateFile;
    Path keyFile;
    SSLContext sslContext;
    String user;
    String password;
    Path passwordFile;
    String token;
    Path tokenFile;
    boolean isInsecure;
    InetSocketAddress proxy;
    Consumer<ConnectionState> stateListener = state -> {};

    PawlClientBuilder() {}

    /** The nodes' --rest addresses: HOST:PORT, http://HOST:PORT or https://HOST:PORT. */
    public PawlClientBuilder endpoints(String... addresses) {
        return endpoints(List.of(addresses));
    }

    public PawlClientBuilder endpoints(List<String> addresses) {
        endpoints = List.copyOf(addresses);
        return this;
    }

    /** Tries the endpoints in the given order. By default each client shuffles them. */
    public PawlClientBuilder orderedEndpoints(boolean ordered) {
        isOrdered = ordered;
        return this;
    }

    /** Of a call with all its retries. The default is 10 s. */
    public PawlClientBuilder timeout(Duration limit) {
        timeout = positive(limit);
        return this;
    }

    /** Until a call leaves a silent node. The default is 2 s. It doubles, up to three times, if all are too slow. */
    public PawlClientBuilder attemptTimeout(Duration limit) {
        attemptTimeout = positive(limit);
        return this;
    }

    /** A PEM file of the trusted authorities. It turns TLS on, as the next two do. */
    public PawlClientBuilder caFile(Path file) {
        caFile = Objects.requireNonNull(file);
        return this;
    }

    /** PEM files of a client certificate and of its unencrypted PKCS #8 key. */
    public PawlClientBuilder certificateFiles(Path certificate, Path key) {
        certificateFile = Objects.requireNonNull(certificate);
        keyFile = Objects.requireNonNull(key);
        return this;
    }

    /** Instead of the PEM files, as for a key store. */
    public PawlClientBuilder sslContext(SSLContext context) {
        sslContext = Objects.requireNonNull(context);
        return this;
    }

    public PawlClientBuilder password(String name, String secret) {
        user = Objects.requireNonNull(name);
        password = Objects.requireNonNull(secret);
        passwordFile = null;
        return this;
    }

    public PawlClientBuilder passwordFile(String name, Path file) {
        user = Objects.requireNonNull(name);
        passwordFile = Objects.requireNonNull(file);
        return this;
    }

    public PawlClientBuilder token(String secret) {
        token = Objects.requireNonNull(secret);
        tokenFile = null;
        return this;
    }

    public PawlClientBuilder tokenFile(Path file) {
        tokenFile = Objects.requireNonNull(file);
        return this;
    }

    /** Lets a password or token travel without TLS to other hosts than loopback. So does PAWL_INSECURE=1. */
    public PawlClientBuilder insecure(boolean insecure) {
        isInsecure = insecure;
        return this;
    }

    /** An HTTP proxy. The JVM's proxy properties are ignored. */
    public PawlClientBuilder proxy(InetSocketAddress address) {
        proxy = Objects.requireNonNull(address);
        return this;
    }

    /** It is called whenever the state changes, in order and on a thread of the library. */
    public PawlClientBuilder connectionStateListener(Consumer<ConnectionState> listener) {
        stateListener = Objects.requireNonNull(listener);
        return this;
    }

    /** Checks the settings and reads the credentials. The client connects at its first call. */
    public PawlClient build() {
        require(!endpoints.isEmpty(), "at least one endpoint is required");
        require(user == null || token == null && tokenFile == null, "give a password or a token, not both");
        require(sslContext == null || caFile == null && keyFile == null, "give PEM files or an SSLContext, not both");
        try {
            return new PawlClient((PawlClientBuilder) clone());
        } catch (CloneNotSupportedException impossible) {
            throw new AssertionError(impossible);
        }
    }

    boolean usesTls() {
        return sslContext != null || caFile != null || keyFile != null;
    }

    static Duration positive(Duration limit) {
        require(!limit.isNegative() && !limit.isZero(), "a timeout must be greater than zero");
        return limit;
    }

    static void require(boolean holds, String rule) {
        if (!holds) {
            throw new PawlException(ErrorCode.INVALID_ARGUMENT, rule);
        }
    }
}
