package pawl.client.testing;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import pawl.client.ErrorCode;
import pawl.client.PawlClient;
import pawl.client.PawlException;
import pawl.client.api.ListLocksRequest;
import pawl.client.api.ReleaseRequest;

/** Runs `pawld --dev` until it is closed, or this process ends. The program is $PAWLD, or else pawld from PATH. */
public final class DevServer implements AutoCloseable {
    private static final int START_SECONDS = 60;

    private final List<String> command = new ArrayList<>();
    private final List<Link> links = new ArrayList<>();
    /** Null if the data is in memory. */
    private final Path directory;
    private Process process;
    private JsonNode endpoints;

    private DevServer(boolean isRestartable, String... flags) {
        command.addAll(List.of(System.getenv().getOrDefault("PAWLD", "pawld"), "--dev", "--stop-on-eof"));
        command.addAll(List.of(flags));
        try {
            directory = isRestartable ? Files.createTempDirectory("pawl-") : null;
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
        if (isRestartable) {
            command.add("--dev-data=" + directory);
        }
        launch(List.of());
    }

    /** With its data in memory, and further flags for pawld. */
    public static DevServer start(String... flags) {
        return new DevServer(false, flags);
    }

    /** With its data in a temporary directory, for {@link #restart()}. */
    public static DevServer startRestartable(String... flags) {
        return new DevServer(true, flags);
    }

    /** HOST:PORT of the REST port. */
    public String endpoint() {
        return endpoint("rest");
    }

    /** `protocol` is rest, grpc, resp, etcd or http. */
    public synchronized String endpoint(String protocol) {
        if (!endpoints.has(protocol)) {
            throw new IllegalArgumentException("the server has no port " + protocol);
        }
        return endpoints.get(protocol).asText();
    }

    /** A new client, which the caller closes. */
    public PawlClient client() {
        return PawlClient.connect(endpoint());
    }

    /** Kills the server, and starts it again with its data and endpoints. */
    public synchronized void restart() {
        if (directory == null) {
            throw new IllegalStateException("this server has its data in memory; start it as restartable");
        }
        kill();
        var ports = new ArrayList<String>();
        endpoints.fieldNames().forEachRemaining(name -> {
            if (command.stream().noneMatch(it -> it.split("=")[0].equals("--" + name))) {
                ports.add("--" + name + "=" + endpoint(name));
            }
        });
        launch(ports);
    }

    /** A new way to the REST port, which can be cut. It closes with the server. */
    public synchronized Link link() {
        links.add(new Link(endpoint()));
        return links.get(links.size() - 1);
    }

    /** Ends the lease of each holder of a lock, who learns of it at its next renewal or guarded write. */
    public void expireLease(String name) {
        try (PawlClient client = client()) {
            // A name comes before all others that begin with it, and its holders before its waiters.
            var holders = client.execute(new ListLocksRequest().setPrefix(name).setLimit(1000)).getClaimsList().stream()
                .filter(it -> it.getLock().getName().equals(name) && !it.getInLine()).toList();
            if (holders.isEmpty()) {
                throw new IllegalStateException("the lock " + name + " is not held");
            }
            holders.forEach(it -> release(client, name, it.getLock().getToken()));
        }
    }

    @Override
    public synchronized void close() {
        links.forEach(Link::close);
        kill();
        if (directory == null || !Files.exists(directory)) {
            return;
        }
        try (var files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }

    private static void release(PawlClient client, String name, long token) {
        try {
            client.execute(new ReleaseRequest().setName(name).setToken(token));
        } catch (PawlException error) {
            // The lock may have ended by itself meanwhile.
            if (error.code() != ErrorCode.FENCED) {
                throw error;
            }
        }
    }

    private void launch(List<String> ports) {
        var all = new ArrayList<>(command);
        all.addAll(ports);
        try {
            Process started = new ProcessBuilder(all).redirectError(ProcessBuilder.Redirect.INHERIT).start();
            process = started;
            var ready = new CompletableFuture<Void>();
            ready.orTimeout(START_SECONDS, TimeUnit.SECONDS).exceptionally(late -> {
                started.destroyForcibly();
                return null;
            });
            String line = started.inputReader(StandardCharsets.UTF_8).readLine();
            ready.complete(null);
            if (line == null) {
                throw new IOException("it did not become ready; its standard error says why");
            }
            endpoints = new ObjectMapper().readTree(line);
        } catch (IOException error) {
            close();
            throw new UncheckedIOException("cannot run pawld from $PAWLD or PATH: " + error.getMessage(), error);
        }
    }

    private void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }
}
