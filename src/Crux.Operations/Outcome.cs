namespace Crux.Operations;

/// <summary>The result of an operation, and whether it is a success. An operation with no result throws a <see cref="Failure"/>.</summary>
/// <param name="ExitCode">One of <see cref="ExitCode"/>.</param>
/// <param name="Problem">What went wrong although there is a result, and what to do.</param>
public sealed record Outcome<T>(T Value, int ExitCode = ExitCode.Ok, string? Problem = null)
{
    public static implicit operator Outcome<T>(T value) => new(value);
}
