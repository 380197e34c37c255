using System.CommandLine;
using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Cli.Manifests;
using Crux.Cli.Text;
using Crux.Contracts.Instances;
using Google.Protobuf;
using Grpc.Core;
using Command = System.CommandLine.Command;

namespace Crux.Cli.Backups;

/// <summary><c>crux volume snapshot</c>, <c>snapshots</c> and <c>restore</c>. Each acts on all volumes of one instance.</summary>
internal static class VolumeSnapshotCommands
{
    public static IEnumerable<Command> Create(Terminal terminal, GlobalOptions options)
    {
        var volume = VolumeArgument();
        yield return new TaughtCommand(
            "snapshot",
            "Takes a snapshot of an instance's volumes now. The instance is frozen for the last pass."
        )
        {
            Arguments = { volume },
            Examples = [("crux volume snapshot db1.0.data", "before a risky change")],
        }.ForBackups(terminal, options, async client =>
        {
            var taken = (
                await client.RunAsync(new() { Snapshot = OwnerOf(client.Run.Parsed.GetValue(volume)!) })
            ).Snapshot;
            BackupText.AnswerWith(client.Run, [taken]);
            return taken.MissingFiles == 0 ? ExitCode.Ok : ExitCode.No;
        });

        var filter = VolumeArgument();
        filter.Arity = ArgumentArity.ZeroOrOne;
        yield return new TaughtCommand(
            "snapshots",
            "Lists the snapshots of volumes, from the repository itself.",
            Traits.OnlyReads
        )
        {
            Arguments = { filter },
            Examples = [("crux volume snapshots db1.0.data", "the oldest first")],
        }.ForBackups(terminal, options, async client =>
        {
            var snapshots = await client.ListAsync(
                client.Run.Parsed.GetValue(filter) is { } named ? OwnerOf(named) : ""
            );
            return BackupCommand.Answer(client, snapshots.FindAll(it => it.Subject != BackupKeys.Site));
        });
        yield return CreateRestore(terminal, options);
    }

    private static Argument<string> VolumeArgument() =>
        UnsetVariable.Refuse(
            new Argument<string>("VOLUME") { Description = "A volume or its instance: db1.0.data, db1.0" }
        );

    private static string OwnerOf(string text) =>
        VolumeId.TryParse(text, out var id) || VolumeId.TryParse($"{text}.any", out id)
            ? id.Owner
            : throw new Failure(
                ExitCode.Usage,
                $"'{text}' names no volume. Write one such as db1.0.data; 'crux volume ls' lists them."
            );

    private static Command CreateRestore(Terminal terminal, GlobalOptions options)
    {
        var volume = VolumeArgument();
        var id = UnsetVariable.Refuse(
            new Option<string?>("--snapshot")
            {
                Description = "Its id. Default: the newest of this flock",
                HelpName = "ID",
            }
        );
        var to = UnsetVariable.Refuse(
            new Option<string?>("--to")
            {
                Description = "The node. Default: the one that has the volume",
                HelpName = "NODE",
            }
        );
        var name = UnsetVariable.Refuse(
            new Option<string?>("--as") { Description = "Give the data to another instance", HelpName = "API.INDEX" }
        );
        var lost = new Option<bool>("--lost") { Description = "The node that has the volume is gone for good" };
        var overwrite = new Option<bool>("--overwrite")
        {
            Description = "Delete the present data, once the snapshot has arrived",
        };
        return new TaughtCommand("restore", "Restores an instance's volumes from a snapshot.")
        {
            Arguments = { volume },
            Options = { id, to, name, lost, overwrite },
            Examples =
            [
                ("crux volume restore db1.0.data --lost --to node3", "its machine has died"),
                ("crux volume restore db1.0.data --as trial1.0", "for a service trial1 to look at"),
                (
                    "crux volume restore db1.0.data --snapshot 1a2b3c4d --overwrite",
                    "back in time, while db1.0 is stopped"
                ),
            ],
        }
            .Signing(options)
            .ForBackups(terminal, options, async client =>
            {
                var parsed = client.Run.Parsed;
                var (subject, owner) = (
                    OwnerOf(parsed.GetValue(volume)!),
                    OwnerOf(parsed.GetValue(name) ?? parsed.GetValue(volume)!)
                );
                using var key = OperatorOrders.Read(parsed.GetValue(options.OperatorKey)!);
                await client.GetFlockIdAsync();
                var state = await client.GetStateAsync();
                var node = await ChooseNodeAsync(client, state, parsed.GetValue(to), owner, subject);
                var snapshot = Choose(
                    client.Run,
                    await client.ListAsync(subject),
                    subject,
                    parsed.GetValue(id),
                    state.Flock
                );
                var order = new RestoreOrder
                {
                    Snapshot = snapshot.Id,
                    Subject = client.Node.Qualify(subject),
                    Owner = client.Node.Qualify(owner),
                    NodeId = node.Id,
                    Overwrites = parsed.GetValue(overwrite),
                    IsLost = parsed.GetValue(lost),
                };
                JobNews result;
                try
                {
                    result = await client.RestoreAsync(key, order);
                }
                catch (Exception) when (client.Cancellation.IsCancellationRequested)
                {
                    throw new Failure(ExitCode.Interrupted, DescribeUnfinished(order, owner, node.Name));
                }
                catch (RpcException problem) when (LeavesOutcomeOpen(problem, client.HasBegunRestore))
                {
                    var (code, cause) = client.Run.Explain(problem);
                    throw new Failure(code, $"{cause} {DescribeUnfinished(order, owner, node.Name)}");
                }
                client.Run.Answer(
                    () => new SnapshotsJson([SnapshotJson.Of(snapshot)]),
                    screen =>
                        screen.Out.WriteLine(
                            new Cell($"Restored {BackupText.Describe(snapshot)} as {owner} on {node.Name}.").Text
                        )
                );
                return result.IsPartial ? ExitCode.No : ExitCode.Ok;
            });
    }

