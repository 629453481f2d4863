using System.Text;

namespace Pawl.Client;

/// <summary>A binary key or value. Strings convert to it as UTF-8. Arrays are not copied.</summary>
/// <param name="Memory">The bytes.</param>
public readonly record struct PawlBytes(ReadOnlyMemory<byte> Memory)
{
    // The default encoding would map different invalid strings to the same key.
    private static readonly UTF8Encoding Strict = new(false, throwOnInvalidBytes: true);

    /// <summary>Encodes text as UTF-8.</summary>
    public static implicit operator PawlBytes(string text) => new(Strict.GetBytes(text));

    /// <summary>Wraps an array.</summary>
    public static implicit operator PawlBytes(byte[] bytes) =>
        new(bytes ?? throw new ArgumentNullException(nameof(bytes)));

    /// <summary>Compares the contents.</summary>
    public bool Equals(PawlBytes other) => Memory.Span.SequenceEqual(other.Memory.Span);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(Memory.Span);
        return hash.ToHashCode();
    }

    /// <summary>Decodes the bytes as UTF-8.</summary>
    public override string ToString() => Encoding.UTF8.GetString(Memory.Span);
}
