using Crux.Begat.Rules;

namespace Crux.Begat;

/// <summary>How one build runs.</summary>
/// <param name="RunAsync">
/// Runs a step's recipe in the folder <c>work</c> of the given folder, which holds its inputs, and leaves its outputs there. Returns the exit code, and what it printed.
/// </param>
public sealed record BuildOptions(
    Func<BuildStep, string, CancellationToken, Task<(int ExitCode, string Output)>> RunAsync
)
{
    /// <summary>How many recipes run at once.</summary>
    public int Jobs { get; init; } = Environment.ProcessorCount;

    /// <summary>Only reports what would be done.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Null without a flock.</summary>
    public ISharedCache? Shared { get; init; }

    /// <summary>Called from any thread as each step ends, and again if a step has to run after all.</summary>
    public Action<StepResult>? Report { get; init; }
}
