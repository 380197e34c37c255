namespace Crux.Khan.Model;

/// <summary>A <c>tmpfs</c> line.</summary>
/// <param name="SizeBytes">0 for the kernel's default.</param>
public sealed record TmpfsLine(string Path, long SizeBytes)
{
    /// <summary>The permission bits of its directory; null for 1777.</summary>
    public int? Mode { get; init; }

    /// <summary>Null for the container's root.</summary>
    public FileOwner? Owner { get; init; }

    /// <summary>Whether its files can't be run.</summary>
    public bool IsNoExec { get; init; }

    /// <summary>Whether it stays empty, and only hides what the image has there.</summary>
    public bool IsReadOnly { get; init; }
}
