package pawl.client.testing;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import pawl.client.PawlClient;

/**
 * For JUnit 5. With {@code @ExtendWith(PawlExtension.class)}, a test can take a {@link DevServer} and a
 * {@link PawlClient} as parameters. Each test gets a restartable server of its own, unless a {@code @BeforeAll} method
 * has taken one for the whole class.
 */
public final class PawlExtension implements ParameterResolver {
    private static final ExtensionContext.Namespace NAMESPACE = ExtensionContext.Namespace.create(PawlExtension.class);

    private record Running(DevServer server, PawlClient client) implements ExtensionContext.Store.CloseableResource {
        @Override
        public void close() {
            try (server) {
                client.close();
            }
        }
    }

    private final String[] flags;

    public PawlExtension() {
        this(new String[0]);
    }

    /** For {@code @RegisterExtension}, with further flags for pawld. */
    public PawlExtension(String... flags) {
        this.flags = flags.clone();
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == DevServer.class || type == PawlClient.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Running running = context.getStore(NAMESPACE).getOrComputeIfAbsent(Running.class, key -> {
            DevServer server = DevServer.startRestartable(flags);
            return new Running(server, server.client());
        }, Running.class);
        return parameter.getParameter().getType() == DevServer.class ? running.server : running.client;
    }
}
