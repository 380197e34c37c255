using System.Reflection;
using System.Runtime.Loader;

namespace Crux.Daemon.Instances;

/// <summary>Loads a plugin with its own dependencies. The assemblies whose types cross between the plugin and the host come from the host.</summary>
internal sealed class PluginContext(string plugin) : AssemblyLoadContext("plugin")
{
    private static readonly string[] SharedPrefixes =
    [
        "Crux.",
        "Grpc.",
        "Google.Protobuf",
        "Microsoft.Extensions.",
        "Microsoft.AspNetCore.",
        "System.",
    ];

    private readonly AssemblyDependencyResolver _resolver = new(plugin);
    private readonly HashSet<string?> _hostAssemblies =
    [
        .. (AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") as string ?? "")
            .Split(':')
            .Select(Path.GetFileNameWithoutExtension),
    ];

    protected override Assembly? Load(AssemblyName assemblyName)
    {
        if (
            _hostAssemblies.Contains(assemblyName.Name)
            && SharedPrefixes.Any(prefix => assemblyName.Name!.StartsWith(prefix, StringComparison.Ordinal))
        )
            return null;
        return _resolver.ResolveAssemblyToPath(assemblyName) is { } path ? LoadFromAssemblyPath(path) : null;
    }

    protected override nint LoadUnmanagedDll(string unmanagedDllName) =>
        _resolver.ResolveUnmanagedDllToPath(unmanagedDllName) is { } path ? LoadUnmanagedDllFromPath(path) : 0;
}
