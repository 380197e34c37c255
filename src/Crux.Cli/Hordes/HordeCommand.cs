using System.CommandLine;
using Crux.Cli.Manifests;
using Crux.Cli.Placement;
using Crux.Cli.Text;
using Crux.Placement;
using Grpc.Core;

namespace Crux.Cli.Hordes;

/// <summary><c>crux horde</c>: named parts of a flock.</summary>
internal static class HordeCommand
{
    public static Command Create(Terminal terminal, GlobalOptions options) =>
        new TaughtCommand("horde", "Manages hordes: named parts of the flock with their own quota and operators.")
        {
            CreateChange(terminal, options, isNew: true),
            CreateChange(terminal, options, isNew: false),
            HordeClient.Attach(
                new TaughtCommand("list", "Lists the hordes.", Traits.OnlyReads)
                {
                    Examples = [("crux horde list", "with nodes and quotas")],
                },
                terminal,
                options,
                ListAsync
            ),
            CreateShow(terminal, options),
            CreateDelete(terminal, options),
            GrantCommand.Create(terminal, options),
            PeerCommand.Create(terminal, options),
        };

    private static Command CreateChange(Terminal terminal, GlobalOptions options, bool isNew)
    {
        var name = new Argument<string>("NAME") { Description = "The horde" };
        var command = isNew
            ? new TaughtCommand("create", "Creates a horde.")
            {
                Examples =
                [
                    ("crux horde create shop --nodes 'pool == \"web\"' --cpu 16", "see 'crux node assign'"),
                    ("crux horde create test --nodes all", "on every node"),
                ],
            }
            : new TaughtCommand("set", "Changes a horde's nodes, quota or rules.")
            {
                Examples =
                [
                    ("crux horde set shop --deny containers --warn no-limits", "for later lists"),
                    ("crux horde set shop --cpu 0", "no limit"),
                ],
            };
        command.Add(name);
        var settings = new SettingsOptions(command, isNew);
        command.Add(options.AllowStop);
        return HordeClient.Attach(command.Signing(options), terminal, options, async client =>
        {
            var horde = client.Run.Parsed.GetValue(name)!;
            if (client.Book.Hordes.TryGetValue(horde, out var stored) == isNew)
                throw new Failure(
                    ExitCode.No,
                    isNew
                        ? $"The horde '{horde}' exists. Change it with 'crux horde set {horde}'."
                        : $"There is no horde '{horde}'. See 'crux horde list'."
                );
            var record = stored is null ? new() { Horde = horde, Settings = new() } : await client.EditAsync(stored);
            await settings.ApplyAsync(client, record);
            var guard = new StopGuard(client.Run);
            await guard.CheckAsync(
                new() { HordeRecords = { HordeClient.Check(record) } },
                client.Options.CancellationToken
            );
            client.Answer(
                horde,
                $"{(isNew ? "Created" : "Changed")} the horde '{horde}'.",
                await client.ChangeAsync(record)
            );
            await guard.ConfirmAsync(client.Options.CancellationToken);
        });
    }

    private static Command CreateDelete(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string>("NAME") { Description = "The horde" };
        var command = new TaughtCommand(
            "delete",
            "Deletes a horde that runs nothing, with its operators, programs, manifests and secrets."
        )
        {
            Arguments = { name },
            Examples = [("crux horde delete test", "after its lists")],
        };
        return HordeClient.Attach(command.Signing(options), terminal, options, async client =>
        {
            var horde = client.Run.Parsed.GetValue(name)!;
            client.Answer(
                horde,
                $"Deleted the horde '{horde}'.",
                await client.ChangeAsync(
                    new()
                    {
                        Horde = horde,
                        Settings = new(),
                        Delete = true,
                    }
                )
            );
        });
    }

    private static Command CreateShow(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string?>("NAME")
        {
            Description = "Default: that of --horde",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new TaughtCommand(
            "show",
            "Shows a horde's nodes, rules and headroom.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Arguments = { name },
            Examples = [("crux horde show shop", "also what breaks a rule")],
        };
        return HordeClient.Attach(command, terminal, options, ShowAsync, parsed => parsed.GetValue(name));
    }

    private static Task ListAsync(HordeClient client)
    {
        var hordes = client.Listing.Hordes.Select(state => HordeJson.Of(state, client.Book)).ToList();
        var table = new TextTable("HORDE", "NODES", "CPU", "MEMORY", "INSTANCES", "SET");
        foreach (var it in hordes)
            table.Add(
                new Cell(it.Name, Tone.Strong),
                $"{it.NodeCount}{(it.Exclusive ? " alone" : "")}",
                VerdictJson.Limit("cpu", it.CpuMillis),
                VerdictJson.Limit("memory", it.MemoryBytes),
                VerdictJson.Limit("instances", it.Instances),
                it.Set
            );
        client.Run.Answer(
            () => new HordeListJson(hordes),
            hordes.Count > 0
                ? table.Write
                : screen => screen.Out.WriteLine("There is no horde. See 'crux horde create --help'.")
        );
        client.Listing.Warnings.ToList().ForEach(client.Run.Warn);
        return Task.CompletedTask;
    }

    private static async Task ShowAsync(HordeClient client)
    {
        var name = client.Horde;
        var (state, verdict) = (client.Listing.Hordes.Single(it => it.Name == name), default(VerdictJson));
        try
        {
            verdict = VerdictJson.Of(
                (
                    await new Placements.PlacementsClient(client.Node.Invoker).PreviewAsync(new(), client.Options)
                ).Admission
            );
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.FailedPrecondition)
        {
            client.Listing.Warnings.Add($"The use of the quota is unknown. {problem.Status.Detail}");
        }
        var shown = new HordeShownJson(
            HordeJson.Of(state, client.Book),
            [.. state.Nodes.Order(NaturalOrder.Instance)],
            verdict
        );
        client.Run.Answer(
            () => shown,
            screen =>
            {
                screen.Out.WriteLine(new Cell(name, Tone.Strong).For(screen));
                Line("set", [shown.Horde.Set + (shown.Horde.Exclusive ? " (exclusive)" : "")]);
                Line("nodes", shown.Nodes.DefaultIfEmpty("none"));
                Line("publishers", shown.Horde.Publishers.DefaultIfEmpty("any"));
                foreach (var mode in shown.Horde.Rules.GroupBy(it => it.Value, it => it.Key))
                    Line(mode.Key, mode);
                verdict?.Write(screen, isChange: false);

                void Line(string title, IEnumerable<string> words) =>
                    screen.Out.WriteLine($"  {title, -12}{new Cell(string.Join(", ", words)).Text}");
            }
        );
        client.Listing.Warnings.ToList().ForEach(client.Run.Warn);
    }
}
