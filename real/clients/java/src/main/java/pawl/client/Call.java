package pawl.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.StringJoiner;
import java.util.function.Consumer;
import pawl.client.api.Request;

/** A request with all its attempts, bound to its route. */
final class Call {
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    final ObjectNode message;
    final String method;
    /** Null for GET. */
    final byte[] body;
    /** Null if the request is harmless to repeat. */
    Write write;
    /** How long the node may delay its response. */
    long longPollNanos;
    /** Replaces the attempt timeout, and exempts the call from the limit on concurrent calls. */
    long renewalTimeoutNanos;
    /** If set, the response is a stream. This gets it after its first event, which is the reply. */
    Consumer<EventStream> stream;

    private final String path;
    private final StringJoiner query = new StringJoiner("&");

    Call(Request<?> request) {
        this(request.route().http(), request.json());
    }

    /** `route` is "METHOD PATH", and the path may name one field in braces. */
    Call(String route, ObjectNode message) {
        this.message = message;
        ObjectNode fields = message.deepCopy();
        method = route.substring(0, route.indexOf(' '));
        path = bindPath(route.substring(method.length() + 1), fields);
        boolean hasRawBody = route.equals("PUT /v1/keys/{key}") || route.equals("POST /v1/keys/{key}:append");
        if (hasRawBody || method.equals("GET")) {
            body = hasRawBody ? bytesOf(fields.remove("value")) : null;
            addParameters("", fields);
        } else {
            body = fields.toString().getBytes(StandardCharsets.UTF_8);
        }
    }

    /** The path and the query. */
    String target() {
        var all = new StringJoiner("&").merge(query);
        if (write != null) {
            all.add("idempotency_key=" + escape(write.key()));
            if (write.guard() != null) {
                all.add("guard.lock=" + escape(write.guard().getLock()));
                all.add("guard.token=" + write.guard().getToken());
            }
        }
        return all.length() == 0 ? path : path + "?" + all;
    }

    private static String bindPath(String template, ObjectNode fields) {
        int open = template.indexOf('{');
        if (open < 0) {
            return template;
        }
        int close = template.indexOf('}');
        String field = template.substring(open + 1, close);
        byte[] name = bytesOf(fields.remove(field));
        // The server ignores a trailing slash, so an empty name would select the listing.
        if (name.length == 0) {
            throw new PawlException(ErrorCode.INVALID_ARGUMENT, field + " is empty");
        }
        return template.substring(0, open) + escape(name) + template.substring(close + 1);
    }

    private void addParameters(String prefix, JsonNode fields) {
        fields.fieldNames().forEachRemaining(name -> {
            JsonNode value = fields.get(name);
            if (value.isObject()) {
                addParameters(prefix + name + ".", value);
            } else {
                query.add(prefix + name + "=" + escape(bytesOf(value)));
            }
        });
    }

    private static byte[] bytesOf(JsonNode value) {
        if (value instanceof BinaryNode binary) {
            return binary.binaryValue();
        }
        return value == null ? new byte[0] : value.asText().getBytes(StandardCharsets.UTF_8);
    }

    private static String escape(String text) {
        return escape(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Also escapes colons, which can select another route, and the slashes and dots that a proxy would resolve. */
    private static String escape(byte[] bytes) {
        var text = new StringBuilder();
        for (byte next : bytes) {
            if (next > 0 && Character.isLetterOrDigit(next) || next == '-' || next == '_') {
                text.append((char) next);
            } else {
                HEX.toHexDigits(text.append('%'), next);
            }
        }
        return text.toString();
    }
}
