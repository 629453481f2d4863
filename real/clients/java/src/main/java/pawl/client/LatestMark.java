package pawl.client;

import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The greatest mark that any cluster has given a client. Every request sends it, and a cluster that a restored one has
 * replaced then refuses the request.
 */
final class LatestMark {
    private static final String HEADER = "pawl-mark";

    private final AtomicReference<String> latest = new AtomicReference<>("");

    void addTo(HttpRequest.Builder request) {
        String mark = latest.get();
        if (!mark.isEmpty()) {
            request.header(HEADER, mark);
        }
    }

    void observe(HttpHeaders headers) {
        headers.firstValue(HEADER)
            .ifPresent(mark -> latest.updateAndGet(known -> mark.compareTo(known) > 0 ? mark : known));
    }
}
