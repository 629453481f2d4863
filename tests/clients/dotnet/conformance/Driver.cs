// Turns JSON lines into library calls; tests/clients/README.md has the protocol.
using System.Collections.Concurrent;
using System.Diagnostics.Tracing;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pawl.Client;

while (Console.ReadLine() is { } line) new Command(JsonNode.Parse(line)!).Start();

internal sealed class Command(JsonNode request)
{
    private static readonly ConcurrentDictionary<string, PawlClient> Clients = new();
    private static readonly ConcurrentDictionary<string, PawlLock> Locks = new();
    private static readonly ConcurrentDictionary<(PawlClient, string), PawlAllocator> Allocators = new();
    private static readonly ConcurrentDictionary<long, CancellationTokenSource> Running = new();

    private long Id => Number("id");

    private PawlClient Client => Clients[Text("client")];

    private PawlAllocator Allocator =>
        Allocators.GetOrAdd((Client, Text("name")), Client.CreateAllocator(Text("name"), Number("block")));

    private PawlCallOptions Options =>
        new() { Timeout = Time("timeout_ms"), IdempotencyKey = Optional("idempotency_key"), Guard = Guard("guard") };

    public void Start()
    {
        var cancel = Running[Id] = new();
        _ = Task.Run(async () =>
        {
            try
            {
                for (var left = Number("repeat"); left > 1; left--) await Run(cancel.Token);
                Write(new { id = Id, ok = await Run(cancel.Token) });
            }
            catch (Exception error)
            {
                Write(new { id = Id, error = Describe(error) });
            }
            Running.TryRemove(Id, out _);
        });
    }

    private async Task<object> Run(CancellationToken cancel)
    {
        switch (Text("op"))
        {
            case "connect":
                Clients[Text("client")] = Connect();
                break;
            case "close":
                Client.Dispose();
                break;
            case "cancel":
                Running.GetValueOrDefault(Number("target"))?.Cancel();
                break;
            case "create":
                await Client.CreateSequence(Text("name"), Number("initial"), Number("increment", 1),
                    Optional("max") is null ? null : Number("max"), Options, cancel);
                break;
            case "next":
                return new { value = $"{await Client.NextSequenceValue(Text("name"), null, Options, cancel)}" };
            case "reserve":
                var range = await Client.ReserveSequenceRange(Text("name"), Number("count"), null, Options, cancel);
                return new { first = $"{range.Start}", last = $"{range.End}" };
            case "current":
                return new { value = $"{(await Client.GetSequence(Text("name"), Options, cancel)).Current}" };
            case "allocate":
                var ids = Allocator;
                var values = new string[Number("count")];
                for (var i = 0; i < values.Length; i++) values[i] = $"{await ids.Next(cancel)}";
                return new { values };
            case "drain":
                var (source, last) = (Allocator, 0L);
                for (var left = Number("count"); left > 0; left--) last = await source.Next(cancel);
                return new { value = $"{last}" };
            case "get":
                var entry = await Client.Get(Text("key"), Options, cancel);
                return new { value = entry?.Value.ToString(), revision = $"{entry?.Revision ?? 0}" };
            case "set":
                var set = new SetKey(Text("key"), Text("value"))
                {
                    Session = Guard("session"),
                    Ttl = Time("ttl_ms") ?? default,
                };
                return new { revision = $"{(await Client.Execute(set, Options, cancel)).Revision}" };
            case "delete":
                await Client.Delete(Text("key"), Options, cancel);
                break;
            case "increment" when Optional("delta") is null:
                return new { value = $"{await Client.Increment(Text("key"), cancellationToken: cancel)}" };
            case "increment":
                return new { value = $"{await Client.Increment(Text("key"), Number("delta"), Options, cancel)}" };
            case "scan":
                var items = new List<string[]>();
                var scan = new ScanKeys { Prefix = Text("prefix"), Limit = (int)Number("page") };
                await foreach (var item in Client.Scan(scan, Options, cancel))
                    items.Add([$"{item.Key}", $"{item.Value}"]);
                return new { items };
            case "swap":
                var swap = await Client.Transact(
                    [PawlCondition.Value(Text("key"), PawlRelation.Equal, Text("expected"))],
                    [new SetKey(Text("key"), Text("value"))], [new GetKey(Text("key"))], Options, cancel);
                return new { swapped = !swap.TookElse };
            case "transfer":
                return await Transfer(cancel);
            case "steps":
                return await Client.RunTransaction(Steps, Options, cancel);
            case "script":
                var result = await Client.RunScriptIn(Optional("space"), Flag("ephemeral"), Text("source"),
                    Bytes("keys"), Bytes("args"), Options, cancel);
                return new { value = Plain(result) };
            case "lock":
                var held = Locks[Text("handle")] = await Client.AcquireLock(Text("name"), Time("lease_ms")!.Value,
                    Time("wait_ms") ?? default,
                    new() { Timeout = Options.Timeout, Owner = Optional("owner"), InMemory = Flag("in_memory") }, cancel);
                held.Lost.Register(() => Event(new { lost = true }));
                return new { token = $"{held.FencingToken}" };
            case "unlock":
                try
                {
                    await Locks[Text("handle")].DisposeAsync();
                }
                catch (PawlException error) when (error.Code == PawlErrorCode.Fenced)
                {
                    return new { lost = true };
                }
                return new { lost = Locks[Text("handle")].Lost.IsCancellationRequested };
            case "lead":
                await Client.Lead(Text("name"), Time("lease_ms")!.Value, Work, default, cancel);
                break;
            case "scope":
                await Scope(cancel);
                break;
            case "mirror":
                await Mirror(cancel);
                break;
            case "ignore_error":
                await Client.RunTransaction(IgnoreError, Options, cancel);
                break;
            case "proclaim":
                await Locks[Text("handle")].Proclaim(Text("owner"), Options, cancel);
                break;
            case "observe":
                await foreach (var leader in Client.Observe(Text("name"), Options, cancel))
                    Event(new { owner = leader?.Owner, token = leader?.Token.ToString() });
                break;
            case "watch":
                var watch = new WatchKeys { Prefix = Text("prefix"), FromRevision = (ulong)Number("after") + 1 };
                if (Optional("key") is { } only) watch = watch with { Key = only };
                var (seen, count) = (0, Number("count"));
                await foreach (var change in Client.Watch(watch with { Ephemeral = Flag("ephemeral") }, Options, cancel))
                {
                    var (deleted, (key, value, revision, _), _) = change;
                    if (++seen == count) return new { value = $"{key}" };
                    if (seen < count) continue;
                    if (change.Lost) Event(new { lost = true });
                    else Event(new { key = $"{key}", value = deleted ? null : $"{value}", revision = $"{revision}" });
                }
                break;
            default:
                throw new NotSupportedException(Text("op"));
        }
        return new { };
    }

