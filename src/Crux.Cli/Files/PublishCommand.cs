using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Files;

namespace Crux.Cli.Files;

/// <summary><c>crux publish</c>: gives a program an instance name.</summary>
internal static class PublishCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var path = new Argument<string>("PATH")
        {
            Description =
                "An executable, a script, a directory, a tar(.gz) archive, a container image, or the URL of a file",
        };
        var url = new UrlOptions();
        var instance = new Option<string>("--as")
        {
            Description = "The name of the version: api, underscore, version",
            HelpName = "VERSION",
            Required = true,
        };
        var exec = new Option<string?>("--exec")
        {
            Description = "The program inside PATH, if there are several",
            HelpName = "RELATIVE-PATH",
        };
        var function = new Option<string?>("--function")
        {
            Description = "For a plugin, its method with [CruxService]",
            HelpName = "Namespace.Type.Method",
        };
        var arch = new Option<string?>("--arch")
        {
            Description = "For an image with several architectures: x64 or arm64. Default: this machine's",
            HelpName = "ARCH",
        };
        var command = new TaughtCommand(
            "publish",
            "Stores a program on three nodes under a version name.",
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
        command
            .Reads(terminal, options, values => new ProgramUpload(
                url.Read(values, values.GetNonEmpty(path)!),
                ParseInstance(values.Get(instance)!)
            )
            {
                Exec = values.GetNonEmpty(exec),
                Function = values.GetNonEmpty(function),
                Arch = values.GetNonEmpty(arch),
            })
            .Answers(ProgramPublishing.RunAsync, (screen, _, done) => Write(done, screen));
        return command;
    }

    /// <exception cref="Failure">It is no instance name.</exception>
    public static InstanceName ParseInstance(string text) =>
        InstanceName.TryParse(text, out var instance, out var problem) ? instance : throw Values.Misuse(problem);

    private static void Write(PublishJson done, Terminal terminal)
    {
        terminal.Out.WriteLine(
            done.Created ? $"Published {done.Instance}." : $"{done.Instance} is already published with these bytes."
        );
        terminal.Out.WriteLine(
            $"  runs      {new Cell(done.Function.Length > 0 ? $"{done.Function} in {done.Exec}" : done.Exec).Text}"
        );
        terminal.Out.WriteLine($"  checksum  {done.Checksum}");
        terminal.Out.WriteLine($"  size      {Words.Bytes((ulong)done.SizeBytes)}");
        terminal.Out.WriteLine($"  held by   {new Cell(string.Join(", ", done.Holders)).Text}");
        MusterChangeCommands.WriteRemoved(done.Removed, terminal);
    }
}
