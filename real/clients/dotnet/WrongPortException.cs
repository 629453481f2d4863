namespace Pawl.Client;

/// <summary>Another of pawld's ports has refused the request, which therefore had no effect.</summary>
internal sealed class WrongPortException(string response) : IOException($"The response is: {response}")
{
    /// <summary>A status would prove nothing, because a load balancer without a node can send any.</summary>
    private static readonly string[] Refusals =
    [
        "no such route; /openapi.json",
        "not found; use /livez",
        "only GET and HEAD are served",
        """{"error":"Not Found","code":5,"message":"Not Found"}""",
        "pawl: this method is not implemented",
        "pawl: this is the port of ",
    ];

    /// <summary>HttpClient quotes the Redis port's response, which is not HTTP.</summary>
    public static bool IsIndicatedBy(Exception failure) => failure is WrongPortException
        || failure.Message.Contains("this port speaks the Redis protocol", StringComparison.Ordinal);

    public static void ThrowIfRefusal(string response)
    {
        if (Refusals.Any(response.Contains)) throw new WrongPortException(response);
    }

    /// <summary>Describes a response of the wrong type.</summary>
    public static async Task<IOException> Or(string otherwise, HttpResponseMessage response, CancellationToken cancel)
    {
        var start = new byte[256];
        var body = await response.Content.ReadAsStreamAsync(cancel).ConfigureAwait(false);
        var count = await body.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, cancel)
            .ConfigureAwait(false);
        var text = $"{new PawlBytes(start.AsMemory(0, count))}";
        return Refusals.Any(text.Contains) ? new WrongPortException(text) : new IOException(otherwise);
    }
}
