using Crux.Operations;

namespace Crux.Cli.Running;

/// <summary>An operation with its checked request, ready to run. It returns the exit code.</summary>
internal sealed record Call(Func<Session, IReply, CancellationToken, Task<int>> RunAsync)
{
    /// <summary>Whether it sends many answers.</summary>
    public bool IsStream { get; init; }

    /// <summary>Whether it goes on until the caller ends it, which is then a success.</summary>
    public bool IsEndless { get; init; }

    /// <summary>Whether it goes on when nobody reads its output: a script may take the first line and close the pipe.</summary>
    public bool OutlivesReader { get; init; }

    /// <summary>Whether the session must be connected before.</summary>
    public bool NeedsNode { get; init; } = true;

    /// <summary>The horde that its own arguments name; it overrides the option and the environment.</summary>
    public string? Horde { get; init; }
}
