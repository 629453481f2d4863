namespace Pawl.Client;

/// <summary>The cause of an error.</summary>
public enum PawlErrorCode
{
    /// <summary>The connection failed, or the response did not come from pawl.</summary>
    Unreachable = -1,
    /// <summary>The server sent a code that this library does not know.</summary>
    Unknown = 0,
    /// <summary>The request is invalid; retrying it unchanged cannot succeed.</summary>
    InvalidArgument = 1,
    /// <summary>The sequence does not exist, or the lock is not held.</summary>
    NotFound = 2,
    /// <summary>A sequence of that name exists with other parameters.</summary>
    AlreadyExists = 3,
    /// <summary>Fewer values remain than were requested; nothing was allocated.</summary>
    Exhausted = 4,
    /// <summary>The idempotency key was used for another request.</summary>
    KeyReused = 5,
    /// <summary>The idempotency key is older than the retained records; nothing was allocated.</summary>
    KeyExpired = 6,
    /// <summary>The idempotency key's timestamp is ahead of the cluster's clock.</summary>
    KeyFromFuture = 7,
    /// <summary>The limit of idempotency records is reached.</summary>
    KeysFull = 8,
    /// <summary>This node is not the leader.</summary>
    NotLeader = 9,
    /// <summary>The request was rejected without effect; retry later.</summary>
    Overloaded = 10,
    /// <summary>This node is shutting down; try another node.</summary>
    ShuttingDown = 11,
    /// <summary>The leader changed while the request was in flight.</summary>
    LeadershipLost = 12,
    /// <summary>No response arrived before the deadline.</summary>
    TimedOut = 13,
    /// <summary>A condition of a transaction without an else branch does not hold; nothing was done.</summary>
    Conflict = 14,
    /// <summary>The lock is already held.</summary>
    LockHeld = 15,
    /// <summary>The lock is no longer held under that token; nothing was done.</summary>
    Fenced = 16,
    /// <summary>A request with this idempotency key already succeeded, but its response was too large to store.</summary>
    AlreadyDone = 17,
    /// <summary>The requested history has been compacted.</summary>
    Compacted = 18,
    /// <summary>The requested revision or timestamp has not been reached yet.</summary>
    FutureRevision = 19,
    /// <summary>The name is a sequence instead of a key or the reverse, or the value is not a number.</summary>
    WrongType = 20,
    /// <summary>The storage quota is reached; deletes still work.</summary>
    QuotaExceeded = 21,
    /// <summary>The cluster's feature level does not include the operation.</summary>
    Unsupported = 22,
    /// <summary>The credentials are missing or invalid.</summary>
    Unauthenticated = 23,
    /// <summary>The user lacks a right that the request needs.</summary>
    PermissionDenied = 24,
    /// <summary>A script raised an error or exceeded a limit; nothing was changed.</summary>
    ScriptFailed = 25,
}
