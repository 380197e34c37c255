using System.Runtime.InteropServices;
using Crux.Linux;
using Crux.Plumbing;

namespace Crux.Launcher.Launching;

/// <summary>Where this machine keeps .NET and <c>fulcrum</c>.</summary>
/// <param name="Root">The directory of the <c>dotnet</c> program; null if there is none.</param>
/// <param name="Fulcrum">The <c>fulcrum</c> program of the machine's image. It is the launcher and the plugin host.</param>
public sealed record DotnetRuntime(string? Root, string Fulcrum)
{
    public static DotnetRuntime Find()
    {
        // A self-contained fulcrum has no "dotnet" above its runtime.
        string?[] roots =
        [
            Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory()),
            Environment.GetEnvironmentVariable("DOTNET_ROOT"),
            "/usr/share/dotnet",
            "/usr/lib/dotnet",
            "/usr/lib64/dotnet",
        ];
        var root = roots.FirstOrDefault(path =>
            !string.IsNullOrEmpty(path) && File.Exists(Path.Combine(path, "dotnet"))
        );
        return new(
            root is null ? null : Libc.RealPath(root),
            Path.Combine(Libc.RealPath(RunningBuild.ImageDirectory) ?? RunningBuild.ImageDirectory, "fulcrum")
        );
    }
}
