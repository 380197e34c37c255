using System.CommandLine;
using Crux.Cli.Text;

namespace Crux.Cli.Manifests;

/// <summary><c>crux manifest explain</c>: asks the running processes which layer gives them a value.</summary>
internal static class ManifestExplainCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var argument = UnsetVariable.Refuse(
            new Argument<string>("KEY") { Description = "Any key of the application's configuration" }
        );
        return new TaughtCommand(
            "explain",
            "Shows which layer gives each running C# process a value: command line, environment, manifest or file.",
            Traits.OnlyReads
        )
        {
            Arguments = { argument },
            Examples = [("crux manifest explain shop4 Db:Host", "why did my change have no effect?")],
        }.ForApp(terminal, options, async client =>
        {
            var (key, (manifest, _)) = (client.Run.Parsed.GetValue(argument)!, await client.FindAsync());
            var registered = await client.Node.Operator.ListServicesAsync(new(), client.Call);
            var nodes = registered
                .Entries.Where(entry => entry.Api == client.App)
                .Select(entry => entry.NodeId)
                .Distinct();
            var reply = await client.Admin.ExplainAsync(
                new()
                {
                    App = client.App,
                    Key = key,
                    Nodes = { nodes },
                },
                client.Call
            );
            var processes = reply
                .Processes.OrderBy(it => it.Node, NaturalOrder.Instance)
                .ThenBy(it => it.Name, NaturalOrder.Instance)
                .Select(it => new ProcessLayerJson(
                    it.Node,
                    it.Name,
                    it.Answered ? it.Version : null,
                    it.Layers.FirstOrDefault(),
                    [.. it.Layers.Skip(1)]
                ));
            var answer = new SettingOriginJson(
                client.App,
                key,
                manifest?.Version ?? 0,
                manifest?.Values.GetValueOrDefault(key),
                manifest?.Secrets.ContainsKey(key) == true,
                [.. processes]
            );
            client.Run.Answer(() => answer, screen => Print(answer, screen));
            if (reply.UnheardNodes > 0)
                client.Run.Warn(
                    $"{reply.UnheardNodes} of the members were not asked or did not answer. Ask one of them with --host."
                );
            return ExitCode.Ok;
        });
    }

    private static void Print(SettingOriginJson origin, Terminal terminal)
    {
        var held =
            origin.Secret ? $"has the secret {origin.Key}"
            : origin.Value is null ? $"does not have {origin.Key}"
            : $"has {origin.Key} = {ManifestDiff.Preview(origin.Value).Text}";
        terminal.Out.WriteLine(
            origin.Version == 0 ? $"{origin.App} has no manifest." : $"Version {origin.Version} of the manifest {held}"
        );
        if (origin.Processes.Count == 0)
        {
            terminal.Out.WriteLine("No running process reads it with AddCruxManifest().");
            return;
        }
        var table = new TextTable("NODE", "PROCESS", "VERSION", "VALUE FROM", "OVERRIDES");
        foreach (var process in origin.Processes)
        {
            table.Add(
                process.Node,
                process.Name,
                new Cell(
                    process.Version is null ? "-" : $"{process.Version}",
                    process.Version == origin.Version ? Tone.Plain : Tone.Warn
                ),
                new Cell(process.Layer ?? (process.Version is null ? "(no answer)" : "(not set)"), Tone.Strong),
                string.Join(", ", process.Overrides.DefaultIfEmpty("-"))
            );
        }
        table.Write(terminal);
    }
}
