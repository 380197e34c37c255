using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>The descriptors that a new process starts with.</summary>
/// <param name="Error">Null for the same as <paramref name="Output"/>.</param>
/// <param name="Input">Null for <c>/dev/null</c>.</param>
public sealed record StandardStreams(SafeFileHandle Output, SafeFileHandle? Error = null, SafeFileHandle? Input = null)
{
    /// <summary>The path of the process's controlling terminal, which then is its input too; null for none.</summary>
    public string? Terminal { get; init; }

    /// <summary>What it gets as descriptor 3; null for nothing.</summary>
    public SafeFileHandle? Extra { get; init; }
}
