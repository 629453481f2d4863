import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Writes a class for each message that a REST call uses. Usage: java GenerateApi.java api.binpb DIRECTORY */
public final class GenerateApi {
    /** The services of sequences and locks are older than the option that names a route. */
    private static final Map<String, String> ROUTES = Map.ofEntries(
        Map.entry("Sequencer.Create", "PUT /v1/sequences/{name}"),
        Map.entry("Sequencer.Next", "POST /v1/sequences/{name}:next"),
        Map.entry("Sequencer.Reserve", "POST /v1/sequences/{name}:reserve"),
        Map.entry("Sequencer.Get", "GET /v1/sequences/{name}"),
        Map.entry("Sequencer.Delete", "DELETE /v1/sequences/{name}"),
        Map.entry("Sequencer.Alter", "PATCH /v1/sequences/{name}"),
        Map.entry("Sequencer.List", "GET /v1/sequences"),
        Map.entry("Locks.Acquire", "POST /v1/locks/{name}:acquire"),
        Map.entry("Locks.Await", "GET /v1/locks/{name}:await"),
        Map.entry("Locks.Renew", "POST /v1/locks/{name}:renew"),
        Map.entry("Locks.Release", "POST /v1/locks/{name}:release"),
        Map.entry("Locks.Get", "GET /v1/locks/{name}"),
        Map.entry("Locks.List", "GET /v1/locks"));
    /** The client sets these, or only nodes use them. */
    private static final Set<String> HIDDEN = Set.of("options", "idempotency_key", "store", "receipt");
    private static final int CUSTOM_OPTION = 74200;

    /** One protobuf message of the descriptor set. A value is a Long or a byte[]. */
    private record Proto(Map<Integer, List<Object>> fields) {
        static Proto parse(byte[] bytes) {
            var fields = new HashMap<Integer, List<Object>>();
            var in = ByteBuffer.wrap(bytes);
            while (in.hasRemaining()) {
                long tag = varint(in);
                var values = fields.computeIfAbsent((int) (tag >>> 3), it -> new ArrayList<>());
                if ((tag & 7) == 0) {
                    values.add(varint(in));
                } else {
                    var value = new byte[(tag & 7) == 2 ? (int) varint(in) : (tag & 7) == 1 ? 8 : 4];
                    in.get(value);
                    values.add(value);
                }
            }
            return new Proto(fields);
        }

        static long varint(ByteBuffer in) {
            long number = 0;
            for (int shift = 0;; shift += 7) {
                byte next = in.get();
                number |= (long) (next & 0x7f) << shift;
                if (next >= 0) {
                    return number;
                }
            }
        }

        List<Proto> all(int field) {
            return fields.getOrDefault(field, List.of()).stream().map(it -> parse((byte[]) it)).toList();
        }

        Proto one(int field) {
            return parse(bytes(field));
        }

        byte[] bytes(int field) {
            return fields.containsKey(field) ? (byte[]) fields.get(field).get(0) : new byte[0];
        }

        String text(int field) {
            return new String(bytes(field), StandardCharsets.UTF_8);
        }

        int number(int field) {
            return fields.containsKey(field) ? ((Long) fields.get(field).get(0)).intValue() : 0;
        }
    }

    /** A message or enum. `path` is its place in the file, under which `comments` has its text. */
    private record Type(Proto proto, boolean isEnum, String path, Map<String, String> comments) {}

    private record Method(String route, String reply, boolean isStream) {}

    private final Path directory;
    private final Map<String, Type> types = new HashMap<>();
    private final Map<String, Method> methods = new HashMap<>();
    private final Map<String, String> steps = new HashMap<>();
    private final Set<String> written = new HashSet<>();

    private GenerateApi(Path directory) {
        this.directory = directory;
    }

    public static void main(String[] args) throws IOException {
        var generator = new GenerateApi(Files.createDirectories(Path.of(args[1], "pawl", "client", "api")));
        Proto.parse(Files.readAllBytes(Path.of(args[0]))).all(1).forEach(generator::read);
        for (Proto field : generator.types.get("Step").proto.all(2)) {
            generator.steps.put(className(field.text(6)), field.text(1));
        }
        for (var method : generator.methods.entrySet()) {
            generator.write(method.getKey());
            generator.write(method.getValue().reply);
        }
    }

    private static String className(String fullName) {
        return fullName.replace(".pawl.v1.", "").replace(".", "");
    }

    private static String camelCase(String name) {
        var text = new StringBuilder();
        for (String word : name.split("_")) {
            text.append(Character.toUpperCase(word.charAt(0))).append(word.substring(1));
        }
        return text.toString();
    }

    private void read(Proto file) {
        var comments = new HashMap<String, String>();
        for (Proto location : file.one(9).all(1)) {
            var path = new StringBuilder();
            for (var in = ByteBuffer.wrap(location.bytes(1)); in.hasRemaining();) {
                path.append('/').append(Proto.varint(in));
            }
            comments.put(path.toString(), location.text(3));
        }
        List<Proto> messages = file.all(4);
        for (int i = 0; i < messages.size(); i++) {
            String name = messages.get(i).text(1);
            types.put(name, new Type(messages.get(i), false, "/4/" + i, comments));
            List<Proto> enums = messages.get(i).all(4);
            for (int j = 0; j < enums.size(); j++) {
                types.put(name + enums.get(j).text(1), new Type(enums.get(j), true, "/4/" + i + "/4/" + j, comments));
            }
        }
        for (Proto service : file.all(6)) {
            for (Proto method : service.all(2)) {
                String declared = method.one(4).one(CUSTOM_OPTION).text(3);
                String route = ROUTES.getOrDefault(service.text(1) + "." + method.text(1), declared);
                if (!route.isEmpty()) {
                    methods.put(className(method.text(2)),
                        new Method(route, className(method.text(3)), method.number(6) != 0));
                }
            }
        }
    }

