using System.Text.Json;

namespace Pawl.Client;

/// <summary>An operation on keys or sequences, which runs alone or as a step of a transaction.</summary>
public abstract record PawlOperation
{
    // The public properties of a derived record are the fields of its request message.
    private protected PawlOperation(string step, Route route) => (Step, Route) = (step, route);

    internal Route Route { get; }

    /// <summary>False if the request is too large for its own route, and needs a transaction's JSON body.</summary>
    internal virtual bool FitsRoute => true;

    /// <summary>The field of the message Step.</summary>
    private string Step { get; }

    internal Dictionary<string, object> ToStep() => new() { [Step] = this };
}

/// <summary>An operation with the type of its result.</summary>
public abstract record PawlOperation<TResult> : PawlOperation
{
    private protected PawlOperation(string step, Route route) : base(step, route) { }
}

/// <summary>The results of the steps that one request ran.</summary>
public sealed class PawlResults
{
    private readonly PawlOperation[] steps;
    private readonly JsonElement[] results;

    internal PawlResults(PawlOperation[] steps, StepsReply reply) =>
        (this.steps, results, TookElse) = (steps, reply.Results, reply.TookElse);

    /// <summary>A condition was false, and the else branch ran.</summary>
    public bool TookElse { get; }

    /// <summary>The result of this instance of a step. Throws NotFound if its sequence was missing.</summary>
    public TResult Of<TResult>(PawlOperation<TResult> step)
    {
        var index = Array.FindIndex(steps, each => ReferenceEquals(each, step));
        if (index < 0) throw new ArgumentException("The step is not in the branch that ran.", nameof(step));
        return At<TResult>(index);
    }

    internal TResult At<TResult>(int index)
    {
        var result = results[index].EnumerateObject().Single();
        return result.NameEquals("error") ? throw result.Value.AsError() : result.Value.As<TResult>();
    }
}

internal sealed record StepsReply(JsonElement[] Results, bool TookElse, string Transaction, string? Part,
    string? Position, bool NeedsToken);
