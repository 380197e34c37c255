using Crux.Khan;

namespace Crux.Begat;

/// <summary>A build can't go on. The message says why, and what to do.</summary>
public sealed class BuildException(string message) : Exception(message)
{
    /// <summary>The mistakes in the Begatfile, if that is the cause.</summary>
    public IReadOnlyList<KhanError> Errors { get; init; } = [];
}
