package pawl.client.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/**
 * A view of one JSON object of the REST API. A field that is not set reads as zero or empty. Setters change the message
 * and return it, so do not share one between threads while it changes.
 */
public abstract class Message {
    private final ObjectNode json;

    Message(ObjectNode json) {
        this.json = json == null ? JsonNodeFactory.instance.objectNode() : json;
    }

    /** Also has the fields that a newer release of pawl has added. */
    public final ObjectNode json() {
        return json;
    }

    @Override
    public final boolean equals(Object other) {
        return other != null && other.getClass() == getClass() && json.equals(((Message) other).json);
    }

    @Override
    public final int hashCode() {
        return json.hashCode();
    }

    @Override
    public final String toString() {
        return getClass().getSimpleName() + json;
    }

    final <T> T read(String field, Function<JsonNode, T> convert) {
        return convert.apply(json.path(field));
    }

    final <T> List<T> readAll(String field, Function<JsonNode, T> convert) {
        var all = new ArrayList<T>();
        json.path(field).forEach(it -> all.add(convert.apply(it)));
        return Collections.unmodifiableList(all);
    }

    final void write(String field, Object value) {
        json.set(field, toJson(Objects.requireNonNull(value, field)));
    }

    final void append(String field, Object value) {
        json.withArray(field).add(toJson(Objects.requireNonNull(value, field)));
    }

    private static JsonNode toJson(Object value) {
        var nodes = JsonNodeFactory.instance;
        if (value instanceof Message message) {
            return message.json.deepCopy();
        } else if (value instanceof Bytes bytes) {
            return nodes.binaryNode(bytes.toArray());
        } else if (value instanceof Boolean flag) {
            return nodes.booleanNode(flag);
        } else if (value instanceof Integer number) {
            return nodes.numberNode(number);
        } else if (value instanceof Double number) {
            return nodes.numberNode(number);
        }
        // Text, the name of a constant, or a 64-bit integer.
        return nodes.textNode(value.toString());
    }

    static double toDouble(JsonNode node) {
        return node.isMissingNode() ? 0 : Double.parseDouble(node.asText());
    }

    static long toLong(JsonNode node) {
        return node.isMissingNode() ? 0 : Long.parseLong(node.asText());
    }

    static long toUnsignedLong(JsonNode node) {
        return node.asText().startsWith("-") || node.isMissingNode()
            ? toLong(node) : Long.parseUnsignedLong(node.asText());
    }

    static int toInt(JsonNode node) {
        return node.asInt();
    }

    static boolean toBoolean(JsonNode node) {
        return node.asBoolean();
    }

    static String toText(JsonNode node) {
        return node.asText();
    }

    static ObjectNode toObject(JsonNode node) {
        return node instanceof ObjectNode object ? object : null;
    }

    static Bytes toBytes(JsonNode node) {
        try {
            // The JDK's decoder is several times as fast as Jackson's.
            byte[] content = node.isTextual() ? Base64.getDecoder().decode(node.textValue()) : node.binaryValue();
            return content == null ? Bytes.EMPTY : Bytes.of(content);
        } catch (IOException | IllegalArgumentException malformed) {
            throw new UncheckedIOException(new IOException("a field is not base64", malformed));
        }
    }

    /** The first constant stands for a field that is not set. */
    static <T extends Enum<T>> T toEnum(JsonNode node, T[] constants) {
        for (T constant : constants) {
            if (constant.name().equals(node.asText())) {
                return constant;
            }
        }
        return constants[0];
    }
}
