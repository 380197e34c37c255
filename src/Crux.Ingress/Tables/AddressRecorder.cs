using Crux.Contracts.Info;
using Crux.Plumbing;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Ingress.Tables;

/// <summary>Writes into group info what this node's gateway has found out about the shared addresses.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class AddressRecorder(IGroupInfo info, TimeProvider time)
{
    /// <summary>A gateway reports more often, so this only limits a wait.</summary>
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMinutes(1);

    private readonly Wakeup _due = new(time);
    private volatile IReadOnlyList<AddressReport> _reports = [];

    public void Add(IReadOnlyList<AddressReport> reports)
    {
        if (reports.Count == 0)
            return;
        _reports = reports;
        _due.Set();
    }

    public async Task RunAsync(IntentMirror mirror, CancellationToken cancellationToken)
    {
        for (; ; await _due.WaitAsync(LookPeriod, cancellationToken))
        {
            if (mirror.Current is not { Catalog.Intent.IngressList: { } list, Records: var records })
                continue;
            if (AddressRecords.After(list.Revision, records.Addresses, _reports) is not { } next)
                continue;
            try
            {
                // If another node is first, the next report tries again.
                InfoCondition unchanged = records.Unchanged(IngressKeys.Addresses);
                InfoWrite write = new(IngressKeys.Addresses, next.ToByteArray());
                await info.CommitAsync(new([unchanged], [write]), cancellationToken);
            }
            catch (RpcException)
            {
                // Group info is away, which 'crux status' says. The gateway remembers meanwhile.
            }
        }
    }
}
