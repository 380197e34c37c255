using System.Text;
using Crux.Cli.Running;
using Crux.Cli.Startup;
using Crux.Cli.Text;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Store;
using Crux.Store.Manifests;

namespace Crux.Cli.Tests.Manifests;

/// <summary>Runs <c>crux</c> against a node with the root key, and keeps all that it printed.</summary>
internal sealed class OperatorShell(SystemsFlock flock)
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    public static readonly SystemEntry[] Systems =
    [
        new("info", context => new GroupInfoSystem(context, new GroupInfoOptions { CallTimeout = Limit })),
        new("manifests", (context, earlier) => new ManifestSystem(context, earlier.Get<IGroupInfo>())),
    ];

    public int Node { get; set; } = 1;

    public Dictionary<string, string> Variables { get; } =
        new() { [GlobalOptions.OperatorKeyVariable] = flock.KeyPath };

    public StringBuilder Printed { get; } = new();

    /// <summary>Runs a line, checks its exit code and that it prints <paramref name="part"/>.</summary>
    /// <param name="code">Null for any.</param>
    public async Task<Transcript> RunAsync(string line, string part = "", int? code = ExitCode.Ok, string input = "")
    {
        using StringWriter output = new(),
            error = new();
        var terminal = new Terminal
        {
            Out = output,
            Error = error,
            Variable = Variables.GetValueOrDefault,
            OpenInput = () => new MemoryStream(Encoding.UTF8.GetBytes(input)),
        };
        string[] timeout = line.Contains("--timeout", StringComparison.Ordinal) ? [] : ["--timeout", "90s"];
        var ended = await CruxCommand.RunAsync(
            ["--socket", flock[Node].SocketPath, .. timeout, .. line.Split(' ')],
            terminal,
            TestContext.Current.CancellationToken
        );
        var all = $"{output}{error}";
        lock (Printed)
            Printed.Append(all);
        Assert.True(
            ended == (code ?? ended) && all.Contains(part, StringComparison.Ordinal),
            $"crux {line}: exit code {ended}\n{all}"
        );
        return new Transcript(ended, output.ToString(), error.ToString());
    }
}
