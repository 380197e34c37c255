using Crux.Documents;
using Crux.Intent.Muster;
using Crux.Machines.Flock.Authority;
using Crux.Operations.Files;
using Crux.Overlay;
using Crux.Placement.Muster;
using Google.Protobuf;

namespace Crux.Operations.Overlay;

/// <summary>Chooses a build and signs the order for it. It signs nothing that only a node vouches for.</summary>
internal sealed class OverlayOrders(NodeConnection node, string keyPath, string flockId, Id128 root)
{
    // The first leaves time to go back before proctor moves the node's instances.
    private const int StartLimitMs = 15_000,
        ConfirmLimitMs = 60_000;

    public static async Task<OverlayOrders> OpenAsync(
        NodeConnection node,
        string? keyPath,
        CancellationToken cancellationToken
    )
    {
        const string Advice = "Give --operator-key the NAME.operator file that 'crux secret new' made.";
        if (string.IsNullOrEmpty(keyPath))
            throw new Failure(ExitCode.Usage, $"Updating fulcrum needs the role root. {Advice}");
        using var key = OperatorOrders.Read(keyPath);
        var flock = (await node.GetAuthorityAsync(cancellationToken)).Reply;
        return flock.OperatorKey.Span.SequenceEqual(key.PublicKey)
            ? new OverlayOrders(node, keyPath, $"{flock.Bloc}/{flock.Flock}", OperatorRoster.KeyOf(key.PublicKey))
            : throw new Failure(
                ExitCode.Refused,
                $"Updating fulcrum needs the role root, and {keyPath} is not this flock's root key. {Advice}"
            );
    }

    public async Task<OverlayOrder> ChooseAsync(string? to, OverlayRollout rollout, CancellationToken cancellationToken)
    {
        if (to == OverlayRules.Image)
            return new OverlayOrder();
        if (to is not null && !(InstanceName.TryParse(to, out var named, out _) && named.Api == OverlayRules.Api))
            throw new Failure(
                ExitCode.Usage,
                $"'{to}' is not a version of fulcrum. Give --to a name such as fulcrum_2, or 'image' for the installed one."
            );
        var record = await MusterLookup.FindAsync(node, keyPath, to ?? OverlayRules.Api, cancellationToken);
        if (record?.Api != OverlayRules.Api)
            throw Refused(
                $"{(to is null ? "No build of fulcrum is" : $"{to} is not")} published. See 'crux muster', or run 'crux publish FOLDER --as {to ?? "fulcrum_1"}'."
            );
        if (record.Function.Length > 0 || Path.GetFileName(record.Exec) is not ("fulcrum" or "fulcrum.dll"))
            throw Refused(
                $"{record.Instance} is not a fulcrum: it runs {record.Exec}. Publish the folder that deploy/build makes, under a new version."
            );
        if (to is null)
            await DemandDefaultAsync(record, rollout, cancellationToken);
        return new OverlayOrder
        {
            Instance = record.Instance,
            Checksum = record.Checksum,
            Exec = Path.ChangeExtension(record.Exec, null),
            AllowOlder = to is not null,
        };
    }

    /// <summary>An order that this key signed earlier.</summary>
    public OverlayOrder Verify(ByteString signed) =>
        OverlayRules.FindProblem(signed, flockId, RoleOf) is { } problem
            ? throw Refused(
                $"The stored update can't be used: {problem}. Name the build with 'crux update fulcrum --to VERSION'."
            )
            : OverlayRules.Read(signed)!;

    public ByteString Sign(OverlayOrder build, OverlayRollout rollout)
    {
        // The clock keeps sequences growing after group info was restored from a backup.
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var last = OverlayRules.FindProblem(rollout.Order, flockId, RoleOf) is null
            ? OverlayRules.Read(rollout.Order)!.Sequence
            : 0;
        var order = new OverlayOrder(build)
        {
            Sequence = Math.Max(last + 1, now),
            SignedUnixMs = now,
            StartLimitMs = StartLimitMs,
            ConfirmLimitMs = ConfirmLimitMs,
        };
        using var key = OperatorOrders.Read(keyPath);
        return ByteString.CopyFrom(SignedDocument.Sign(key.Signer, OverlayRules.Kind, flockId, order.ToByteArray()));
    }

    private static Failure Refused(string message) => new(ExitCode.Refused, message);

    private OperatorRole RoleOf(Id128 signer) => signer == root ? OperatorRole.Root : OperatorRole.None;

    private async Task DemandDefaultAsync(
        MusterRecord newest,
        OverlayRollout rollout,
        CancellationToken cancellationToken
    )
    {
        if (
            InstanceName.TryParse(OverlayRules.Read(rollout.Order)?.Instance, out var present, out _)
            && InstanceName.Parse(newest.Instance).CompareTo(present) < 0
        )
            throw Refused(
                $"The newest published build, {newest.Instance}, is older than {present}. To downgrade, name it: --to {newest.Instance}."
            );
        // Any operator can publish a higher version, and must not get root's signature on it that way.
        var records = await MusterLookup.ListAsync(
            node,
            new ListMusterRequest { Instance = newest.Instance },
            cancellationToken
        );
        if (
            !records.Exists(it =>
                it.Record.Equals(newest) && it.Document.FindProblem(MusterRules.Kind, flockId, RoleOf) is null
            )
        )
            throw Refused(
                $"The newest build, {newest.Instance}, was published by another operator. Check it in 'crux muster', then name it: --to {newest.Instance}."
            );
    }
}
