using System.CommandLine;
using System.CommandLine.Parsing;
using Crux.Cli.Text;
using Crux.Contracts.Files;
using Crux.Pastiche;

namespace Crux.Cli.Files;

/// <summary><c>crux publish</c>: gives a program an instance name.</summary>
internal static class PublishCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var path = UnsetVariable.Refuse(
            new Argument<string>("PATH")
            {
                Description =
                    "An executable, a script, a directory, a tar(.gz) archive, a container image, or the URL of a file",
            }
        );
        var url = new UrlOptions();
        var instance = InstanceOption("--as", "Its instance name: api, underscore, version");
        instance.Required = true;
        var exec = UnsetVariable.Refuse(
            new Option<string?>("--exec")
            {
                Description = "The program inside PATH, if there are several",
                HelpName = "RELATIVE-PATH",
            }
        );
        var function = UnsetVariable.Refuse(
            new Option<string?>("--function")
            {
                Description = "For a plugin, its method with [CruxService]",
                HelpName = "Namespace.Type.Method",
            }
        );
        var arch = UnsetVariable.Refuse(
            new Option<string?>("--arch")
            {
                Description = "For an image with several architectures: x64 or arm64. Default: this machine's",
                HelpName = "ARCH",
            }
        );
        var command = new TaughtCommand(
            "publish",
            "Stores a program on three nodes under an instance name.",
            Traits.InHorde,
            checkWith: "crux muster"
        )
        {
            Arguments = { path },
            Options = { instance, exec, function, arch, url.Sum, url.Endpoint, url.Ca },
            Examples =
            [
                ("crux publish ./out --as galumph2_3", "the output of 'dotnet publish'"),
                ("crux publish web.tar.gz --as web_1 --exec bin/web", "one program of several"),
                ("crux publish ./out --as ntp_2 --function Ntp.Server.Run", "a plugin"),
                ("crux publish docker://registry.example/db:17 --as db_17", "an image"),
            ],
        };
        command.NeedKey(options);
        return command.Asking(terminal, options, async (run, node, token) =>
        {
            var (parsed, source) = (run.Parsed, run.Parsed.GetValue(path)!);
            Task<Publication> PublishAsync(string local) =>
                Publisher.RunAsync(
                    run,
                    node,
                    parsed.GetValue(options.OperatorKey)!,
                    local,
                    parsed.GetValue(instance)!,
                    parsed.GetValue(exec),
                    parsed.GetValue(function),
                    parsed.GetValue(arch),
                    extras: null,
                    token
                );
            var isUrl = UrlOptions.IsUrl(source) && !Images.LocalImage.IsReference(source);
            if (!isUrl && parsed.GetValue(url.Sum) is not null)
                throw new Failure(ExitCode.Usage, "--sha256 is only for a URL.");
            return Answer(
                run,
                await (
                    isUrl
                        ? PublishUrlAsync(run, node, await url.ReadAsync(run, source, token), PublishAsync, token)
                        : PublishAsync(source)
                )
            );
        });
    }

    /// <summary>An option whose value is an instance name.</summary>
    public static Option<InstanceName?> InstanceOption(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "INSTANCE",
            CustomParser = ParseInstance,
        };

    public static InstanceName? ParseInstance(ArgumentResult result)
    {
        if (!InstanceName.TryParse(result.Tokens.Single().Value, out var instance, out var problem))
            result.AddError(problem);
        return instance;
    }

    // The content comes to this machine, because the operator signs only what crux has packed itself.
    private static async Task<Publication> PublishUrlAsync(
        CommandRun run,
        NodeConnection node,
        FetchRequest request,
        Func<string, Task<Publication>> publish,
        CancellationToken cancellationToken
    )
    {
        // Now, while the connection's deadline has not passed.
        await node.GetAuthorityAsync(cancellationToken);
        request.IsTemporary = true;
        await FetchCommand.FetchAsync(run, node, request, cancellationToken);
        var folder = Directory.CreateTempSubdirectory("crux-publish-");
        try
        {
            var name = Uri.TryCreate(request.Url, UriKind.Absolute, out var url) ? Path.GetFileName(url.LocalPath) : "";
            var path = Path.Join(folder.FullName, name.Length > 0 && !name.Any(char.IsControl) ? name : "program");
            await Download.SaveAsync(run, node, Checksum.Parse(request.Checksum), path, cancellationToken);
            return await publish(path);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static int Answer(CommandRun run, Publication done)
    {
        var record = done.Record;
        run.Answer(
            () =>
                new PublishJson(
                    record.Horde,
                    record.Api,
                    record.Instance,
                    record.Checksum,
                    record.SizeBytes,
                    record.Exec,
                    record.Function,
                    record.SelfRegistering,
                    done.Created,
                    done.Holders,
                    done.Removed
                ),
            terminal =>
            {
                terminal.Out.WriteLine(
                    done.Created
                        ? $"Published {record.Instance}."
                        : $"{record.Instance} is already published with these bytes."
                );
                terminal.Out.WriteLine(
                    $"  runs      {new Cell(record.Function.Length > 0 ? $"{record.Function} in {record.Exec}" : record.Exec).Text}"
                );
                terminal.Out.WriteLine($"  checksum  {record.Checksum}");
                terminal.Out.WriteLine($"  size      {Words.Bytes((ulong)record.SizeBytes)}");
                terminal.Out.WriteLine($"  held by   {new Cell(string.Join(", ", done.Holders)).Text}");
                MusterChangeCommands.WriteRemoved(done.Removed, terminal);
            }
        );
        return ExitCode.Ok;
    }
}
