using System.Text;

namespace Crux.Client;

/// <summary>A key of an application in group info.</summary>
/// <param name="Key">Without the application's prefix.</param>
/// <param name="Revision">The revision of the last write to this key.</param>
public sealed record CruxInfoEntry(string Key, ReadOnlyMemory<byte> Value, long Revision)
{
    /// <summary>The value, read as UTF-8.</summary>
    public string Text => Encoding.UTF8.GetString(Value.Span);
}
