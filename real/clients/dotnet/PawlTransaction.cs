namespace Pawl.Client;

/// <summary>
/// One run of an interactive transaction. Reads see a snapshot and the transaction's own writes. It cannot commit once
/// a write has failed.
/// </summary>
public sealed class PawlTransaction
{
    private readonly PawlClient client;
    private readonly Deadline deadline;
    private readonly CancellationToken cancel;
    private readonly WriteBuffer buffer = new();
    private readonly TransactionToken token;
    private Task latest = Task.CompletedTask;
    private PawlException? conflict;
    /// <summary>The function can catch it, and the commit would then lack that write.</summary>
    private Exception? failedWrite;
    private bool hasEnded;

    internal PawlTransaction(PawlClient client, Deadline deadline, string? retry, CancellationToken cancel)
    {
        (this.client, this.deadline, this.cancel) = (client, deadline, cancel);
        token = new((verb, message) => Call(verb, message), retry);
    }

    internal string? Token => token.Whole;

    internal bool HasConflict => conflict is not null;

    /// <summary>Reads a key. Returns null if it does not exist.</summary>
    public async Task<PawlEntry?> Get(PawlBytes key) => (await Execute(new GetKey(key)).ConfigureAwait(false)).Entry;

    /// <summary>Stores a value at the commit.</summary>
    public Task Set(PawlBytes key, PawlBytes value) => Execute(new SetKey(key, value));

    /// <summary>Deletes a key at the commit.</summary>
    public Task Delete(PawlBytes key) => Execute(new DeleteKey(key));

    /// <summary>Returns the value that the commit will allocate.</summary>
    public async Task<long> NextSequenceValue(string name) =>
        (await Execute(new ReserveSequence(name)).ConfigureAwait(false)).Start;

    /// <summary>Runs any operation on a key or sequence. A plain set is usually sent with the next request.</summary>
    public Task<TResult> Execute<TResult>(PawlOperation<TResult> operation) => InTurn(async () =>
        buffer.Hold(operation) is TResult held ? held : (await Send(operation).ConfigureAwait(false)).Of(operation));

    /// <summary>Runs several operations in one request.</summary>
    public Task<PawlResults> ExecuteBatch(params PawlOperation[] operations) => InTurn(() => Send(operations));

    internal Task BeginAgain() => InTurn(async () =>
    {
        await token.BeginAgain().ConfigureAwait(false);
        return true;
    });

    internal Task Commit(PawlCallOptions options) => InTurn(async () =>
    {
        hasEnded = true;
        if (failedWrite is not null)
            throw new PawlException((failedWrite as PawlException)?.Code ?? PawlErrorCode.InvalidArgument,
                PawlCertainty.DidNotHappen, $"nothing was committed, because a write failed: {failedWrite.Message}",
                failedWrite);
        if (!token.IsInParts && (buffer.Steps.Count > 0 || Token is null)) await Send().ConfigureAwait(false);
        var steps = buffer.Steps.Count > 0 ? buffer.Steps.Select(step => step.ToStep()) : null;
        return await Call("Commit", new { transaction = Token, steps }, options).ConfigureAwait(false);
    });

    /// <summary>Only a rerun has pins, and they expire after a second anyway.</summary>
    internal Task ReleasePins() => client.Call<StepsReply>(RouteOf("Rollback"), new { transaction = Token },
        new() { Timeout = TimeSpan.FromSeconds(1) }, cancel);

    private static Route RouteOf(string verb) =>
        new("POST", $"transactions:{verb.ToLowerInvariant()}", $"Transactions/{verb}") { Writes = verb == "Commit" };

    private Task<StepsReply> Call(string verb, object message, PawlCallOptions options = default) =>
        client.Call<StepsReply>(RouteOf(verb), message, options with { Timeout = deadline.Left }, cancel);

    private async Task<PawlResults> Send(params PawlOperation[] operations)
    {
        try
        {
            return await Flush(operations).ConfigureAwait(false);
        }
        catch (Exception error) when (operations.Any(operation => operation.Route.Writes))
        {
            failedWrite ??= error;
            throw;
        }
    }

    /// <summary>Also sends the buffer. A failure keeps it, so that no commit can omit a write.</summary>
    private async Task<PawlResults> Flush(PawlOperation[] operations)
    {
        var steps = buffer.Steps.Concat(operations).Select(step => step.ToStep());
        var reply = await token.Execute(steps).ConfigureAwait(false);
        var results = new PawlResults(operations, reply with { Results = (reply.Results ?? [])[buffer.Steps.Count..] });
        buffer.Sent(operations, results);
        return results;
    }

    /// <summary>Each request needs the token of the one before, so concurrent calls take turns.</summary>
    private async Task<T> InTurn<T>(Func<Task<T>> work)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref latest, turn.Task).ConfigureAwait(false);
        try
        {
            if (conflict is not null) throw conflict;
            if (hasEnded) throw new InvalidOperationException("The transaction has ended.");
            return await work().ConfigureAwait(false);
        }
        catch (PawlException error) when (error.Code == PawlErrorCode.Conflict)
        {
            conflict = error;
            throw;
        }
        finally
        {
            turn.SetResult();
        }
    }
}
