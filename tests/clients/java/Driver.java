import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import pawl.client.Allocator;
import pawl.client.ErrorCode;
import pawl.client.LockOptions;
import pawl.client.Mirror;
import pawl.client.PawlClient;
import pawl.client.PawlException;
import pawl.client.PawlLock;
import pawl.client.Transaction;
import pawl.client.Watcher;
import pawl.client.api.Bytes;
import pawl.client.api.CreateRequest;
import pawl.client.api.GetKeyReply;
import pawl.client.api.GetKeyRequest;
import pawl.client.api.IncrementKeyRequest;
import pawl.client.api.KeyCompare;
import pawl.client.api.KeyValue;
import pawl.client.api.Request;
import pawl.client.api.RunScriptRequest;
import pawl.client.api.ScanKeysRequest;
import pawl.client.api.ScriptValue;
import pawl.client.api.SetKeyRequest;
import pawl.client.api.TxnBranch;
import pawl.client.api.TxnCondition;
import pawl.client.api.TxnRequest;
import pawl.client.api.WatchRequest;

/** Turns JSON lines into library calls. tests/clients/README.md has the protocol. */
public final class Driver {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final PrintStream OUT = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    private static final Logger LOG = Logger.getLogger("pawl.client");
    private static final Map<String, PawlClient> CLIENTS = new ConcurrentHashMap<>();
    private static final Map<String, PawlLock> LOCKS = new ConcurrentHashMap<>();
    private static final Map<List<String>, Allocator> ALLOCATORS = new ConcurrentHashMap<>();
    private static final Map<Long, Thread> RUNNING = new ConcurrentHashMap<>();

    private final JsonNode request;
    private PawlClient client;

    private Driver(JsonNode request) {
        this.request = request;
    }

