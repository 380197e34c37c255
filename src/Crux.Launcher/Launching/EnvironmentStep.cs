using System.Text;
using Crux.Contracts.Instances;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>The last step before a program: it enters the working directory and gives the variables their names.</summary>
/// <remarks>
/// The steps before it run as root, so the variables (think of LD_PRELOAD) reach it as V0, V1 and so on. No value is on a command line.
/// <c>env</c> does this exactly. That of BusyBox and of early uutils can't, so there the shell does it.
/// </remarks>
internal sealed class EnvironmentStep(IEnumerable<KeyValuePair<string, string>> variables)
{
    private const string ProbeValue = "a 'b' \"c\" \\n $d #e\n";

    // Not cached if it throws, as it may on a machine that is short of processes.
    private static readonly Lazy<string?> UsableEnv = new(
        () => Spawner.FindTool("env") is { } env && IsExact(env) ? env : null,
        LazyThreadSafetyMode.PublicationOnly
    );

    private readonly List<(int Index, KeyValuePair<string, string> Item)> _variables = [.. variables.Index()];

    /// <summary>The environment for the first step.</summary>
    public IEnumerable<string> Renamed => _variables.Select(it => $"V{it.Index}={it.Item.Value}");

    /// <summary>The command that runs <paramref name="program"/> in <paramref name="directory"/>, in the same process.</summary>
    /// <exception cref="InstanceRefusedException">This machine can't set one of the variables.</exception>
    public string[] Command(string directory, IReadOnlyList<string> program) =>
        UsableEnv.Value is { } env ? WithEnv(env, directory, program) : WithShell(directory, program);

    private static bool IsExact(string env)
    {
        var step = new EnvironmentStep([new("a.b", ProbeValue)]);
        var command = step.WithEnv(env, "/proc/self", [Spawner.Tool("cat"), "environ"]);
        var ends = Libc.CreatePipe();
        using var reader = new StreamReader(new FileStream(ends.Reader, FileAccess.Read, bufferSize: 0), Encoding.UTF8);
        int pid;
        using (ends.Writer)
            pid = Spawner.Start(command, step.Renamed, new(ends.Writer));
        var output = reader.ReadToEnd();
        Libc.WaitPid(pid, out _, 0);
        // An env that starts the program as its child shows its own environment here.
        return output == $"a.b={ProbeValue}\0";
    }

    private string[] WithEnv(string env, string directory, IReadOnlyList<string> program) =>
        [
            // -S and its string are one argument, because uutils before 0.10 refuses two.
            env,
            $"-C{directory}",
            "-S-i " + string.Join(' ', _variables.Select(it => $"{it.Item.Key}=${{V{it.Index}}}")),
            // env would take a path with '=' for a variable.
            .. program[0].Contains('=') ? [Spawner.Tool("setpriv"), "--no-new-privs", "--"] : Array.Empty<string>(),
            .. program,
        ];

    private string[] WithShell(string directory, IReadOnlyList<string> program)
    {
        if (
            _variables
                .Select(it => it.Item.Key)
                .FirstOrDefault(name => !name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_')) is
            { } odd
        )
        {
            throw new InstanceRefusedException(
                $"The variable '{odd}' needs an 'env' program with the option -S, and this machine's lacks it. Rename the variable, or install GNU coreutils."
            );
        }
        // The values become arguments of the script first, because a variable may be called V1.
        var script = $$"""
            cd "$0" || exit
            set -- {{string.Join(' ', _variables.Select(it => $"\"$V{it.Index}\""))}} "$@"
            unset PWD OLDPWD SHLVL {{string.Join(' ', _variables.Select(it => $"V{it.Index}"))}}
            export {{string.Join(' ', _variables.Select(it => $"{it.Item.Key}=\"${{{it.Index + 1}}}\""))}}
            shift {{_variables.Count}}
            exec "$@"
            """;
        return [Spawner.Tool("sh"), "-c", script, directory, .. program];
    }
}