    private PawlClient Connect() => new(Texts("endpoints"), new()
    {
        Timeout = TimeSpan.FromMinutes(2),
        AttemptTimeout = Time("attempt_timeout_ms") ?? new PawlClientOptions().AttemptTimeout,
        CaFile = Optional("ca"),
        CertificateFile = Optional("cert"),
        KeyFile = Optional("cert_key"),
        Credential = Optional("password") is { } password ? new(Text("user"), password) : null,
        User = Optional("password_file") is null ? null : Text("user"),
        PasswordFile = Optional("password_file"),
        Token = Optional("token"),
        TokenFile = Optional("token_file"),
        UseGrpc = Environment.GetCommandLineArgs().Contains("--grpc"),
        Insecure = Flag("insecure"),
        OrderedEndpoints = Flag("ordered"),
        Proxy = Optional("proxy") is { } proxy ? new WebProxy(proxy) : null,
        Log = (level, message) =>
            Write(new { log = new { level = level == EventLevel.Warning ? "warning" : "info", message } }),
        OnStateChange = state => Event(new { connected = state.Connected, endpoint = state.Endpoint }),
    });

    private async Task Work(PawlLock held, CancellationToken stop)
    {
        Event(new { leading = $"{held.FencingToken}" });
        try
        {
            while (Optional("until") is not { } key || await Client.Get(key, default, stop) is null)
                await Task.Delay(100, stop);
        }
        finally
        {
            Event(new { stopped = $"{held.FencingToken}" });
        }
    }

    private async Task Scope(CancellationToken cancel)
    {
        var options = new PawlLockOptions { Session = Optional("under") is { } handle ? Locks[handle] : null };
        var lease = Time("lease_ms")!.Value;
        if (Text("kind") == "lead")
        {
            await Client.Lead(Text("name"), lease, RunScope, options, cancel);
            return;
        }
        await using var held = await Client.AcquireLock(Text("name"), lease, lease, options, cancel);
        await RunScope(held, held.Lost);
    }

