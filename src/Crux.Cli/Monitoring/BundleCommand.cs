using System.CommandLine;
using System.Formats.Tar;
using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Crux.Cli.Json;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Monitoring;
using Crux.Plumbing;
using Grpc.Core;

namespace Crux.Cli.Monitoring;

/// <summary><c>crux bundle</c>: the answers of the inspecting commands, in one archive.</summary>
internal static class BundleCommand
{
    /// <summary>None of these shows keys, manifests, the values in group info, the text of lists, or instances' logs.</summary>
    private static readonly string[] Commands =
    [
        "status",
        "doctor",
        "boot",
        "members",
        "leader",
        "flock show",
        "node list",
        "key show",
        "info status",
        "services",
        "lists",
        "ps --all",
        "update status",
        "muster",
        "files ls",
        "trust rules",
        "log list",
        "calls --limit 2000",
        "top --limit 2000",
        "events --limit 2000",
    ];

    private static readonly JsonSerializerOptions Form = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static Command Create(Terminal terminal, GlobalOptions options, RunCommandLine runCommand)
    {
        var path = UnsetVariable.Refuse(
            new Option<string?>("--out")
            {
                Description = "The archive to create. Default: crux-bundle-TIME.tar.gz",
                HelpName = "FILE",
            }
        );
        var command = new TaughtCommand(
            "bundle",
            "Writes one archive for a bug report, without secrets.",
            Traits.OnlyReads
        )
        {
            Options = { path },
            Examples =
            [
                ("crux bundle", "the flock's state and events, and this node's log"),
                ("crux bundle --host 10.0.0.7 --out n7.tar.gz", "as another node sees it"),
            ],
        };
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                RunCommandLine ask = (words, screen, end) =>
                    runCommand([.. words, .. run.ConnectionArguments, "--json"], screen, end);
                return run.AskAsync(
                    (session, stop) =>
                        WriteAsync(
                            run,
                            session,
                            Path.GetFullPath(
                                parsed.GetValue(path) ?? $"crux-bundle-{DateTime.UtcNow:yyyyMMdd-HHmmss}.tar.gz"
                            ),
                            ask,
                            stop
                        ),
                    token
                );
            }
        );
        return command;
    }

    private static async Task<int> WriteAsync(
        CommandRun run,
        Session session,
        string path,
        RunCommandLine ask,
        CancellationToken cancellationToken
    )
    {
        if (Path.Exists(path) || !Directory.Exists(Path.GetDirectoryName(path)))
            throw new Failure(
                ExitCode.Refused,
                $"{path} {(Path.Exists(path) ? "exists" : "is in a folder that does not exist")}. Name another file with --out."
            );
        var (files, failed) = await CollectAsync(run, session, ask, cancellationToken);
        var archive = Pack(files);
        try
        {
            DurableFile.Create(path, archive);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{path} can't be written: {problem.Message} Name another file with --out."
            );
        }
        run.Answer(
            () => new BundleJson(path, archive.Length, [.. files.Keys]),
            screen =>
            {
                screen.Out.WriteLine($"Wrote {path}: {files.Count} files, {Words.Bytes((ulong)archive.Length)}.");
                screen.Out.WriteLine("It has names and addresses, but no keys, secrets, settings or program output.");
            }
        );
        session.Warn(
            failed.Count > 0 ? $"These files hold an error instead of an answer: {string.Join(", ", failed)}." : ""
        );
        return ExitCode.Ok;
    }

    private static async Task<(SortedDictionary<string, string> Files, List<string> Failed)> CollectAsync(
        CommandRun run,
        Session session,
        RunCommandLine ask,
        CancellationToken cancellationToken
    )
    {
        var (files, failed) = (new SortedDictionary<string, string>(StringComparer.Ordinal), new List<string>());
        using var progress = new ProgressLine(run.Terminal);
        files["bundle.json"] = new JsonObject
        {
            ["format"] = 1,
            ["takenAt"] = Words.At(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()),
            ["crux"] = $"{typeof(BundleCommand).Assembly.GetName().Version}",
            ["system"] =
                $"{RuntimeInformation.OSDescription}, {RuntimeInformation.OSArchitecture}, {RuntimeInformation.FrameworkDescription}",
        }.ToJsonString(Form);
        try
        {
            var log = await new MonitorClient(session, session.Node).Calls.GetDaemonLogAsync(
                new(),
                session.Node.Within(cancellationToken)
            );
            files["fulcrum.log"] = string.Join('\n', log.Lines.Select(BundleFilter.Clean));
        }
        catch (RpcException problem)
        {
            files["fulcrum.log"] = $"{problem.StatusCode}: {problem.Status.Detail}";
            failed.Add("fulcrum.log");
        }
        foreach (var words in Commands.Select(line => line.Split(' ')))
        {
            var name = string.Join('-', words.TakeWhile(word => word[0] != '-')) + ".json";
            progress.Show($"Collecting {name}");
            await using var output = new StringWriter();
            await ask(
                words,
                new Terminal
                {
                    Out = output,
                    Error = TextWriter.Null,
                    Variable = name => name == HordeNames.Variable ? null : run.Terminal.Variable(name),
                },
                cancellationToken
            );
            cancellationToken.ThrowIfCancellationRequested();
            var answer = output.ToString() is { Length: > 0 } text
                ? JsonNode.Parse(text)!
                : throw new Failure(ExitCode.Interrupted, "No bundle was written. Run the command again.");
            files[name] = BundleFilter.Clean(answer)!.ToJsonString(Form);
            if (answer["error"] is not null)
                failed.Add(name);
        }
        return (files, failed);
    }

    private static byte[] Pack(SortedDictionary<string, string> files)
    {
        using var archive = new MemoryStream();
        using (var tar = new TarWriter(new GZipStream(archive, CompressionLevel.Optimal)))
        {
            foreach (var (name, text) in files)
                tar.WriteEntry(
                    new UstarTarEntry(TarEntryType.RegularFile, $"crux-bundle/{name}")
                    {
                        DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text + "\n")),
                    }
                );
        }
        return archive.ToArray();
    }
}
