using System.Diagnostics.Tracing;
using System.Text.Json;

namespace Pawl.Client;

/// <summary>Whether the client reaches a node, and why not. A node that responds may still lack a quorum.</summary>
public sealed record PawlConnectionState(bool Connected, string Endpoint, PawlException? Error);

/// <summary>Calls the application's log and hook in order, on the thread pool, so that they may block.</summary>
internal sealed class Reporter(PawlClientOptions options)
{
    private readonly object gate = new();
    private Task latest = Task.CompletedTask;
    private bool? connected;

    public static string Quote(string text) => JsonSerializer.Serialize(text);

    public void Report(PawlConnectionState state)
    {
        lock (gate)
        {
            if (connected == state.Connected) return;
            connected = state.Connected;
            if (state.Error is null) Log(EventLevel.Informational, $"connected endpoint={state.Endpoint}");
            else Warn($"connection failed endpoint={state.Endpoint} error={Quote(state.Error.Message)}");
            if (options.OnStateChange is { } hook) Enqueue(() => Call(hook, state));
        }
    }

    public void Warn(string message) => Log(EventLevel.Warning, message);

    private void Log(EventLevel level, string message)
    {
        if (level == EventLevel.Warning) Events.Source.Warning(message);
        else Events.Source.Information(message);
        if (options.Log is { } log) Enqueue(() => log(level, message));
    }

    private void Call(Action<PawlConnectionState> hook, PawlConnectionState state)
    {
        try
        {
            hook(state);
        }
        catch (Exception error)
        {
            Warn($"OnStateChange failed error={Quote(error.Message)}");
        }
    }

    private void Enqueue(Action action)
    {
        lock (gate) latest = latest.ContinueWith(_ => action(), TaskScheduler.Default);
    }

    [EventSource(Name = "Pawl.Client")]
    private sealed class Events : EventSource
    {
        public static readonly Events Source = new();

        [Event(1, Level = EventLevel.Informational, Message = "{0}")]
        public void Information(string message) => WriteEvent(1, message);

        [Event(2, Level = EventLevel.Warning, Message = "{0}")]
        public void Warning(string message) => WriteEvent(2, message);
    }
}
