using System.Text.Json;

namespace Pawl.Client;

/// <summary>Reads a node's server-sent events, each of which has one line of JSON.</summary>
internal sealed class EventReader(int node, HttpResponseMessage response, Stream body) : IDisposable
{
    private readonly StreamReader lines = new(body);

    public int Node => node;

    public JsonElement Current { get; private set; }

    /// <summary>Takes over a response and reads its first event.</summary>
    public static async Task<EventReader> Open(int node, HttpResponseMessage response, CancellationToken cancel)
    {
        try
        {
            if (!response.IsSuccessStatusCode) await Transport.Read(response, cancel).ConfigureAwait(false);
            var body = await response.Content.ReadAsStreamAsync(cancel).ConfigureAwait(false);
            var reader = new EventReader(node, response, body);
            await reader.Advance(cancel).ConfigureAwait(false);
            return reader;
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    /// <summary>Reads the next event. Throws for an error event and at the end of the stream.</summary>
    public async Task Advance(CancellationToken cancel)
    {
        var isError = false;
        while (await lines.ReadLineAsync(cancel).ConfigureAwait(false) is { } line)
        {
            isError |= line == "event: error";
            if (!line.StartsWith("data:", StringComparison.Ordinal)) continue;
            var data = Json.Parse(line["data:".Length..]);
            Current = isError ? throw data.AsError() : data;
            return;
        }
        throw new EndOfStreamException("The node closed the event stream.");
    }

    public void Dispose()
    {
        lines.Dispose();
        response.Dispose();
    }
}
