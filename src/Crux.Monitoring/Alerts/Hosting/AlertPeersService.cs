using Crux.Node.Systems;
using Grpc.Core;

namespace Crux.Monitoring.Alerts.Hosting;

/// <summary>What other nodes call.</summary>
internal sealed class AlertPeersService(NodeContext node, AlertDriver driver, WarningBoard warnings, AlertAnswers own)
    : AlertPeers.AlertPeersBase
{
    public override Task<ShareReply> Share(AlertLedger request, ServerCallContext context)
    {
        PeerCaller.Of(context);
        return Task.FromResult(driver.Receive(request));
    }

    public override Task<ReportReply> Report(NodeWarnings request, ServerCallContext context)
    {
        var id = PeerCaller.Of(context);
        warnings.Add(node.View.Current.Find(id)?.Name ?? id.Brief, request.Texts);
        return Task.FromResult(new ReportReply());
    }

    public override Task<Receiver> Test(ReceiverName request, ServerCallContext context) =>
        own.TestAsync(request.Name, context.CancellationToken);

    public override Task<AlertListing> List(ListRequest request, ServerCallContext context) =>
        own.ListAsync(context.CancellationToken);

    public override Task<ProblemListing> Check(AlertFilter request, ServerCallContext context) =>
        own.CheckAsync(request, context.CancellationToken);
}
