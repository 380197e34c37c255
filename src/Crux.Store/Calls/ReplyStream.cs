using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Calls;

/// <summary>Sends a reply in parts that each fit one gRPC message. The receiver merges them.</summary>
internal static class ReplyStream
{
    private const int PartBytes = 256 << 10;

    public static async Task WriteAsync(
        Reply reply,
        IServerStreamWriter<Reply> stream,
        CancellationToken cancellationToken
    )
    {
        var items = reply.Items.ToList();
        // A reply without items may be shared among watchers.
        if (items.Count > 0)
            reply.Items.Clear();
        var (part, bytes) = (reply, 0);
        foreach (var item in items)
        {
            if (bytes >= PartBytes)
            {
                await stream.WriteAsync(part, cancellationToken);
                (part, bytes) = (new Reply(), 0);
            }
            part.Items.Add(item);
            bytes += item.CalculateSize();
        }
        await stream.WriteAsync(part, cancellationToken);
    }
}
