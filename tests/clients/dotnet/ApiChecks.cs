using System.Runtime.CompilerServices;
using Pawl.Client;

/// <summary>Checks the parts of the API that neither the guide nor the conformance suite reaches.</summary>
internal sealed class ApiChecks(PawlClient client)
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    public static async Task Run(string endpoint, bool useGrpc)
    {
        using var client = new PawlClient(new[] { endpoint, endpoint }, new() { UseGrpc = useGrpc });
        var checks = new ApiChecks(client);
        await checks.Sequences();
        await checks.BinaryKeys();
        await checks.KeyOptions();
        await checks.Cursors();
        await checks.Transactions();
        await checks.DelayedWrites();
        await checks.Locks();
        await checks.AbandonedLock();
        await checks.Sessions();
        await checks.BadInput(endpoint);
        Console.WriteLine("API checks passed");
    }

    private async Task Sequences()
    {
        const string name = "parcels é:next";
        await client.CreateSequence(name);
        for (var repeat = 0; repeat < 2; repeat++)
        {
            Equal(1, await client.NextSequenceValue(name, idempotencyKey: "\"label\" é&+"));
            PawlSequenceRange pallet = await client.ReserveSequenceRange(name, count: 3, idempotencyKey: "pallet");
            Equal((2L, 4L), (pallet.Start, pallet.End));
        }
        await client.Execute(new AlterSequence(name) { Restart = long.MaxValue - 1 });
        var ids = client.CreateAllocator(name);
        Equal((long.MaxValue - 1, long.MaxValue), (await ids.Next(), await ids.Next()));
        await Fails(PawlErrorCode.Exhausted, ids.Next().AsTask());
        await client.DeleteSequence(name);
        await Fails(PawlErrorCode.NotFound, ids.Next().AsTask());
        await client.CreateSequence(name, initialValue: 7);
        Equal(8, await ids.Next());

        await client.Transact([], Enumerable.Range(0, 150).Select(i => new CreateSequence($"many/{i}")));
        Equal(150, client.ListSequences("many/").ToBlockingEnumerable().Count());
    }

    private async Task BinaryKeys()
    {
        PawlBytes[] keys =
            [Enumerable.Range(0, 256).Select(i => (byte)i).ToArray(), ".", "..", "a +%41?#", "a:exists", "{key}"];
        foreach (var key in keys)
        {
            await client.Execute(new SetKey(key, key) { Space = "binary" });
            // A transaction has the key in its JSON body, for which the library names no encoding.
            await client.Transact([], [new SetKey(key, key) { Space = "binary" }]);
            Equal(key, (await client.Execute(new GetKey(key) { Space = "binary" })).Entry?.Value);
        }
        var scan = client.Scan(new() { Space = "binary", Limit = 1 }).ToBlockingEnumerable();
        Equal(true, scan.Select(entry => entry.Key).SequenceEqual(keys));
        Equal(2, (await client.Execute(new DeleteRange { Space = "binary", Prefix = ".", WithinHistory = true })).Deleted);
    }

    private async Task KeyOptions()
    {
        var large = new byte[1_000_000];
        Equal(true, (await client.Execute(new SetKey("k", large) { IfRevision = 0 })).Applied);
        Equal(false, (await client.Execute(new SetKey("k", "x") { IfRevision = 0 })).Applied);
        Equal(false, (await client.Execute(new SetKey("k", "x") { IfValue = "" })).Applied);
        Equal(false, (await client.Execute(new DeleteKey("k") { IfValue = "" })).Applied);
        Equal(false, (await client.Execute(new SetKey("k", "x") { IfValue = default(PawlBytes) })).Applied);
        Equal(true, (await client.Execute(new SetKey("k", "") { IfValue = large })).Applied);
        Equal(2, (await client.Execute(new AppendKey("k", "41"))).Size);
        Equal(41, await client.Increment("k", 0));
        await client.Execute(new ExtendKey("k") { Ttl = Minute * 60 });
        Equal(true, (await client.Get("k"))?.Ttl > Minute);
        Equal("41", $"{(await client.Execute(new DeleteKey("k") { ReturnPrevious = true })).Previous?.Value}");
        Equal(false, (await client.Delete("k")).Applied);
    }

    private async Task Cursors()
    {
        var keys = new WatchKeys { Key = "watched" };
        var start = client.WatchBatches(keys).ToBlockingEnumerable().First();
        var write = await client.Set("watched", "1");
        var change = client.Watch(keys with { Cursor = start.Cursor }).ToBlockingEnumerable().First();
        Equal(write.Revision, change.Entry.Revision);
    }

    private async Task Transactions()
    {
        await client.RunTransaction(transaction =>
            Task.WhenAll(Enumerable.Range(0, 5).Select(_ => transaction.Execute(new IncrementKey("sum")))));
        await client.CreateSequence("receipts");
        await Throws<FormatException>(() => client.RunTransaction(async transaction =>
        {
            Equal(1, await transaction.NextSequenceValue("receipts"));
            await transaction.Delete("sum");
            throw new FormatException();
        }));
        var read = new GetKey("sum");
        var results = await client.Transact(
            [
                PawlCondition.Exists("sum"),
                PawlCondition.Number("sum", PawlRelation.GreaterOrEqual, 5),
                PawlCondition.SequenceValue("receipts", PawlRelation.Equal, 0),
            ],
            [read]);
        Equal("5", $"{results.Of(read).Entry?.Value}");
        await Fails(PawlErrorCode.Conflict, client.Transact([PawlCondition.Missing("sum")], [read]));
        Equal(true, (await client.Transact([PawlCondition.Missing("sum")], [read], [])).TookElse);
    }

    private async Task DelayedWrites()
    {
        await client.Transact([], [new SetKey("w/read", ""), new SetKey("w/blind", ""), new SetKey("w/deleted", "")]);
        string[] keys = ["w/read", "w/blind", "w/deleted", "w/new", "w/new"];
        var results = new List<PawlWriteResult>();
        foreach (var isBatch in new[] { false, true })
            await Throws<FormatException>(() => client.RunTransaction(async transaction =>
            {
                await transaction.Get("w/read");
                await transaction.Delete("w/deleted");
                foreach (var set in keys.Select(key => new SetKey(key, "1")))
                    results.Add(isBatch
                        ? (await transaction.ExecuteBatch(set)).Of(set)
                        : await transaction.Execute(set));
                throw new FormatException();
            }));
        Equal(true, results[..keys.Length].SequenceEqual(results[keys.Length..]));
        var value = "old"u8.ToArray();
        await client.RunTransaction(async transaction =>
        {
            await transaction.Set("w/new", value);
            Array.Clear(value);
        });
        Equal("old", $"{(await client.Get("w/new"))?.Value}");
    }

    private async Task AbandonedLock()
    {
        await using var kept = await client.AcquireLock("kept", Minute);
        var lost = await Task.Run(async () => (await client.AcquireLock("abandoned", Minute / 20)).Lost);
        for (var i = 0; !lost.IsCancellationRequested || await client.GetLockHolder("abandoned") is not null; i++)
        {
            Equal(true, i < 600);
            GC.Collect();
            await Task.Delay(100);
        }
        Equal(true, kept.IsHeld);
    }

    private async Task Locks()
    {
        var moment = TimeSpan.FromMilliseconds(50);
        await using (PawlLock first = await client.GetOrCreateLock("printer", expiry: Minute, wait: Minute,
            retry: moment, new() { Owner = "first" }))
        {
            await using (var second = await client.GetOrCreateLock("printer", Minute, wait: moment))
            {
                Equal((true, false, false), (first.IsAcquired, second.IsAcquired, second.IsHeld));
                await Throws<InvalidOperationException>(() => Task.FromResult(second.Guard));
            }
            var holder = await client.GetLockHolder("printer");
            Equal(("first", first.FencingToken), (holder!.Owner, holder.Token));
        }
        await using var one = await client.AcquireLock("printer", Minute, Minute / 2, new() { MaxHolders = 2 });
        await using var two = await client.AcquireLock("printer", Minute, options: new() { MaxHolders = 2 });
        await Fails(PawlErrorCode.LockHeld, client.AcquireLock("printer", Minute, options: new() { MaxHolders = 2 }));
    }

    private async Task Sessions()
    {
        await using var session = await client.AcquireLock("crew/session", Minute);
        await using var task = await client.AcquireLock("crew/task", default, options: new() { Session = session });
        Equal(true, task.IsHeld);
        await session.DisposeAsync();
        Equal(false, task.IsHeld);
        await Throws<OperationCanceledException>(() => Task.Delay(Minute, task.Lost));
        Equal(null, await client.GetLockHolder("crew/task"));
    }

    private async Task BadInput(string endpoint)
    {
        await Fails(PawlErrorCode.InvalidArgument, client.Set("", "x"));
        await Fails(PawlErrorCode.InvalidArgument, client.Set("big", new byte[1_600_000]));
        await Fails(PawlErrorCode.InvalidArgument, client.Set("big", new byte[50_000_000]));
        await Fails(PawlErrorCode.InvalidArgument, client.Execute(new SetKey("k", "x") { Ttl = -Minute }));
        await Fails(PawlErrorCode.InvalidArgument, client.Execute(new DeleteRange()));
        await Fails(PawlErrorCode.InvalidArgument, client.AcquireLock("no-lease", TimeSpan.Zero));
        await Throws<ArgumentException>(() => client.Get("\ud800"));
        await Throws<ArgumentException>(() => Task.FromResult(new PawlClient(Array.Empty<string>())));
        await Throws<ArgumentException>(
            () => Task.FromResult(new PawlClient(endpoint, new() { CaFile = "certs/ca.crt" })));
        var canceled = await Throws<PawlCanceledException>(() => client.Set("k", "x", default, new(canceled: true)));
        Equal(PawlCertainty.DidNotHappen, canceled.Certainty);
    }

    private static void Equal<T>(T expected, T actual, [CallerLineNumber] int line = 0)
    {
        if (!Equals(expected, actual)) throw new Exception($"line {line}: expected {expected}, got {actual}");
    }

    private static async Task Fails(PawlErrorCode code, Task call, [CallerLineNumber] int line = 0)
    {
        var error = await Throws<PawlException>(() => call, line);
        Equal((code, PawlCertainty.DidNotHappen), (error.Code, error.Certainty), line);
    }

    private static async Task<T> Throws<T>(Func<Task> call, [CallerLineNumber] int line = 0) where T : Exception
    {
        try
        {
            await call();
        }
        catch (T error)
        {
            return error;
        }
        throw new Exception($"line {line}: expected {typeof(T).Name}");
    }
}
