package pawl.client;

import com.fasterxml.jackson.databind.node.TextNode;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs changes of the connection state, and queues them for the listener, which may block or call the client. */
final class Reporter {
    static final Logger LOG = LoggerFactory.getLogger("pawl.client");

    private static final Executor LOGGING = Threads.atMost(1);

    private final Executor inOrder = Threads.atMost(1);
    private final Consumer<ConnectionState> listener;
    private ConnectionState latest;

    Reporter(Consumer<ConnectionState> listener) {
        this.listener = listener;
    }

    /** For a user's text in a line of the log. */
    static String quoted(Object text) {
        return new TextNode(text.toString()).toString();
    }

    /** For the threads that serve all calls and locks, which a slow log must not delay. */
    static void warn(String format, Object... arguments) {
        LOGGING.execute(() -> LOG.warn(format, arguments));
    }

    static void debug(String message, Throwable cause) {
        LOGGING.execute(() -> LOG.debug(message, cause));
    }

    synchronized void report(ConnectionState state) {
        if (latest == null || latest.isConnected() != state.isConnected()) {
            latest = state;
            inOrder.execute(() -> deliver(state));
        }
    }

    private void deliver(ConnectionState state) {
        if (state.isConnected()) {
            LOG.info("connected endpoint={}", state.endpoint());
        } else {
            LOG.warn("connection failed endpoint={} error={}", state.endpoint(), quoted(state.error().getMessage()));
        }
        try {
            listener.accept(state);
        } catch (RuntimeException failure) {
            LOG.warn("the connection state listener failed", failure);
        }
    }
}
