using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Pawl.Client;

/// <summary>
/// A local copy of the keys under a prefix. It follows a watch, and lists the keys again if the watch has left the
/// history. In an outage it keeps its last content. Once it has ended, reading it throws the cause. It is thread-safe.
/// </summary>
public sealed class PawlMirror : IAsyncDisposable
{
    private readonly PawlClient client;
    private readonly ScanKeys keys;
    private readonly CancellationTokenSource stop = new();
    private volatile Content content = new(ImmutableDictionary<PawlBytes, PawlEntry>.Empty);
    private Task following = Task.CompletedTask;

    private PawlMirror(PawlClient client, ScanKeys keys) => (this.client, this.keys) = (client, keys);

    /// <summary>Reads a key from memory. Returns null if it does not exist.</summary>
    public PawlEntry? Get(PawlBytes key) => Snapshot().GetValueOrDefault(key);

    /// <summary>Returns all entries, by key. Later changes do not alter the result.</summary>
    public IReadOnlyDictionary<PawlBytes, PawlEntry> Snapshot() => Current().Entries;

    /// <summary>Yields a snapshot at once, and another after each change. A slow reader skips to the latest.</summary>
    public async IAsyncEnumerable<IReadOnlyDictionary<PawlBytes, PawlEntry>> Snapshots(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var (entries, replaced, _) = Current().Parts;
            yield return entries;
            await Task.WhenAny(replaced, following).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Yields all entries at once, and then those that have changed, with null for a deleted key. A slow reader gets
    /// several changes together.
    /// </summary>
    public async IAsyncEnumerable<IReadOnlyDictionary<PawlBytes, PawlEntry?>> Changes(
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var (all, _, next) = Current().Parts;
        yield return all.ToDictionary(pair => pair.Key, pair => (PawlEntry?)pair.Value);
        while (true)
        {
            await Task.WhenAny(next, following).WaitAsync(cancellationToken).ConfigureAwait(false);
            _ = Current();
            var changes = new Dictionary<PawlBytes, PawlEntry?>();
            while (next.IsCompleted)
            {
                (var batch, next) = await next.ConfigureAwait(false);
                foreach (var (key, entry) in batch) changes[key] = entry;
            }
            if (changes.Count > 0) yield return changes;
        }
    }

    /// <summary>Ends the mirror. Reading it then throws an OperationCanceledException.</summary>
    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync().ConfigureAwait(false);
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    internal static async Task<PawlMirror> Start(PawlClient client, ScanKeys keys, CancellationToken cancel)
    {
        var mirror = new PawlMirror(client, keys);
        mirror.following = mirror.KeepCurrent(await mirror.List(cancel).ConfigureAwait(false));
        return mirror;
    }

    private Content Current()
    {
        if (following.IsCompleted) following.GetAwaiter().GetResult();
        return content;
    }

    /// <summary>Ends only by throwing.</summary>
    private async Task KeepCurrent(ulong firstRevision)
    {
        for (ulong? revision = firstRevision; ; revision = null)
        {
            try
            {
                await Follow(revision ?? await List(stop.Token).ConfigureAwait(false)).ConfigureAwait(false);
            }
            catch (PawlException error) when (
                error.Code is PawlErrorCode.Compacted or PawlErrorCode.FutureRevision || client.MayRecover(error))
            {
                client.Reporter.Warn($"mirror interrupted prefix={Reporter.Quote($"{keys.Prefix}")} " +
                    $"error={Reporter.Quote(error.Message)}");
            }
            await Task.Delay(PawlClient.RestartPause, stop.Token).ConfigureAwait(false);
        }
    }

    /// <summary>Replaces the whole content, because deletions may have been missed.</summary>
    private async Task<ulong> List(CancellationToken cancel)
    {
        var entries = ImmutableDictionary.CreateBuilder<PawlBytes, PawlEntry>();
        for (var request = keys; ;)
        {
            var page = await client.Execute(request, default, cancel).ConfigureAwait(false);
            foreach (var entry in page.Entries) entries[entry.Key] = entry;
            request = request with { Start = page.Next, Revision = page.Revision };
            if (!page.Next.Memory.IsEmpty) continue;
            var before = content.Entries;
            var changes = new Dictionary<PawlBytes, PawlEntry?>();
            foreach (var key in before.Keys.Where(key => !entries.ContainsKey(key))) changes[key] = null;
            foreach (var (key, entry) in entries)
                if (before.GetValueOrDefault(key) != entry) changes[key] = entry;
            Publish(entries, changes);
            return page.Revision;
        }
    }

    private async Task Follow(ulong revision)
    {
        var watch = new WatchKeys { Space = keys.Space, Prefix = keys.Prefix, FromRevision = revision + 1 };
        var entries = content.Entries.ToBuilder();
        await foreach (var batch in client.WatchBatches(watch, default, stop.Token).ConfigureAwait(false))
        {
            var changes = new Dictionary<PawlBytes, PawlEntry?>();
            foreach (var (deleted, entry, _) in batch.Events)
            {
                changes[entry.Key] = deleted ? null : entry;
                if (deleted) entries.Remove(entry.Key);
                else entries[entry.Key] = entry;
            }
            if (batch.Events.Count > 0) Publish(entries, changes);
        }
    }

    private void Publish(ImmutableDictionary<PawlBytes, PawlEntry>.Builder entries,
        Dictionary<PawlBytes, PawlEntry?> changes)
    {
        var previous = content;
        content = new(entries.ToImmutable());
        previous.Replaced.SetResult();
        previous.Updated.SetResult(new(changes, content.Updated.Task));
    }

    /// <summary>Only readers of the changes refer to those before the latest.</summary>
    private sealed record Update(Dictionary<PawlBytes, PawlEntry?> Changes, Task<Update> Next);

    private sealed record Content(ImmutableDictionary<PawlBytes, PawlEntry> Entries)
    {
        public TaskCompletionSource Replaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<Update> Updated { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>A reader that kept the whole record would keep all later updates in memory.</summary>
        public (ImmutableDictionary<PawlBytes, PawlEntry>, Task, Task<Update>) Parts =>
            (Entries, Replaced.Task, Updated.Task);
    }
}
