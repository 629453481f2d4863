package pawl.client;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.Executor;

/** One configured URL, and the nodes that its host name stands for. {@link Nodes} guards it. */
final class Endpoint {
    /** One destination of connections. Without an address, the JDK resolves the name. */
    record Node(Endpoint endpoint, String address) {
        String url() {
            URI uri = endpoint.uri;
            return address.isEmpty() ? uri.toString()
                : uri.getScheme() + "://" + address + (uri.getPort() < 0 ? "" : ":" + uri.getPort()) + uri.getRawPath();
        }

        /** Empty if it is the host of url(), or there is no certificate. */
        String certifiedName() {
            return address.isEmpty() || endpoint.uri.getScheme().equals("http") ? "" : endpoint.uri.getHost();
        }
    }

    final URI uri;
    List<Node> nodes = List.of(new Node(this, ""));
    long lookedUpAt = System.nanoTime() - Deadline.SECOND;
    boolean isLookingUp;
    /** Sends the requests that go to the name. While its resolver hangs, other endpoints still work. */
    final Executor sender = Threads.atMost(1);
    private final boolean isName;

    /** The error does not quote the text, which may contain a password. */
    Endpoint(String text, boolean needsTls) {
        String url = text.contains("://") ? text.strip() : (needsTls ? "https://" : "http://") + text.strip();
        URI parsed;
        try {
            parsed = new URI(url.replaceFirst("/+$", ""));
        } catch (URISyntaxException malformed) {
            parsed = URI.create("");
        }
        if (parsed.getHost() == null || parsed.getPort() > 0xffff || parsed.getRawUserInfo() != null
            || parsed.getRawQuery() != null || parsed.getRawFragment() != null
            || !parsed.getScheme().matches("https?")) {
            throw new PawlException(ErrorCode.INVALID_ARGUMENT,
                "an endpoint must be HOST:PORT, http://HOST:PORT or https://HOST:PORT");
        }
        if (needsTls && !parsed.getScheme().equals("https")) {
            throw new PawlException(ErrorCode.INVALID_ARGUMENT, "TLS is configured, but " + parsed + " is not https");
        }
        uri = parsed;
        isName = !uri.getHost().matches("\\[.*|[0-9.]+");
    }

    boolean isName() {
        return isName;
    }

    /** IPv4 first. A name with at most one address of each family is a single node, which is reached by name. */
    List<Node> lookUp(boolean isOrdered) throws UnknownHostException {
        var found = new ArrayList<>(new LinkedHashSet<>(List.of(InetAddress.getAllByName(uri.getHost()))));
        if (!isOrdered) {
            Collections.shuffle(found);
        }
        found.sort(Comparator.comparing(it -> !(it instanceof Inet4Address)));
        if (found.stream().map(Object::getClass).distinct().count() == found.size()) {
            return List.of(new Node(this, ""));
        }
        return found.stream()
            .map(it -> it instanceof Inet4Address ? it.getHostAddress() : "[" + it.getHostAddress() + "]")
            .map(address -> new Node(this, address)).toList();
    }

    /** The nodes that remain keep their order. */
    void replaceNodes(List<Node> found) {
        var all = new LinkedHashSet<>(nodes);
        all.retainAll(found);
        all.addAll(found);
        nodes = List.copyOf(all);
    }
}
