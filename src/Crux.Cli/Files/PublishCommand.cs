using System.CommandLine;
using Crux.Cli.Text;

namespace Crux.Cli.Files;

/// <summary><c>crux publish</c>: gives a program an instance name.</summary>
internal static class PublishCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options)
    {
        var path = UnsetVariable.Refuse(new Argument<string>("PATH") { Description = "An executable, a script, a directory, or a tar(.gz) archive" });
        var instance = InstanceOption("--as", "Its instance name: api, underscore, version");
        instance.Required = true;
        var exec = UnsetVariable.Refuse(new Option<string?>("--exec") { Description = "The program inside PATH, if there are several", HelpName = "RELATIVE-PATH" });
        var function = UnsetVariable.Refuse(new Option<string?>("--function") { Description = "For a plugin, its method with [CruxService]", HelpName = "Namespace.Type.Method" });
        var command = new TaughtCommand("publish", "Stores a program on three nodes under an instance name.")
        {
            Arguments = { path },
            Options = { instance, exec, function },
            Examples =
            [
                ("crux publish ./out --as galumph2_3", "the output of 'dotnet publish'"),
                ("crux publish web.tar.gz --as web_1 --exec bin/web", "one program of several"),
                ("crux publish ./out --as ntp_2 --function Ntp.Server.Run", "a plugin"),
            ],
        };
        OperatorOrders.NeedKey(command, options);
        command.SetAction((parsed, token) =>
        {
            var run = new CommandRun(terminal, options, parsed);
            return run.AskAsync(async (node, stop) => Answer(run, await Publisher.RunAsync(
                run, node, parsed.GetValue(options.OperatorKey)!, parsed.GetValue(path)!, parsed.GetValue(instance)!, parsed.GetValue(exec), parsed.GetValue(function), stop)), token);
        });
        return command;
    }

    /// <summary>An option whose value is an instance name.</summary>
    public static Option<InstanceName?> InstanceOption(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "INSTANCE",
        CustomParser = result =>
        {
            if (!InstanceName.TryParse(result.Tokens.Single().Value, out var instance, out var problem))
                result.AddError(problem);
            return instance;
        },
    };

    private static int Answer(CommandRun run, Publication done)
    {
        var record = done.Record;
        run.Answer(
            () => new PublishJson(record.Horde, record.Api, record.Instance, record.Checksum, record.SizeBytes, record.Exec, record.Function, record.SelfRegistering, done.Created, done.Holders),
            terminal =>
            {
                terminal.Out.WriteLine(done.Created ? $"Published {record.Instance}." : $"{record.Instance} is already published with these bytes.");
                terminal.Out.WriteLine($"  runs      {new Cell(record.Function.Length > 0 ? $"{record.Function} in {record.Exec}" : record.Exec).Text}");
                terminal.Out.WriteLine($"  checksum  {record.Checksum}");
                terminal.Out.WriteLine($"  size      {Words.Bytes((ulong)record.SizeBytes)}");
                terminal.Out.WriteLine($"  held by   {new Cell(string.Join(", ", done.Holders)).Text}");
            });
        return ExitCode.Ok;
    }
}
