namespace Crux.Picket;

/// <summary>A part of an instance's output. The first one may be empty.</summary>
/// <param name="LineUnixMs">When each line began; 0 or missing if that is unknown.</param>
/// <param name="IsCaughtUp">Whether all that was written before the reading began has now been read.</param>
public sealed record OutputChunk(ReadOnlyMemory<byte> Data, IReadOnlyList<long> LineUnixMs, bool IsCaughtUp);
