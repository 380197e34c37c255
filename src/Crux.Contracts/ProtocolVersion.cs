namespace Crux.Contracts;

/// <summary>The one version of all that nodes, launchers, gateways and <c>crux</c> say to each other. Release 0.4 speaks version 4.</summary>
/// <remarks>
/// A program works with those of the release before it, so that a flock can be upgraded one node at a time. It refuses older ones.
/// What is new in a release waits until all nodes have it. Stored data has versions of its own, and all of those stay readable.
/// </remarks>
public static class ProtocolVersion
{
    /// <summary>That of this build.</summary>
    public const uint Current = 4;

    /// <summary>The oldest that this build works with.</summary>
    public const uint Oldest = Current - 1;

    /// <summary>The header in which <c>crux</c> names its version. That of release 0.3 sends none.</summary>
    public const string Header = "crux-protocol";

    private const uint PerMajor = 100;

    /// <summary>The version of a release such as <c>0.3.0+fulcrum_2</c>; null if that names none.</summary>
    public static uint? Of(string release) =>
        Version.TryParse(release.Split('+', '-', ' ')[0], out var numbers)
            ? ((uint)numbers.Major * PerMajor) + (uint)numbers.Minor
            : null;

    /// <summary>The refusal of a program whose version is below <paramref name="needed"/>; null if it is not.</summary>
    /// <param name="program">The subject of the sentence.</param>
    /// <param name="version">Null if it is not known.</param>
    /// <param name="needed">The version that the work needs.</param>
    public static string? FindRefusal(string program, uint? version, uint needed = Oldest) =>
        version < needed
            ? $"{program} is too old: this needs release {needed / PerMajor}.{needed % PerMajor} or later. Upgrade it; see docs/guides/upgrading.md."
            : null;

    /// <summary>Why this node neither calls nor answers a member; null if it does.</summary>
    public static string? FindRefusal(Member member) =>
        FindRefusal($"The fulcrum {member.Version} on {member.Name}", Of(member.Version));
}
