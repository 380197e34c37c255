namespace Crux.Khan.Model;

/// <summary>One <c>ulimit</c> line. Sizes are in bytes, and times in seconds.</summary>
/// <param name="Resource">Such as <c>nofile</c>.</param>
public sealed record ProcessLimit(string Resource, ulong Soft, ulong Hard)
{
    /// <summary>The value for <c>unlimited</c>.</summary>
    public const ulong Unlimited = ulong.MaxValue;
}