    private async Task RunScope(PawlLock held, CancellationToken stop)
    {
        Event(new { entered = $"{held.FencingToken}" });
        await using var told = stop.Register(() =>
        {
            if (Optional("action") is "blind" or "write") return;
            Event(new { stopping = Text("kind") == "lead" || !held.IsHeld });
        });
        if (Optional("action") == "close") Client.Dispose();
        while (!File.Exists(Text("until_file"))) await Task.Delay(20, CancellationToken.None);
        if (Optional("action") != "write") return;
        Task write = Client.Set(Text("name"), "", new() { Guard = held.Guard }, CancellationToken.None);
        await write.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task Mirror(CancellationToken cancel)
    {
        await using var mirror = await Client.Mirror(Text("prefix"), Optional("space"), cancel);
        var entries = new Dictionary<PawlBytes, PawlEntry>();
        if (!Flag("changes"))
            await foreach (var snapshot in mirror.Snapshots(cancel)) Show(snapshot);
        await foreach (var update in mirror.Changes(cancel))
        {
            foreach (var (key, entry) in update)
            {
                if (entry is null) entries.Remove(key);
                else entries[key] = entry;
            }
            Show(entries);
        }

        void Show(IReadOnlyDictionary<PawlBytes, PawlEntry> all)
        {
            var items = all.Values.Select(entry => new[] { $"{entry.Key}", $"{entry.Value}" });
            Event(new { items = items.OrderBy(item => item[0], StringComparer.Ordinal) });
        }
    }

    private async Task IgnoreError(PawlTransaction transaction)
    {
        await transaction.Set(Text("key"), "1");
        var increment = new IncrementKey(Text("text"));
        Task step = Optional("action") == "read" ? transaction.Get(Text("text"))
            : Flag("batch") ? transaction.ExecuteBatch(increment) : transaction.Execute(increment);
        await step.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<object> Steps(PawlTransaction transaction)
    {
        var steps = request["steps"]!.AsArray().Select(step => step!["value"] is { } value
            ? new SetKey($"{step["key"]}", $"{value}")
            : (PawlOperation)new GetKey($"{step["key"]}")).ToArray();
        var batch = Flag("batch") ? await transaction.ExecuteBatch(steps) : null;
        var values = new List<string?>();
        foreach (var step in steps)
        {
            if (step is GetKey get)
                values.Add((batch?.Of(get) ?? await transaction.Execute(get)).Entry?.Value.ToString());
            if (step is SetKey set && batch is null) await transaction.Set(set.Key, set.Value);
        }
        return new { values };
    }

    private Task<object> Transfer(CancellationToken cancel)
    {
        var runs = 0;
        return Client.RunTransaction<object>(async transaction =>
        {
            runs++;
            var from = long.Parse((await transaction.Get(Text("from")))?.Value.ToString() ?? "0");
            var to = long.Parse((await transaction.Get(Text("to")))?.Value.ToString() ?? "0");
            await Task.Delay(Time("pause_ms") ?? default, cancel);
            await transaction.Set(Text("from"), $"{from - 1}");
            await transaction.Set(Text("to"), $"{to + 1}");
            return new { value = $"{to + 1}", runs = $"{runs}" };
        }, Options, cancel);
    }

    private static object? Plain(PawlScriptValue value) => value.List is { } list
        ? list.Values.Select(Plain)
        : value.Number?.ToString() ?? value.Text?.ToString() ?? value.Status;

    private static object Describe(Exception error)
    {
        object Typed(string code, PawlCertainty certainty, string? key) =>
            new { code, certainty = Name(certainty), idempotency_key = key, message = error.Message };
        return error switch
        {
            PawlException failed => Typed(Name(failed.Code), failed.Certainty, failed.IdempotencyKey),
            PawlCanceledException canceled => Typed("CANCELLED", canceled.Certainty, canceled.IdempotencyKey),
            _ => new { code = error is OperationCanceledException ? "CANCELLED" : "DRIVER", message = $"{error}" },
        };
    }

    private static string Name(Enum value) => JsonNamingPolicy.SnakeCaseUpper.ConvertName($"{value}");

    private static void Write(object line) => Console.WriteLine(JsonSerializer.Serialize(line));

    private void Event(object content) => Write(new { id = Id, @event = content });

    private string? Optional(string field) => request[field]?.ToString();

    private bool Flag(string field) => Optional(field) == "true";

    private string Text(string field) => Optional(field) ?? throw new KeyNotFoundException(field);

    private IEnumerable<string> Texts(string field) => request[field]!.AsArray().Select(item => $"{item}");

    private IEnumerable<PawlBytes> Bytes(string field) => Texts(field).Select(text => (PawlBytes)text);

    private long Number(string field, long absent = 0) => Optional(field) is { } text ? long.Parse(text) : absent;

    private TimeSpan? Time(string field) => Optional(field) is null ? null : TimeSpan.FromMilliseconds(Number(field));

    private PawlGuard? Guard(string field) => Optional(field) is { } handle ? Locks[handle].Guard : null;
}
