import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import pawl.client.ErrorCode;
import pawl.client.LockOptions;
import pawl.client.Mirror;
import pawl.client.PawlClient;
import pawl.client.PawlException;
import pawl.client.PawlLock;
import pawl.client.Transaction;
import pawl.client.api.AppendStreamRequest;
import pawl.client.api.Bytes;
import pawl.client.api.CompactRequest;
import pawl.client.api.CreateStreamRequest;
import pawl.client.api.DeleteKeyRequest;
import pawl.client.api.DeleteRangeRequest;
import pawl.client.api.Event;
import pawl.client.api.GetKeyRequest;
import pawl.client.api.KeyValue;
import pawl.client.api.ListLocksRequest;
import pawl.client.api.NextRequest;
import pawl.client.api.ReadStreamRequest;
import pawl.client.api.SetKeyRequest;
import pawl.client.api.TxnRequest;
import pawl.client.api.WatchRequest;
import pawl.client.testing.DevServer;
import pawl.client.testing.Link;
import pawl.client.testing.PawlExtension;

/** What the conformance suite does not reach. Its main() runs the JUnit classes that it is given. */
@ExtendWith(PawlExtension.class)
public final class ApiTest {
    public static void main(String[] classes) {
        var tests = LauncherDiscoveryRequestBuilder.request();
        List.of(classes).forEach(it -> tests.selectors(DiscoverySelectors.selectClass(it)));
        var results = new SummaryGeneratingListener();
        LauncherFactory.create().execute(tests.build(), results);
        results.getSummary().printFailuresTo(new PrintWriter(System.err, true), 20);
        System.out.println(results.getSummary().getTestsSucceededCount());
        System.exit(results.getSummary().getTotalFailureCount() == 0 ? 0 : 1);
    }

    private static void assertFails(ErrorCode code, Executable call) {
        assertEquals(code, assertThrows(PawlException.class, call).code());
    }

    private static int claims(PawlClient pawl) {
        return pawl.execute(new ListLocksRequest()).getClaimsList().size();
    }

    @Test
    void bytesAndLargeConditionsSurvive(PawlClient pawl) {
        Bytes key = Bytes.of(new byte[] {0, -1, '/', '%', ' '});
        Bytes large = Bytes.of("\u00e4".repeat(100_000));
        pawl.execute(new SetKeyRequest().setSpace("raw").setKey(key).setValue(large));
        var swap = new SetKeyRequest().setSpace("raw").setKey(key).setIfValue(large).setValue(key);
        assertEquals(List.of(true, false), List.of(pawl.execute(swap).getApplied(), pawl.execute(swap).getApplied()));
        assertEquals(key, pawl.execute(new GetKeyRequest().setSpace("raw").setKey(key)).getEntry().getValue());
        // A key of a response is the key of a request.
        var entry = pawl.execute(new GetKeyRequest().setSpace("raw").setKey(key)).getEntry();
        assertEquals(1, pawl.execute(new DeleteRangeRequest().setSpace("raw").setPrefix(entry.getKey())).getDeleted());
    }

    @Test
    void futuresRunManyCallsAndFailWithTheirCause(PawlClient pawl) {
        var missing = assertThrows(CompletionException.class, pawl.async().next("orders")::join);
        assertEquals(ErrorCode.NOT_FOUND, ((PawlException) missing.getCause()).code());
        pawl.createSequence("orders");
        var patient = pawl.withTimeout(Duration.ofMinutes(2)).async();
        var calls = LongStream.range(0, 300).mapToObj(it -> patient.next("orders")).toList();
        assertEquals(LongStream.rangeClosed(1, 300).boxed().toList(),
            calls.stream().map(CompletableFuture::join).sorted().toList());
    }

    @Test
    void callsAndLocksStartFewThreads(PawlClient pawl) throws InterruptedException {
        var patient = pawl.withTimeout(Duration.ofMinutes(2));
        patient.set("a", "1");
        long started = ManagementFactory.getThreadMXBean().getTotalStartedThreadCount();
        for (int i = 0; i < 100; i++) {
            patient.get("a").orElseThrow();
            patient.async().get("a").join().orElseThrow();
        }
        var names = LongStream.range(0, 40).mapToObj(it -> LockOptions.named("job/" + it)).toList();
        var locks = names.stream().map(it -> patient.lock(it.lease(Duration.ofSeconds(9)))).toList();
        var waits = new ArrayList<CompletableFuture<?>>();
        for (LockOptions name : names) {
            waits.add(patient.async().lock(name));
            waits.add(patient.async().lead(name, it -> null));
            waits.add(patient.async().watch(new WatchRequest().setPrefix("other/"), event -> {}));
        }
        Thread.sleep(9500);
        assertTrue(locks.stream().allMatch(PawlLock::isHeld));
        assertTrue(waits.stream().noneMatch(CompletableFuture::isDone));
        started = ManagementFactory.getThreadMXBean().getTotalStartedThreadCount() - started;
        assertTrue(started < 15, started + " threads");
        waits.forEach(it -> it.cancel(true));
        locks.forEach(PawlLock::close);
    }

