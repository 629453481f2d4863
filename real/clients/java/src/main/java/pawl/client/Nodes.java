package pawl.client;

import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Chooses the node for all calls of a client. Until that node has responded, one call probes it and the others wait,
 * so the rate of connections in an outage does not depend on the number of calls.
 */
final class Nodes {
    /** How long the first call waits for addresses. After that it connects by name. */
    private static final long FIRST_LOOKUP_NANOS = 200 * Deadline.MILLISECOND;

    /** The destination of one attempt. */
    record Target(Endpoint.Node node, HttpClient http, Credentials credentials, int generation, boolean isProbe,
                  long deadline, LatestMark mark) {
        String url() {
            return node.url();
        }

        /** Whether the JDK looks a name up for each request, which can block. */
        boolean needsResolver() {
            return node.address().isEmpty() && node.endpoint().isName();
        }

        String authorization() {
            return credentials.authorization();
        }

        @Override
        public String toString() {
            return node.endpoint().uri + (node.address().isEmpty() ? "" : " (" + node.address() + ")");
        }
    }

    private final PawlClientBuilder settings;
    private final Reporter reporter;
    private final HttpClients pools;
    private final LatestMark mark = new LatestMark();
    private final List<Endpoint> endpoints = new ArrayList<>();
    private final Set<Endpoint.Node> wrongPorts = new HashSet<>();
    private final Signal firstLookup;
    private final Deadline firstLookupLimit;
    private Endpoint.Node current;
    /** Increases with each move to another node. */
    private int generation;
    private boolean isResponding;
    private Target probe;
    /** Fires, and is replaced, when waiting calls should look again. */
    private Signal changed = new Signal();
    /** Since the last response. */
    private int failures;
    private Backoff backoff = new Backoff();
    private long reconnectAt = System.nanoTime();
    /** The latest connection failure, unless a response followed. */
    private PawlException failure;

    Nodes(PawlClientBuilder settings) {
        this.settings = settings;
        reporter = new Reporter(settings.stateListener);
        pools = new HttpClients(settings);
        settings.endpoints.forEach(it -> endpoints.add(new Endpoint(it, settings.usesTls())));
        endpoints.forEach(it -> Credentials.checkDestination(settings, it.uri));
        if (!settings.isOrdered) {
            Collections.shuffle(endpoints);
        }
        current = endpoints.get(0).nodes.get(0);
        // The first pool takes the JDK long enough to use up a short timeout.
        pools.poolFor("");
        firstLookup = Signal.of(lookUp());
        firstLookupLimit = Deadline.after(FIRST_LOOKUP_NANOS);
    }

    /** Waits until an attempt may start. Empty if the deadline comes first. Otherwise call release() afterwards. */
    CompletableFuture<Optional<Target>> pick(Deadline deadline, long timeoutNanos) {
        long lookupNanos = firstLookupLimit.nanosLeft();
        return (lookupNanos > 0 ? deadline.when(firstLookup, lookupNanos) : Futures.done())
            .thenCompose(ended -> Futures.repeat(() -> pickOrWait(deadline, timeoutNanos)));
    }

    /** Null once it is time to look again. */
    private synchronized CompletableFuture<Optional<Target>> pickOrWait(Deadline deadline, long timeoutNanos) {
        if (deadline.isOver()) {
            return Futures.of(Optional.empty());
        }
        long until = System.nanoTime() + timeoutNanos;
        long pause = reconnectAt - System.nanoTime();
        // A call with a short timeout, such as a renewal, does not wait for a probe that may take longer.
        if (!isResponding && (pause > 0 || probe != null && probe.deadline - until <= 0)) {
            return deadline.when(changed, pause > 0 ? pause : Deadline.FOREVER).thenApply(ended -> null);
        }
        if (!isResponding) {
            pools.reload();
        }
        var target = new Target(current, pools.poolFor(current.certifiedName()), pools.credentials(), generation,
            !isResponding, until, mark);
        probe = isResponding ? probe : target;
        return Futures.of(Optional.of(target));
    }

    synchronized void release(Target target) {
        if (probe == target) {
            endProbe();
        }
    }

    /** Records any response from pawl. Like the next two, it ignores a node that the client has left. */
    synchronized void responded(Target target) {
        if (target.generation == generation && !isResponding) {
            isResponding = true;
            failures = 0;
            backoff = new Backoff();
            failure = null;
            wrongPorts.remove(current);
            endProbe();
            reporter.report(new ConnectionState(true, current.endpoint().uri.toString(), null));
        }
    }

    /** Moves on without a connection failure. */
    synchronized void leave(Target target) {
        if (target.generation == generation && count() > 1) {
            advance();
        }
        lookUp();
    }

    /** Moves on after a connection failure, and pauses after each round of the nodes. */
    synchronized void failed(Target target, PawlException cause) {
        if (target.generation != generation) {
            return;
        }
        failure = cause;
        wrongPorts.remove(current);
        if (cause.code() == ErrorCode.UNSUPPORTED) {
            wrongPorts.add(current);
        }
        if (++failures % count() == 0) {
            reconnectAt = System.nanoTime() + backoff.nextNanos();
        }
        reporter.report(new ConnectionState(false, current.endpoint().uri.toString(), cause));
        advance();
        lookUp();
    }

    synchronized int count() {
        return all().size();
    }

    synchronized boolean areAllWrongPorts() {
        return wrongPorts.containsAll(all());
    }

    /** The connection failure that holds calls back, or null. */
    synchronized PawlException failure() {
        return failure;
    }

    /** Reads the credentials again, and returns whether they differ from those that were refused. */
    synchronized boolean reload(Target refused) {
        pools.reload();
        return !pools.credentials().equals(refused.credentials);
    }

    synchronized void disconnect() {
        pools.dropPools();
    }

    private List<Endpoint.Node> all() {
        return endpoints.stream().flatMap(it -> it.nodes.stream()).toList();
    }

    private void advance() {
        List<Endpoint.Node> nodes = all();
        moveTo(nodes.get((nodes.indexOf(current) + 1) % nodes.size()));
    }

    private void moveTo(Endpoint.Node next) {
        current = next;
        generation++;
        isResponding = false;
        endProbe();
    }

    private void endProbe() {
        probe = null;
        changed.fire();
        changed = new Signal();
    }

    /** In the background, so that a slow resolver delays no failover. With a proxy, that resolves the names. */
    private synchronized CompletableFuture<Void> lookUp() {
        var running = new ArrayList<CompletableFuture<?>>();
        for (Endpoint it : endpoints) {
            if (it.isName() && settings.proxy == null && !it.isLookingUp
                && System.nanoTime() - it.lookedUpAt >= Deadline.SECOND) {
                it.isLookingUp = true;
                it.lookedUpAt = System.nanoTime();
                running.add(CompletableFuture.runAsync(() -> lookUp(it), Threads.SHARED));
            }
        }
        return CompletableFuture.allOf(running.toArray(new CompletableFuture<?>[0]));
    }

    private void lookUp(Endpoint endpoint) {
        List<Endpoint.Node> found;
        try {
            found = endpoint.lookUp(settings.isOrdered);
        } catch (UnknownHostException unknown) {
            found = null; // The previous addresses may still work.
        }
        synchronized (this) {
            endpoint.isLookingUp = false;
            endpoint.replaceNodes(found == null ? endpoint.nodes : found);
            if (!all().contains(current)) {
                moveTo(endpoint.nodes.get(0));
            }
        }
    }
}
