package pawl.client.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.HashSet;
import java.util.Set;

/** A TCP proxy on loopback. Give a client its {@link #endpoint()} instead of the server's. */
public final class Link implements AutoCloseable {
    private final URI target;
    private final ServerSocket listener;
    private final Set<Socket> sockets = new HashSet<>();
    private boolean isCut;

    Link(String endpoint) {
        target = URI.create("tcp://" + endpoint);
        try {
            listener = new ServerSocket(0, 128, InetAddress.getByName("127.0.0.1"));
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
        inBackground(this::accept);
    }

    public String endpoint() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** Closes all connections, and each new one at once, until {@link #heal()}. */
    public synchronized void cut() {
        isCut = true;
        sockets.forEach(it -> quietly(it::close));
    }

    public synchronized void heal() {
        isCut = false;
    }

    @Override
    public void close() {
        quietly(listener::close);
        cut();
    }

    private interface Io {
        void run() throws IOException;
    }

    private static void inBackground(Io work) {
        var thread = new Thread(() -> quietly(work), "pawl-link");
        thread.setDaemon(true);
        thread.start();
    }

    private static void quietly(Io work) {
        try {
            work.run();
        } catch (IOException ended) {
            // Both sides see that the connection has ended.
        }
    }

    private void accept() throws IOException {
        while (!listener.isClosed()) {
            Socket client = listener.accept();
            inBackground(() -> serve(client));
        }
    }

    private void serve(Socket client) throws IOException {
        try (client; var server = new Socket(target.getHost(), target.getPort())) {
            synchronized (this) {
                if (isCut) {
                    return;
                }
                sockets.add(client);
            }
            inBackground(() -> relay(client, server));
            relay(server, client);
        } finally {
            synchronized (this) {
                sockets.remove(client);
            }
        }
    }

    private static void relay(Socket source, Socket sink) throws IOException {
        try (sink) {
            sink.setTcpNoDelay(true);
            source.getInputStream().transferTo(sink.getOutputStream());
        }
    }
}