    @Test
    void attemptsThatTimeOutCloseTheirConnectionsAndStartNoThreads() throws IOException {
        try (var silent = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
             var pawl = PawlClient.connect("127.0.0.1:" + silent.getLocalPort())) {
            long started = ManagementFactory.getThreadMXBean().getTotalStartedThreadCount();
            for (int i = 0; i < 30; i++) {
                assertFails(ErrorCode.TIMED_OUT, () -> pawl.withTimeout(Duration.ofMillis(50)).get("a"));
            }
            started = ManagementFactory.getThreadMXBean().getTotalStartedThreadCount() - started;
            assertTrue(started < 10, started + " threads");
            try (var first = silent.accept()) {
                first.setSoTimeout(60_000);
                first.getInputStream().readAllBytes();
            }
        }
    }

    @Test
    void stageThatBlocksDelaysNoOtherCall(PawlClient pawl) {
        pawl.set("a", "1");
        assertTrue(pawl.async().get("a").thenApply(first -> pawl.get("a")).join().isPresent());
    }

    @Test
    void mirrorTellsWhatChanged(DevServer server, PawlClient pawl) throws InterruptedException {
        List.of("kept", "changed", "deleted").forEach(it -> pawl.execute(setIn("s", it, "1")));
        Link link = server.link();
        var changes = new LinkedBlockingQueue<String>();
        try (PawlClient far = PawlClient.connect(link.endpoint()); Mirror mirror = far.mirror("s", Bytes.of(""))) {
            assertEquals(3, mirror.addChangeListener(all -> all.forEach(it -> changes.add(it.key() + " "
                + it.before().map(KeyValue::getValue) + " " + it.after().map(KeyValue::getValue)))).size());
            pawl.execute(setIn("s", "changed", "2"));
            assertEquals("changed Optional[1] Optional[2]", changes.take());
            link.cut();
            pawl.execute(setIn("s", "changed", "3"));
            pawl.execute(new DeleteKeyRequest().setSpace("s").setKey("deleted"));
            long revision = pawl.execute(setIn("s", "new", "1")).getRevision();
            pawl.execute(new CompactRequest().setSpace("s").setRevision(revision));
            link.heal();
            assertEquals(List.of("changed Optional[2] Optional[3]", "new Optional.empty Optional[1]",
                "deleted Optional[1] Optional.empty"), List.of(changes.take(), changes.take(), changes.take()));
        }
    }

    private static SetKeyRequest setIn(String space, String key, String value) {
        return new SetKeyRequest().setSpace(space).setKey(key).setValue(value);
    }

    @Test
    void cancelledFutureLeavesTheQueue(PawlClient pawl) throws InterruptedException {
        try (PawlLock lock = pawl.lock("job")) {
            var waiter = pawl.async().lock(LockOptions.named("job"));
            while (claims(pawl) < 2) {
                Thread.sleep(10);
            }
            waiter.cancel(true);
            while (claims(pawl) > 1) {
                Thread.sleep(10);
            }
            assertTrue(lock.isHeld());
        }
        assertEquals(0, claims(pawl));
    }

    @Test
    void semaphoreAdmitsItsHolders(PawlClient pawl) {
        var slot = LockOptions.named("slots").maxHolders(2);
        try (PawlLock first = pawl.lock(slot); PawlLock second = pawl.lock(slot)) {
            assertTrue(first.token() < second.token());
            assertTrue(pawl.tryLock(slot, Duration.ZERO).isEmpty());
        }
    }

    @Test
    void lockWithoutALeaseLastsAsLongAsItsSession(PawlClient pawl) {
        try (PawlLock session = pawl.lock("worker/session");
             PawlLock task = pawl.lock(LockOptions.named("worker/task").session(session))) {
            task.proclaim("me");
            assertEquals(session.token(), pawl.holder("worker/task").orElseThrow().getSession().getToken());
        }
        assertEquals(0, claims(pawl));
    }

