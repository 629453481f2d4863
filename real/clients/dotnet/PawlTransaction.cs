namespace Pawl.Client;

/// <summary>One run of an interactive transaction. Reads see a snapshot and the transaction's own writes.</summary>
public sealed class PawlTransaction
{
    private readonly PawlClient client;
    private readonly Deadline deadline;
    private readonly CancellationToken cancel;
    private Task latest = Task.CompletedTask;
    private PawlException? conflict;
    private bool hasEnded;

    internal PawlTransaction(PawlClient client, Deadline deadline, CancellationToken cancel) =>
        (this.client, this.deadline, this.cancel) = (client, deadline, cancel);

    internal string Token { get; private set; } = "";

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

    /// <summary>Runs any operation on a key or sequence.</summary>
    public async Task<TResult> Execute<TResult>(PawlOperation<TResult> operation) =>
        (await ExecuteBatch(operation).ConfigureAwait(false)).Of(operation);

    /// <summary>Runs several operations in one request.</summary>
    public async Task<PawlResults> ExecuteBatch(params PawlOperation[] operations) =>
        new(operations, await Send("execute", operations.Select(step => step.ToStep()), default).ConfigureAwait(false));

    internal async Task Begin(string? retry) =>
        Token = (await client.Call<StepsReply>(RouteOf("begin"), new { retry }, new() { Timeout = deadline.Left },
            cancel).ConfigureAwait(false)).Transaction;

    internal Task Commit(PawlCallOptions options) => Send("commit", null, options);

    /// <summary>Only a rerun has pins, and they expire after a second anyway.</summary>
    internal Task ReleasePins() => client.Call<StepsReply>(RouteOf("rollback"), new { transaction = Token },
        new() { Timeout = TimeSpan.FromSeconds(1) }, cancel);

    private static Route RouteOf(string verb) => new("POST", $"transactions:{verb}") { Writes = verb == "commit" };

    /// <summary>Each request needs the token of the one before, so concurrent calls take turns.</summary>
    private async Task<StepsReply> Send(string verb, object? steps, PawlCallOptions options)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref latest, turn.Task).ConfigureAwait(false);
        try
        {
            if (conflict is not null) throw conflict;
            if (hasEnded) throw new InvalidOperationException("The transaction has ended.");
            hasEnded = verb == "commit";
            var reply = await client.Call<StepsReply>(RouteOf(verb), new { transaction = Token, steps },
                options with { Timeout = deadline.Left }, cancel).ConfigureAwait(false);
            if (!hasEnded) Token = reply.Transaction;
            return reply;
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
