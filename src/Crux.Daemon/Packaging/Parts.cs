using System.Diagnostics.CodeAnalysis;
using Crux.Daemon.Overlay;

namespace Crux.Daemon.Packaging;

/// <summary>
/// The three programs that the packages make of this project. <c>fulcrum</c> is native. It hands the launcher to a small native program,
/// and the commands that load assemblies to one with the .NET runtime. Any other build is one program that does everything.
/// </summary>
/// <remarks>The native compiler knows the two switches, and leaves out the code that they exclude.</remarks>
internal static class Parts
{
    private const string NativeSwitch = "Crux.Daemon.IsNative",
        LauncherSwitch = "Crux.Daemon.IsLauncher";

    /// <summary>Whether this program can't load assemblies.</summary>
    [FeatureSwitchDefinition(NativeSwitch)]
    public static bool IsNative => AppContext.TryGetSwitch(NativeSwitch, out var isSet) && isSet;

    /// <summary>Whether this program is only the launcher. It lies in a folder below <c>fulcrum</c>.</summary>
    [FeatureSwitchDefinition(LauncherSwitch)]
    public static bool IsLauncher => AppContext.TryGetSwitch(LauncherSwitch, out var isSet) && isSet;

    /// <summary>The folder, below this program's, of the part that runs a command; null if this program does.</summary>
    public static string? FolderFor(string command) =>
        !IsNative || IsLauncher
            ? null
            : command switch
            {
                "launcher" => "launcher",
                "plugin-host" or "up" => "runtime",
                _ => null,
            };

    /// <summary>Replaces this process by a part, with the same pid, arguments and environment. Returns only if that fails, with the reason.</summary>
    public static string HandOver(string folder)
    {
        var program = Path.Combine(AppContext.BaseDirectory, folder, "fulcrum");
        var reason = ProcessCalls.Execute([program, .. ProcessCalls.Arguments]);
        return $"fulcrum: {program} can't be started: {reason}. Install the package again, or copy the whole folder that deploy/build makes.";
    }
}