    private static String javadoc(Type type, String path, String indent) {
        String text = type.comments.getOrDefault(type.path + path, "").replaceAll("\\s+", " ").strip();
        text = text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;").replace("*/", "*&#47;");
        text = text.replace("\\", "&#92;").replace("@", "&#64;");
        return text.isEmpty() ? "" : indent + "/** " + text + " */\n";
    }

    private void write(String name) throws IOException {
        if (!written.add(name)) {
            return;
        }
        Type type = types.get(name);
        String body = type.isEnum ? enumText(name, type) : classText(name, type);
        Files.writeString(directory.resolve(name + ".java"),
            "// Generated from api.binpb. Do not edit.\npackage pawl.client.api;\n\n" + javadoc(type, "", "") + body);
    }

    private static String enumText(String name, Type type) {
        var text = new StringBuilder("public enum " + name + " {\n");
        List<Proto> values = type.proto.all(2);
        for (int i = 0; i < values.size(); i++) {
            text.append(javadoc(type, "/2/" + i, "    ")).append("    ").append(values.get(i).text(1)).append(",\n");
        }
        return text + "}\n";
    }

    private String classText(String name, Type type) throws IOException {
        Method method = methods.get(name);
        boolean isRequest = method != null && !method.isStream;
        var text = new StringBuilder("""
            public final class %1$s extends %2$s {
                public %1$s() {
                    super(null);
                }

                public %1$s(com.fasterxml.jackson.databind.node.ObjectNode json) {
                    super(json);
                }
            """.formatted(name, isRequest ? "Request<" + method.reply + ">" : "Message"));
        if (isRequest) {
            boolean writes = type.proto.all(2).stream().anyMatch(it -> it.text(1).equals("idempotency_key"));
            text.append("""

                    @Override
                    public Route<%1$s> route() {
                        return new Route<>("%2$s", %3$s, "%4$s", %1$s::new);
                    }
                """.formatted(method.reply, method.route, writes, steps.getOrDefault(name, "")));
        }
        List<Proto> fields = type.proto.all(2);
        for (int i = 0; i < fields.size(); i++) {
            Proto field = fields.get(i);
            String typeName = className(field.text(6));
            boolean isInternal = field.one(8).one(CUSTOM_OPTION).number(20) != 0;
            if (!isInternal && !HIDDEN.contains(field.text(1)) && !typeName.equals("Error")
                && !typeName.startsWith("ValuesQuery")) {
                text.append(accessors(name, field, javadoc(type, "/2/" + i, "    ")));
            }
        }
        return text + "}\n";
    }

    private String accessors(String owner, Proto field, String javadoc) throws IOException {
        String typeName = className(field.text(6));
        // The Java type, and how Message reads it.
        String[] kind = switch (field.number(5)) {
            case 1 -> new String[] {"double", "Message::toDouble"};
            case 3, 18 -> new String[] {"long", "Message::toLong"};
            case 4, 6 -> new String[] {"long", "Message::toUnsignedLong"};
            case 5, 13 -> new String[] {"int", "Message::toInt"};
            case 8 -> new String[] {"boolean", "Message::toBoolean"};
            case 9 -> new String[] {"String", "Message::toText"};
            case 11 -> new String[] {typeName, "it -> new " + typeName + "(toObject(it))"};
            case 12 -> new String[] {"Bytes", "Message::toBytes"};
            case 14 -> new String[] {typeName, "it -> toEnum(it, " + typeName + ".values())"};
            default -> throw new IllegalArgumentException("the type of " + field.text(1) + " is not supported");
        };
        if (!typeName.isEmpty()) {
            write(typeName);
        }
        boolean isRepeated = field.number(4) == 3;
        String template = isRepeated ? """

            %6$s    public java.util.List<%3$s> get%2$sList() {
                    return readAll("%4$s", %5$s);
                }

                public %1$s add%2$s(%3$s value) {
                    append("%4$s", value);
                    return this;
                }
            """ : """

            %6$s    public %3$s get%2$s() {
                    return read("%4$s", %5$s);
                }

            %6$s    public %1$s set%2$s(%3$s value) {
                    write("%4$s", value);
                    return this;
                }
            """;
        if (kind[0].equals("Bytes")) {
            template += """

                    /** As UTF-8. */
                    public %1$s VERB%2$s(String value) {
                        return VERB%2$s(Bytes.of(value));
                    }
                """.replace("VERB", isRepeated ? "add" : "set");
        }
        if (!isRepeated && (field.number(5) == 11 || field.fields.containsKey(9))) {
            template += """

                    public boolean has%2$s() {
                        return json().hasNonNull("%4$s");
                    }
                """;
        }
        return template.formatted(owner, camelCase(field.text(1)), kind[0], field.text(1), kind[1], javadoc);
    }
}
