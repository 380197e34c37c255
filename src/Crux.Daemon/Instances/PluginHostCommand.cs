using System.CommandLine;
using System.Reflection;
using Crux.Client;
using Crux.Daemon.Packaging;

namespace Crux.Daemon.Instances;

/// <summary><c>fulcrum plugin-host</c>: runs one <see cref="CruxServiceAttribute"/> method. The launcher starts one such process for each plugin instance.</summary>
internal static class PluginHostCommand
{
    public static Command Create()
    {
        var assembly = new Argument<string>("assembly") { Description = "The published class library." };
        var function = new Argument<string>("function")
        {
            Description = "Namespace.Type.Method of a static method with [CruxService].",
        };
        var settings = new Argument<string[]>("settings")
        {
            Description = "After '--': settings such as --Crux:Bind=*:8443.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var command = new Command(
            "plugin-host",
            "Runs one [CruxService] method of a class library until SIGTERM. The launcher uses it for plugins."
        )
        {
            assembly,
            function,
            settings,
        };
        if (Parts.IsNative)
            return command;
        command.SetAction(
            async (parsed, _) =>
            {
                CruxServiceMethod service;
                try
                {
                    service = Load(
                        Path.GetFullPath(parsed.GetRequiredValue(assembly)),
                        parsed.GetRequiredValue(function)
                    );
                }
                catch (Exception problem)
                    when (problem
                            is IOException
                                or BadImageFormatException
                                or MissingMethodException
                                or TypeLoadException
                                or InvalidOperationException
                    )
                {
                    await parsed.InvocationConfiguration.Error.WriteLineAsync(
                        $"The plugin can't be loaded: {problem.Message}",
                        CancellationToken.None
                    );
                    return ExitCode.Refused;
                }
                await CruxHost.RunAsync(service, parsed.GetValue(settings) ?? []);
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static CruxServiceMethod Load(string path, string function)
    {
        var cut = function.LastIndexOf('.');
        var methods =
            cut <= 0
                ? null
                : new PluginContext(path)
                    .LoadFromAssemblyPath(path)
                    .GetType(function[..cut])
                    ?.GetMethods(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic);
        var method = methods?.FirstOrDefault(method =>
            method.Name == function[(cut + 1)..] && method.IsDefined(typeof(CruxServiceAttribute))
        )
            ?? throw new MissingMethodException(
                $"{Path.GetFileName(path)} has no static method {function} with [CruxService]. Publish it with --function Namespace.Type.Method."
            );
        return Delegate.CreateDelegate(typeof(CruxServiceMethod), method, throwOnBindFailure: false)
                as CruxServiceMethod
            ?? throw new MissingMethodException(
                $"{function} must take (CancellationToken, ChannelWriter<Heartbeat[]>, IServiceNetwork) and return a Task."
            );
    }
}