    // restic writes only to the copy, so its failure has replaced nothing. Any other may come after the copy was renamed.
    private static bool LeavesOutcomeOpen(RpcException problem, bool hasBegun) =>
        !OperatorOrders.IsRefusal(problem.StatusCode)
        || (hasBegun && !problem.Status.Detail.StartsWith("'restic ", StringComparison.Ordinal));

    // No record tells whether the rename has happened: the audit has only the start.
    private static string DescribeUnfinished(RestoreOrder order, string owner, string node) =>
        "The restore was not confirmed, and nothing resumes it. "
        + (
            order.Overwrites
                ? $"The data of {owner} may or may not be replaced. Only a complete copy takes its place, so old and new files are never mixed, "
                    + $"but no command shows which it is. To be sure, keep {owner} stopped, and repeat this command."
                : "No data was deleted, and only a complete copy becomes a volume. "
                    + $"See 'crux volume ls', and repeat this command unless it lists the volumes of {owner} on {node} as in-use or unused."
        );

    private static Snapshot Choose(CommandRun run, List<Snapshot> snapshots, string subject, string? id, string flock)
    {
        var chosen = SnapshotList.NewestOf(snapshots.Where(it => id is null || SnapshotList.HasId(it, id)), flock)
            ?? throw new Failure(
                ExitCode.No,
                $"{subject} has no {(id is null ? "" : "such ")}snapshot. See 'crux volume snapshots'."
            );
        if (id is null && chosen != snapshots[^1])
            run.Warn(
                $"Another flock has taken a newer one, {BackupText.Describe(snapshots[^1])}. --snapshot chooses that."
            );
        return chosen;
    }

    private static async Task<(ByteString Id, string Name)> ChooseNodeAsync(
        BackupClient client,
        BackupState state,
        string? named,
        string owner,
        string subject
    )
    {
        if (named is not null)
        {
            var reply = await client.Node.Operator.ListMembersAsync(new(), client.Node.Within(client.Cancellation));
            return
                reply
                    .Members.Where(it => !it.Unreachable && (it.Name == named || Words.Hex(it.NodeId) == named))
                    .ToList()
                    is [var member]
                ? (member.NodeId, member.Name)
                : throw new Failure(
                    ExitCode.Refused,
                    $"'{named}' is not the name or the id of one reachable node. See 'crux members'."
                );
        }
        var parts = state.Parts;
        return
            (parts.FirstOrDefault(it => it.Subject == owner) ?? parts.FirstOrDefault(it => it.Subject == subject))
                is { NodeIsAway: false } home
            ? (home.NodeId, home.Node)
            : throw new Failure(
                ExitCode.Usage,
                $"No reachable node has the volumes of {owner}. Name a node with --to."
            );
    }
}
