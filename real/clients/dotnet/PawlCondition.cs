namespace Pawl.Client;

/// <summary>How the stored value must compare with the given one.</summary>
public enum PawlRelation
{
    /// <summary>The two are equal.</summary>
    Equal = 1,
    /// <summary>The two differ.</summary>
    NotEqual,
    /// <summary>The stored value is smaller.</summary>
    Less,
    /// <summary>The stored value is not larger.</summary>
    LessOrEqual,
    /// <summary>The stored value is larger.</summary>
    Greater,
    /// <summary>The stored value is not smaller.</summary>
    GreaterOrEqual,
}

/// <summary>A condition of a one-request transaction.</summary>
public sealed class PawlCondition
{
    private PawlCondition(object message) => Message = message;

    internal object Message { get; }

    /// <summary>The key exists.</summary>
    public static PawlCondition Exists(PawlBytes key, string? space = null, bool ephemeral = false) =>
        Revision(key, PawlRelation.NotEqual, 0, space, ephemeral);

    /// <summary>The key does not exist.</summary>
    public static PawlCondition Missing(PawlBytes key, string? space = null, bool ephemeral = false) =>
        Revision(key, PawlRelation.Equal, 0, space, ephemeral);

    /// <summary>Compares a key's value in byte order. False for a missing key.</summary>
    public static PawlCondition Value(PawlBytes key, PawlRelation relation, PawlBytes value,
        string? space = null, bool ephemeral = false) =>
        OnKey(space, ephemeral, key, "VALUE", relation, 0, value);

    /// <summary>Compares the integer that a key holds.</summary>
    public static PawlCondition Number(PawlBytes key, PawlRelation relation, long number,
        string? space = null, bool ephemeral = false) =>
        OnKey(space, ephemeral, key, "NUMBER", relation, number);

    /// <summary>Compares a key's revision, which is 0 for a missing key.</summary>
    public static PawlCondition Revision(PawlBytes key, PawlRelation relation, ulong revision,
        string? space = null, bool ephemeral = false) =>
        OnKey(space, ephemeral, key, "REVISION", relation, checked((long)revision));

    /// <summary>Compares a sequence's current value. False for a missing sequence.</summary>
    public static PawlCondition SequenceValue(string name, PawlRelation relation, long number) =>
        new(new { sequence = new { name, compare = new { what = "VALUE", relation, number } } });

    // To the server, an empty key means every key.
    private static PawlCondition OnKey(string? space, bool ephemeral,
        PawlBytes key, string target, PawlRelation relation, long number, PawlBytes value = default) =>
        key.Memory.IsEmpty
            ? throw new ArgumentException("The key must not be empty.", nameof(key))
            : new(new { key = new { space, ephemeral, key, target, relation, number, value } });
}
