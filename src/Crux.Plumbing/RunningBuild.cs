using System.Reflection;

namespace Crux.Plumbing;

/// <summary>Which build of fulcrum this process is. The daemon sets it before it makes its node.</summary>
public static class RunningBuild
{
    /// <summary>What a node's signed record holds. A longer version is cut.</summary>
    private const int MaxVersionLength = 32;

    /// <summary>The release that was compiled, such as <c>0.2.0</c>.</summary>
    public static string Release { get; } =
        typeof(RunningBuild)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion.Split('+')[0]
        ?? "0";

    /// <summary>The published instance that this process runs; empty for the installed fulcrum.</summary>
    public static string Overlay { get; set; } = "";

    /// <summary>The folder of the installed fulcrum, also while an overlay runs.</summary>
    public static string ImageDirectory { get; set; } = AppContext.BaseDirectory;

    /// <summary>The release, followed by the overlay if there is one: <c>0.2.0+fulcrum_3</c>.</summary>
    public static string Version =>
        Overlay.Length == 0 ? Release : string.Concat($"{Release}+{Overlay}".Take(MaxVersionLength));
}
