using Grpc.Core;

namespace Crux.Services.Tests;

public sealed class RpcFaultTests
{
    /// <summary>Behind a firewall that drops, the log said "can't be attended:" and no more.</summary>
    [Theory]
    [InlineData(StatusCode.Cancelled, "", "It did not answer in time.")]
    [InlineData(StatusCode.Cancelled, "Call canceled by the client.", "It did not answer in time.")]
    [InlineData(StatusCode.DeadlineExceeded, "", "It did not answer in time.")]
    [InlineData(StatusCode.FailedPrecondition, "This node does not lead.", "This node does not lead.")]
    public void A_failed_call_has_a_reason(StatusCode code, string detail, string why) => Assert.Equal(why, RpcFault.Why(new RpcException(new Status(code, detail))));

    [Fact]
    public void A_refusal_does_not_repeat_megabytes_and_still_says_what_to_do()
    {
        var detail = RpcFault.Invalid($"'{new string('x', 2_000_000)}' is not a group: write another.").Status.Detail;

        Assert.Equal(RpcFault.MaxLength, detail.Length);
        Assert.EndsWith("is not a group: write another.", detail, StringComparison.Ordinal);
    }
}
