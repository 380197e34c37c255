using System.Text.Json.Serialization;

namespace Crux.Operations.Services;

/// <summary>One line of an instance's output.</summary>
/// <param name="UnixMs">By its node's clock; 0 if unknown.</param>
public sealed record LogLine(long UnixMs, string Id, int Index, string Node, string Text)
{
    /// <summary>The line as it was written, if it is not UTF-8 and <see cref="Text"/> therefore differs; otherwise null.</summary>
    [JsonIgnore]
    public byte[]? Bytes { get; init; }

    /// <summary>The full name of its service, in the output of a whole list; otherwise empty.</summary>
    [JsonIgnore]
    public string Service { get; init; } = "";
}