    @Test
    void leaderReturnsItsResultOrItsFailure(PawlClient pawl) throws ExecutionException {
        assertEquals("a", pawl.lead(LockOptions.named("job").owner("a"), it -> pawl.holder("job").get().getOwner()));
        var failure = assertThrows(ExecutionException.class, () -> pawl.lead(LockOptions.named("job"), it -> {
            throw new IOException();
        }));
        assertInstanceOf(IOException.class, failure.getCause());
        assertEquals(0, claims(pawl));
    }

    @Test
    void transactionEndsWithItsBody(PawlClient pawl) {
        assertThrows(IllegalStateException.class, () -> pawl.transaction(tx -> {
            tx.set("a", "1");
            assertEquals(1, tx.execute(new NextRequest().setName("n").setCreate(true)).getValue());
            throw new IllegalStateException();
        }));
        assertTrue(pawl.get("a").isEmpty());
        Transaction ended = pawl.transaction(tx -> tx);
        assertFails(ErrorCode.CLOSED, () -> ended.set("a", "1"));
    }

    @Test
    void streamIsFollowed(PawlClient pawl) {
        pawl.execute(new CreateStreamRequest().setStream("log"));
        pawl.execute(new AppendStreamRequest().setStream("log").addValues("a"));
        var records = pawl.follow(new ReadStreamRequest().setStream("log").setPartition(0)).iterator();
        assertEquals("a", records.next().getValue().toString());
        pawl.async().execute(new AppendStreamRequest().setStream("log").addValues("b"));
        assertEquals("b", records.next().getValue().toString());
    }

    @Test
    void watchGoesOnAfterARestart(DevServer server, PawlClient pawl) throws InterruptedException {
        var events = new LinkedBlockingQueue<Event>();
        long revision = pawl.set("config/a", "1").getRevision();
        var watch = pawl.async().watch(new WatchRequest().setPrefix("config/").setFromRevision(revision), events::add);
        assertEquals("1", events.take().getEntry().getValue().toString());
        server.restart();
        assertTrue(pawl.delete("config/a"));
        assertTrue(events.take().getDeleted());
        watch.cancel(true);
    }

    /** The library names no encoding for the keys in a JSON body. */
    @Test
    void transactionTakesABinaryKey(PawlClient pawl) {
        var set = new SetKeyRequest().setKey(Bytes.of(new byte[] {-1, 0}));
        var reply = pawl.execute(new TxnRequest().addSteps(set.toStep()));
        assertTrue(reply.getResultsList().get(0).getWrite().getApplied());
    }

    @Test
    void fixtureCutsAClientOffAndExpiresALease(DevServer server, PawlClient pawl) {
        Link link = server.link();
        try (PawlClient far = PawlClient.connect(link.endpoint());
             PawlLock lock = far.lock(LockOptions.named("job").lease(Duration.ofSeconds(1)))) {
            link.cut();
            lock.lost().toCompletableFuture().join();
            link.heal();
            far.set("a", "1");
        }
        PawlLock lock = pawl.lock("job");
        server.expireLease("job");
        assertFails(ErrorCode.FENCED, () -> pawl.withGuard(lock).set("a", "2"));
        lock.close();
        assertTrue(lock.wasLost());
    }

    @Test
    void closingEndsCallsAndWatches(DevServer server) {
        PawlClient pawl = server.client();
        var watcher = pawl.watch("a");
        var mirror = pawl.mirror("a");
        pawl.close();
        assertFails(ErrorCode.CLOSED, watcher::nextBatch);
        assertFails(ErrorCode.CLOSED, () -> pawl.get("a"));
        mirror.ended().toCompletableFuture().join();
        assertFails(ErrorCode.CLOSED, mirror::snapshot);
        assertFalse(Thread.interrupted());
    }

    @Test
    void wrongSettingsAreRefusedWithoutSecrets() {
        for (String endpoint : List.of("", "a:b", "ftp://a:1", "user:secret@a:1", "a:1,b:2", "a:99999", "a:1?x")) {
            var error = assertThrows(PawlException.class, () -> PawlClient.connect(endpoint));
            assertEquals(ErrorCode.INVALID_ARGUMENT, error.code());
            assertFalse(error.getMessage().contains("secret"));
        }
        assertFails(ErrorCode.INVALID_ARGUMENT, PawlClient::connect);
        assertFails(ErrorCode.INVALID_ARGUMENT, PawlClient.builder().endpoints("a:1").token("a\nb")::build);
        assertFails(ErrorCode.INVALID_ARGUMENT,
            PawlClient.builder().endpoints("a:1").caFile(Path.of("missing"))::build);
    }
}
