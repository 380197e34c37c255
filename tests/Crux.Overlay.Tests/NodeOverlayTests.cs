using Crux.Documents;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Google.Protobuf;

namespace Crux.Overlay.Tests;

public sealed class NodeOverlayTests
{
    private OverlayState _disk = new();

    internal static OverlayOrder Order(int sequence, int build) =>
        new()
        {
            Sequence = sequence,
            Instance = $"fulcrum_{build}",
            Checksum = $"sha256:{build:x64}",
            Exec = "fulcrum",
            StartLimitMs = 1,
            ConfirmLimitMs = 1,
        };

    internal static ByteString Signed(OverlayOrder order, string kind = OverlayRules.Kind)
    {
        using var key = OperatorKey.Create();
        return ByteString.CopyFrom(SignedDocument.Sign(key.Signer, kind, "hall/mill", order.ToByteArray()));
    }

    [Fact]
    public void Only_an_unchanged_order_of_this_flocks_root_key_is_accepted()
    {
        var signed = Signed(Order(1, 1));
        Assert.Null(Problem(signed));
        Assert.Contains("root key", Problem(signed, OperatorRole.Trust));
        Assert.NotNull(Problem(signed, flock: "hall/other"));
        Assert.NotNull(Problem(Signed(Order(1, 1), "muster v1")));
        Assert.All(["../fulcrum", "/bin/fulcrum", "sh"], exec =>
            Assert.NotNull(Problem(Signed(new OverlayOrder(Order(1, 1)) { Exec = exec })))
        );
        for (var index = 0; index < signed.Length; index++)
        {
            var changed = signed.ToByteArray();
            changed[index] ^= 0x10;
            Assert.NotNull(Problem(ByteString.CopyFrom(changed)));
            Assert.NotNull(Problem(ByteString.CopyFrom(signed.Span[..index])));
        }

        static string? Problem(ByteString order, OperatorRole role = OperatorRole.Root, string flock = "hall/mill") =>
            OverlayRules.FindProblem(order, flock, _ => role);
    }

    [Fact]
    public void An_older_order_is_refused_after_a_restart_but_a_mere_check_outdates_nothing()
    {
        Assert.Equal(NodeStage.Ready, Take(Boot(), Order(9, 3), checkOnly: true));
        Assert.Equal(NodeStage.Restarting, Take(Boot(), Order(2, 2)));
        var trial = Boot();
        Assert.Equal(NodeStage.Restarting, Take(trial, Order(2, 2)));
        trial.Confirm();
        Assert.Equal(NodeStage.Refused, Take(Boot(), Order(1, 1)));
        Assert.Equal(NodeStage.Done, Take(Boot(), Order(3, 2)));
    }

    [Fact]
    public void A_failed_order_is_not_tried_again_even_if_its_failure_was_not_stored()
    {
        Take(Boot(), Order(1, 1));
        var image = new NodeOverlay(_disk, "", state => _disk = state);
        Assert.Equal(NodeStage.Failed, Take(image, Order(1, 1)));
        Assert.Equal(NodeStage.Restarting, Take(image, Order(2, 1)));
    }

    [Theory]
    [InlineData("\u007FELF..............(\0", "is built for arm, and this node is")]
    [InlineData("#!/bin/sh\necho You must install .NET >&2", "You must install .NET")]
    [InlineData("#!/bin/sh\necho fulcrum overlay 2 9.0.0", "is not a fulcrum")]
    [InlineData("#!/no/such/loader\n", "is not a fulcrum")]
    [InlineData("#!/bin/sh\necho fulcrum overlay 1 0.9.0", "--to fulcrum_1")]
    [InlineData("#!/bin/sh\necho fulcrum overlay 1 0.2.0", "is too old")]
    public async Task A_build_that_does_not_fit_is_refused_with_the_cause(string content, string cause)
    {
        var program = Path.GetTempFileName();
        File.WriteAllText(program, content);
        var problem = await BuildCheck.FindProblemAsync(
            program,
            Order(1, 1),
            "0.10.0+fulcrum_7",
            TestContext.Current.CancellationToken
        );
        File.Delete(program);
        Assert.Contains(cause, problem);
    }

    private static NodeStage Take(NodeOverlay node, OverlayOrder order, bool checkOnly = false) =>
        node.Take(order, checkOnly, restart: true, _ => new NodeProgress { Stage = NodeStage.Ready }).Stage;

    private NodeOverlay Boot() => new(_disk, OverlayRules.BuildOf(_disk.Wanted()), state => _disk = state);
}
