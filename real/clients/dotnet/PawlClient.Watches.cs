using System.Runtime.CompilerServices;

namespace Pawl.Client;

/// <summary>Selects the changes that a watch reports.</summary>
public sealed record WatchKeys
{
    /// <summary>A named space; null for the default space.</summary>
    public string? Space { get; init; }

    /// <summary>One key, instead of a prefix or range.</summary>
    public PawlBytes? Key { get; init; }

    /// <summary>Only keys that begin with this.</summary>
    public PawlBytes? Prefix { get; init; }

    /// <summary>Only keys from this one on.</summary>
    public PawlBytes? Start { get; init; }

    /// <summary>Only keys before this one.</summary>
    public PawlBytes? End { get; init; }

    /// <summary>Begins with the changes at this revision; 0 means when the enumeration has connected.</summary>
    public ulong FromRevision { get; init; }

    /// <summary>Resumes after the batch that had this cursor.</summary>
    public string? Cursor { get; init; }

    /// <summary>Includes each key's previous entry.</summary>
    public bool WithPrevious { get; init; }

    /// <summary>Watches the ephemeral keys. See <see cref="PawlEvent.Lost"/>.</summary>
    public bool Ephemeral { get; init; }
}

public sealed partial class PawlClient
{
    /// <summary>An idle watch reports progress about every 5 s.</summary>
    private static readonly TimeSpan WatchSilence = TimeSpan.FromSeconds(6);
    private static readonly Route WatchRoute = new("GET", "watch", "Store/Watch");

    /// <summary>
    /// Streams changes until canceled. The timeout applies to the start; after that, the watch resumes on any node
    /// for as long as it takes. Throws Compacted if its position has left the history.
    /// </summary>
    public async IAsyncEnumerable<PawlEvent> Watch(WatchKeys keys,
        PawlCallOptions options = default, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var batch in WatchBatches(keys, options, cancellationToken).ConfigureAwait(false))
            foreach (var change in batch.Events) yield return change;
    }

    /// <summary>Like <see cref="Watch"/>, with cursors. The first batch is empty and confirms the start.</summary>
    public async IAsyncEnumerable<PawlWatchBatch> WatchBatches(WatchKeys keys,
        PawlCallOptions options = default, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        // A node takes an empty key for none, and would report the whole space.
        PawlBytes?[] selectors = [keys.Key, keys.Prefix, keys.Start, keys.End];
        if (keys.Key is not null && selectors.All(bytes => bytes is not { Memory.IsEmpty: false }))
            throw new PawlException(PawlErrorCode.InvalidArgument, PawlCertainty.DidNotHappen,
                "the key is empty; omit it to watch all keys");
        var (deadline, backoff) = (new Deadline(options.Timeout ?? Options.Timeout), new Backoff());
        while (true)
        {
            var (target, stream) = await Retry(WatchRoute, keys, options, deadline, Open, cancellationToken)
                .ConfigureAwait(false);
            using (stream)
            {
                for (var isFirst = true; ; isFirst = false)
                {
                    var batch = stream.Current.As<PawlWatchBatch>();
                    keys = keys with { Cursor = batch.Cursor };
                    if (!isFirst) backoff = new();
                    yield return batch;
                    if (!await TryAdvance(target, stream, cancellationToken).ConfigureAwait(false)) break;
                }
            }
            deadline = new(Timeout.InfiniteTimeSpan);
            await Task.Delay(backoff.Next(), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Lists the keys under a prefix, and keeps a local copy of them until it is disposed.</summary>
    public Task<PawlMirror> Mirror(PawlBytes prefix, string? space = null,
        CancellationToken cancellationToken = default) =>
        PawlMirror.Start(this, new() { Prefix = prefix, Space = space, Limit = 1000 }, cancellationToken);

    private async Task<(Target, MessageStream)> Open(Target target, HttpResponseMessage response,
        CancellationToken cancel) =>
        (target, await transport.Protocol.Open(WatchRoute, response, cancel).ConfigureAwait(false));

    /// <summary>Returns false if the watch has to resume on another node.</summary>
    private async Task<bool> TryAdvance(Target target, MessageStream stream, CancellationToken cancel)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancel, Closed);
        silence.CancelAfter(WatchSilence + Options.AttemptTimeout);
        var connection = target.Connection;
        try
        {
            await stream.Advance(silence.Token).ConfigureAwait(false);
            return true;
        }
        catch (PawlException error)
        {
            if (!error.IsTransient && !transport.HasNewCredentials(error, target)) throw;
            transport.Leave(connection);
        }
        catch (Exception failure) when (Connection.IsFailure(failure))
        {
            cancel.ThrowIfCancellationRequested();
            Closed.ThrowIfCancellationRequested();
            transport.Failed(connection,
                connection.Describe(failure, silence.IsCancellationRequested, PawlCertainty.DidNotHappen));
        }
        return false;
    }
}
