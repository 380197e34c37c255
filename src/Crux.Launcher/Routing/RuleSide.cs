namespace Crux.Launcher.Routing;

/// <summary>One of the two sets of chains in which a router's rules take turns. It does no IO.</summary>
/// <remarks>
/// A transaction of nftables is not atomic for a packet that is on its way through the old rules: the sets that were deleted with
/// those rules are suddenly empty, so it is refused, or let out. The old rules therefore stay whole until the change after the next.
/// </remarks>
internal sealed record RuleSide(string Prefix)
{
    /// <summary>Stands before the name of each chain in a script that has no side yet.</summary>
    public const string Any = "side_";

    public static RuleSide A { get; } = new("a_");

    public static RuleSide B { get; } = new("b_");

    public RuleSide Other => this == A ? B : A;

    /// <param name="hook">The listing of a chain that has a hook.</param>
    public static RuleSide FindInUse(string hook) =>
        hook.Contains($"goto {A.Prefix}", StringComparison.Ordinal) ? A : B;

    public string Place(string script) => script.Replace(Any, Prefix, StringComparison.Ordinal);
}
