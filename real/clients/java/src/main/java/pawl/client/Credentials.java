package pawl.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;

/** The secrets of a client as they were last read. A part that it lacks is null. */
record Credentials(String authorization, String caPem, String certificatePem, String keyPem) {
    static Credentials read(PawlClientBuilder settings) throws IOException {
        String password = settings.passwordFile == null ? settings.password : secretIn(settings.passwordFile);
        String token = settings.tokenFile == null ? settings.token : secretIn(settings.tokenFile);
        String authorization = token == null ? null : "Bearer " + token;
        if (settings.user != null) {
            byte[] pair = (settings.user + ":" + password).getBytes(StandardCharsets.UTF_8);
            authorization = "Basic " + Base64.getEncoder().encodeToString(pair);
        } else if (token != null && !token.matches("[!-~]+")) {
            throw new IOException("the token is empty, or has characters that no token has");
        }
        return new Credentials(authorization, contentOf(settings.caFile), contentOf(settings.certificateFile),
            contentOf(settings.keyFile));
    }

    /** Refuses an endpoint to which the login would travel in the clear. */
    static void checkDestination(PawlClientBuilder settings, URI endpoint) {
        boolean hasLogin = settings.user != null || settings.token != null || settings.tokenFile != null;
        if (!hasLogin || endpoint.getScheme().equals("https") || settings.isInsecure
            || "1".equals(System.getenv("PAWL_INSECURE"))) {
            return;
        }
        requireLoopback(endpoint.getHost());
        if (settings.proxy != null) {
            InetAddress resolved = settings.proxy.getAddress();
            if (resolved == null || !resolved.isLoopbackAddress()) {
                requireLoopback(settings.proxy.getHostString());
            }
        }
    }

    /** Other names are not looked up, because their addresses can change. */
    private static void requireLoopback(String host) {
        PawlClientBuilder.require(host.matches("localhost|127(\\.\\d{1,3}){3}|\\[::1]"),
            "the password or token would go to " + host + " in the clear: use TLS, or on a trusted network "
                + "insecure(true) (or set PAWL_INSECURE=1)");
    }

    /** The same without the login. */
    Credentials tlsPart() {
        return new Credentials(null, caPem, certificatePem, keyPem);
    }

    @Override
    public String toString() {
        return "Credentials";
    }

    private static String secretIn(Path file) throws IOException {
        return contentOf(file).replaceFirst("(\r\n|\r|\n)\\z", "");
    }

    private static String contentOf(Path file) throws IOException {
        if (file == null) {
            return null;
        }
        String text = Files.readString(file).replaceFirst("^\uFEFF", "");
        if (text.isBlank()) {
            throw new IOException(file + " is empty");
        }
        return text;
    }
}
