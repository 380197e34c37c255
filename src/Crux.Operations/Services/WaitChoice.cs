namespace Crux.Operations.Services;

/// <summary>Whether and how long an operation waits for its change to take effect.</summary>
/// <param name="GivenLimit">The operator's limit without progress; null if there is none.</param>
/// <param name="IsForced">Whether proctor goes on without the approval of envoys.</param>
public sealed record WaitChoice(bool IsAsked, TimeSpan? GivenLimit = null, bool IsForced = false)
{
    private static readonly TimeSpan DefaultLimit = TimeSpan.FromMinutes(2);

    public static WaitChoice None { get; } = new(IsAsked: false);

    /// <summary>How long to wait without progress.</summary>
    public TimeSpan Limit => GivenLimit ?? DefaultLimit;
}
