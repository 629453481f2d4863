package pawl.client;

/** Whether the client reaches a node, which may still lack a quorum. `error` is null while it does. */
public record ConnectionState(boolean isConnected, String endpoint, PawlException error) {}
