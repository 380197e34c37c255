namespace Crux.Operations;

/// <summary>Why a command could not be done. The message says what is wrong and what to do next.</summary>
public sealed class Failure(int exitCode, string message) : Exception(message)
{
    /// <summary>One of <see cref="ExitCode"/>.</summary>
    public int ExitCode { get; } = exitCode;

    /// <summary>Somebody is there, who may not be asked by this user.</summary>
    public bool IsForbidden { get; init; }

    /// <summary>A record with what is known all the same, such as the errors of a list. A program gets it beside the error.</summary>
    public object? Details { get; init; }
}
