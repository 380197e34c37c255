using System.Text;
using Crux.Contracts.Instances;

namespace Crux.Picket;

/// <summary>Whole lines of an instance's output, or none. Only the last line of a process or a reading may lack its line end.</summary>
/// <param name="LineUnixMs">When each line began; 0 or missing if that is unknown.</param>
/// <param name="IsCaughtUp">Whether all that was written before the reading began has now been read.</param>
public sealed record OutputChunk(ReadOnlyMemory<byte> Data, IReadOnlyList<long> LineUnixMs, bool IsCaughtUp)
{
    /// <summary>Why output is missing, as a phrase that follows the instance's name; empty if none is.</summary>
    public string Warning { get; init; } = "";

    /// <summary>The offset at which another reading can go on after this chunk; null if there is none.</summary>
    public long? Next { get; init; }

    /// <summary>The secrets that the data may contain, as terms of a <see cref="SecretMask"/>.</summary>
    public IReadOnlyList<string> Secrets { get; init; } = [];

    /// <summary>The same lines without those secrets.</summary>
    public OutputChunk Mask()
    {
        if (Secrets.Count == 0)
            return this;
        var masked = new SecretMask(Secrets).Apply(Encoding.UTF8.GetString(Data.Span));
        return this with { Data = Encoding.UTF8.GetBytes(masked), Secrets = [] };
    }
}
