namespace Crux.Operations.Services;

/// <summary>A line of output, with the name of its service.</summary>
public sealed record ServiceLine(string Name, LogLine Line)
{
    /// <summary>When it was written; null if that is unknown.</summary>
    public string? At => Line.UnixMs == 0 ? null : Words.At(Line.UnixMs);
}