    public static void main(String[] args) throws IOException {
        // As the guide recommends.
        Security.setProperty("networkaddress.cache.ttl", "1");
        LOG.setUseParentHandlers(false);
        LOG.addHandler(new LogLines());
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            var driver = new Driver(JSON.readTree(line));
            var thread = new Thread(driver::respond);
            RUNNING.put(driver.number("id"), thread);
            thread.start();
        }
        Runtime.getRuntime().halt(0);
    }

    private static final class LogLines extends Handler {
        @Override
        public void publish(LogRecord line) {
            String level = line.getLevel().getName().toLowerCase();
            write(object("log", object("level", level, "message", line.getMessage())));
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }

    private static Map<String, Object> object(Object... pairs) {
        var fields = new HashMap<String, Object>();
        for (int i = 0; i < pairs.length; i += 2) {
            fields.put((String) pairs[i], pairs[i + 1]);
        }
        return fields;
    }

    private static void write(Object line) {
        OUT.println(JSON.<JsonNode>valueToTree(line));
    }

    private static Map<String, Object> value(Object result) {
        return object("value", String.valueOf(result));
    }

    private static List<String> item(KeyValue entry) {
        return List.of(entry.getKey().toString(), entry.getValue().toString());
    }

    private static Object plain(ScriptValue value) {
        if (value.hasList()) {
            return value.getList().getValuesList().stream().map(Driver::plain).toList();
        }
        return value.hasInteger() ? Long.toString(value.getInteger())
            : value.hasText() ? value.getText().toString() : null;
    }

    private String text(String field) {
        return request.path(field).asText();
    }

    private long number(String field) {
        return request.path(field).asLong();
    }

    private Duration time(String field) {
        return Duration.ofMillis(number(field));
    }

    private void given(String field, Consumer<String> use) {
        if (request.has(field)) {
            use.accept(text(field));
        }
    }

    private void event(Object... pairs) {
        write(object("id", number("id"), "event", object(pairs)));
    }

    private void respond() {
        try {
            for (long left = number("repeat"); left > 1; left--) {
                perform();
            }
            write(object("id", number("id"), "ok", perform()));
        } catch (Exception failure) {
            Throwable cause = failure instanceof ExecutionException ? failure.getCause() : failure;
            var error = object("code", cause instanceof InterruptedException ? "CANCELLED" : "DRIVER");
            if (cause instanceof Refused) {
                error = object("code", "LOCK_HELD", "certainty", "DID_NOT_HAPPEN");
            } else if (cause instanceof PawlException typed) {
                error = object("code", typed.code(), "certainty", typed.certainty(),
                    "idempotency_key", typed.idempotencyKey().orElse(null));
            }
            error.put("message", cause.toString());
            write(object("id", number("id"), "error", error));
        }
        RUNNING.remove(number("id"));
    }

    private Object perform() throws ExecutionException, InterruptedException {
        client = text("op").equals("connect") ? connect() : CLIENTS.get(text("client"));
        given("timeout_ms", it -> client = client.withTimeout(time("timeout_ms")));
        given("idempotency_key", it -> client = client.withIdempotencyKey(it));
        given("guard", it -> client = client.withGuard(LOCKS.get(it)));
        String name = text("name");
        String key = text("key");
        switch (text("op")) {
            case "connect" -> CLIENTS.put(text("client"), client);
            case "close" -> client.close();
            case "cancel" -> RUNNING.getOrDefault(number("target"), new Thread()).interrupt();
            case "create" -> create();
            case "delete" -> client.delete(key);
            case "proclaim" -> LOCKS.get(text("handle")).proclaim(text("owner"));
            case "lead" -> client.lead(lockOptions(), this::leadUntil);
            case "scope" -> scope();
            case "mirror" -> mirror();
            case "observe" -> client.observe(name).forEach(leader -> event(
                "owner", leader.map(it -> it.getOwner()).orElse(null),
                "token", leader.map(it -> Long.toString(it.getToken())).orElse(null)));
            case "ignore_error" -> client.transaction(this::ignoreError);
            default -> {
                return query(name, key);
            }
        }
        return object();
    }

    private Object query(String name, String key) {
        return switch (text("op")) {
            case "next" -> value(client.next(name));
            case "reserve" -> {
                var range = client.reserve(name, number("count"));
                yield object("first", Long.toString(range.getFirst()), "last", Long.toString(range.getLast()));
            }
            case "current" -> value(client.getSequence(name).getCurrent());
            case "allocate", "drain" -> allocate();
            case "get" -> client.get(key)
                .map(it -> object("value", it.getValue().toString(), "revision", Long.toString(it.getRevision())))
                .orElse(object("value", null, "revision", "0"));
            case "set" -> object("revision", Long.toString(client.execute(set()).getRevision()));
            case "increment" -> value(request.has("delta")
                ? client.increment(key, number("delta")) : client.increment(key));
            case "scan" -> object("items", client.scan(new ScanKeysRequest().setPrefix(text("prefix"))
                .setLimit((int) number("page"))).stream().map(Driver::item).toList());
            case "swap" -> object("swapped", !client.execute(new TxnRequest()
                .addConditions(new TxnCondition().setKey(new KeyCompare().setKey(key).setValue(text("expected"))))
                .addSteps(set().toStep())
                .setElseBranch(new TxnBranch().addSteps(new GetKeyRequest().setKey(key).toStep()))).getTookElse());
            case "transfer" -> transfer();
            case "steps" -> object("values", client.transaction(this::steps));
            case "script" -> script();
            case "watch" -> watch();
            case "lock" -> lock();
            case "unlock" -> {
                try {
                    LOCKS.get(text("handle")).close();
                } catch (PawlException error) {
                    if (error.code() != ErrorCode.FENCED) {
                        throw error;
                    }
                }
                yield object("lost", LOCKS.get(text("handle")).wasLost());
            }
            default -> throw new UnsupportedOperationException(text("op"));
        };
    }

    private PawlClient connect() {
        var endpoints = new ArrayList<String>();
        request.path("endpoints").forEach(it -> endpoints.add(it.asText()));
        var builder = PawlClient.builder().endpoints(endpoints).orderedEndpoints(request.path("ordered").asBoolean())
            .timeout(Duration.ofMinutes(2)).insecure(request.path("insecure").asBoolean())
            .connectionStateListener(it -> event("connected", it.isConnected(), "endpoint", it.endpoint()));
        given("attempt_timeout_ms", it -> builder.attemptTimeout(time("attempt_timeout_ms")));
        given("ca", it -> builder.caFile(Path.of(it)));
        given("cert", it -> builder.certificateFiles(Path.of(it), Path.of(text("cert_key"))));
        given("password", it -> builder.password(text("user"), it));
        given("password_file", it -> builder.passwordFile(text("user"), Path.of(it)));
        given("token", builder::token);
        given("token_file", it -> builder.tokenFile(Path.of(it)));
        given("proxy", it -> builder.proxy(new InetSocketAddress(URI.create(it).getHost(), URI.create(it).getPort())));
        return builder.build();
    }

    private void create() {
        var create = new CreateRequest().setName(text("name"));
        given("initial", it -> create.setInitial(Long.parseLong(it)));
        given("increment", it -> create.setIncrement(Long.parseLong(it)));
        given("max", it -> create.setMax(Long.parseLong(it)));
        client.execute(create);
    }

    private SetKeyRequest set() {
        var set = new SetKeyRequest().setKey(text("key")).setValue(text("value"));
        given("ttl_ms", it -> set.setTtlMs(number("ttl_ms")));
        given("session", it -> set.setSession(LOCKS.get(it).guard()));
        return set;
    }

    private Object allocate() {
        Allocator ids = ALLOCATORS.computeIfAbsent(List.of(text("client"), text("name")),
            it -> client.allocator(text("name"), number("block")));
        boolean keepsAll = text("op").equals("allocate");
        var values = new ArrayList<String>();
        long last = 0;
        for (long left = number("count"); left > 0; left--) {
            last = ids.next();
            if (keepsAll) {
                values.add(Long.toString(last));
            }
        }
        return keepsAll ? object("values", values) : value(last);
    }

    private Object transfer() {
        int[] runs = {0};
        long sum = client.transaction(tx -> {
            runs[0]++;
            long from = tx.get(text("from")).map(it -> Long.parseLong(it.getValue().toString())).orElse(0L);
            long to = tx.get(text("to")).map(it -> Long.parseLong(it.getValue().toString())).orElse(0L);
            for (long end = System.nanoTime() + time("pause_ms").toNanos(); System.nanoTime() < end;) {
                LockSupport.parkNanos(end - System.nanoTime());
            }
            tx.set(text("from"), Long.toString(from - 1));
            tx.set(text("to"), Long.toString(to + 1));
            return to + 1;
        });
        return object("value", Long.toString(sum), "runs", Integer.toString(runs[0]));
    }

    private List<String> steps(Transaction tx) {
        var steps = new ArrayList<Request<?>>();
        request.path("steps").forEach(it -> steps.add(it.has("value")
            ? new SetKeyRequest().setKey(it.get("key").asText()).setValue(it.get("value").asText())
            : new GetKeyRequest().setKey(it.get("key").asText())));
        var batch = request.path("batch").asBoolean() ? tx.executeBatch(steps) : null;
        var values = new ArrayList<String>();
        for (int i = 0; i < steps.size(); i++) {
            Object reply = batch == null ? tx.execute(steps.get(i)) : steps.get(i).replyIn(batch.get(i));
            if (reply instanceof GetKeyReply read) {
                values.add(read.hasEntry() ? read.getEntry().getValue().toString() : null);
            }
        }
        return values;
    }

    private Object ignoreError(Transaction tx) {
        tx.set(text("key"), "1");
        try {
            if (request.path("batch").asBoolean()) {
                return tx.executeBatch(List.of(new IncrementKeyRequest().setKey(text("text")).setDelta("1")));
            }
            return text("action").equals("read") ? tx.get(text("text")) : tx.increment(text("text"));
        } catch (PawlException ignored) {
            return null;
        }
    }

    private Object script() {
        var script = new RunScriptRequest().setSource(text("source")).setSpace(text("space"))
            .setEphemeral(request.path("ephemeral").asBoolean());
        request.path("keys").forEach(it -> script.addKeys(it.asText()));
        request.path("args").forEach(it -> script.addArgs(it.asText()));
        return object("value", plain(client.execute(script).getValue()));
    }

    private LockOptions lockOptions() {
        var options = LockOptions.named(text("name")).lease(time("lease_ms")).owner(text("owner"))
            .inMemory(request.path("in_memory").asBoolean());
        return request.has("under") ? options.session(LOCKS.get(text("under"))) : options;
    }

    private Object lock() {
        PawlLock lock = client.tryLock(lockOptions(), time("wait_ms")).orElse(null);
        if (lock == null) {
            throw new Refused();
        }
        LOCKS.put(text("handle"), lock);
        lock.lost().thenRun(() -> event("lost", true));
        return object("token", Long.toString(lock.token()));
    }

    private Object leadUntil(PawlLock lock) throws InterruptedException {
        event("leading", Long.toString(lock.token()));
        try {
            while (!request.has("until") || client.get(text("until")).isEmpty()) {
                Thread.sleep(100);
            }
            return null;
        } finally {
            event("stopped", Long.toString(lock.token()));
        }
    }

    private void scope() throws ExecutionException {
        if (text("kind").equals("lead")) {
            client.lead(lockOptions(), this::work);
            return;
        }
        try (PawlLock lock = client.lock(lockOptions())) {
            work(lock);
        }
    }

    private Object work(PawlLock lock) {
        event("entered", Long.toString(lock.token()));
        if (text("action").equals("close")) {
            client.close();
        }
        for (boolean isTold = false; !Files.exists(Path.of(text("until_file"))); LockSupport.parkNanos(20_000_000)) {
            boolean mustStop = text("kind").equals("lead") ? Thread.interrupted()
                : !text("action").matches("blind|write") && !lock.isHeld();
            if (mustStop && !isTold) {
                isTold = true;
                event("stopping", true);
            }
        }
        try {
            return text("action").equals("write") ? client.withGuard(lock).set(text("name"), "") : null;
        } catch (PawlException refused) {
            return null;
        }
    }

    private void mirror() throws ExecutionException, InterruptedException {
        try (Mirror mirror = client.mirror(text("space"), Bytes.of(text("prefix")))) {
            Runnable show = () -> {
                synchronized (this) {
                    event("items", mirror.snapshot().values().stream().map(Driver::item).toList());
                }
            };
            if (request.has("changes")) {
                followChanges(mirror);
            } else {
                mirror.addListener(show);
                show.run();
            }
            mirror.ended().toCompletableFuture().get();
        }
    }

    private synchronized void followChanges(Mirror mirror) {
        var copy = new TreeMap<Bytes, KeyValue>();
        copy.putAll(mirror.addChangeListener(changes -> {
            synchronized (this) {
                changes.forEach(it -> copy.compute(it.key(), (key, before) -> it.after().orElse(null)));
                event("items", copy.values().stream().map(Driver::item).toList());
            }
        }));
        event("items", copy.values().stream().map(Driver::item).toList());
    }

    private Object watch() {
        var keys = new WatchRequest().setPrefix(text("prefix")).setFromRevision(number("after") + 1)
            .setEphemeral(request.path("ephemeral").asBoolean());
        given("key", keys::setKey);
        long left = number("count");
        try (Watcher watcher = client.watch(keys)) {
            for (var change : watcher) {
                KeyValue entry = change.getEntry();
                if (left > 0) {
                    if (--left == 0) {
                        return value(entry.getKey());
                    }
                } else if (change.getLost()) {
                    event("lost", true);
                } else {
                    event("key", entry.getKey().toString(), "revision", Long.toString(entry.getRevision()),
                        "value", change.getDeleted() ? null : entry.getValue().toString());
                }
            }
        }
        return object();
    }

    /** The library returns an empty Optional. */
    private static final class Refused extends RuntimeException {
        private static final long serialVersionUID = 1;
    }
}
