namespace Pawl.Client;

/// <summary>
/// The greatest mark that any cluster has given a client. Every request sends it, and a cluster that a restored one
/// has replaced then refuses the request.
/// </summary>
internal sealed class LatestMark
{
    private const string Header = "pawl-mark";

    private readonly object gate = new();
    private string latest = "";

    public void AddTo(HttpRequestMessage request)
    {
        lock (gate)
        {
            if (latest.Length > 0) request.Headers.TryAddWithoutValidation(Header, latest);
        }
    }

    public void Observe(HttpResponseMessage response)
    {
        if (!response.Headers.TryGetValues(Header, out var marks)) return;
        var mark = marks.First();
        lock (gate)
        {
            if (string.CompareOrdinal(mark, latest) > 0) latest = mark;
        }
    }
}
