using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Operations.Info;

/// <summary>Reads and watches group info.</summary>
public static class InfoReads
{
    public static async Task<Outcome<Item>> GetAsync(
        Session session,
        InfoQuery query,
        CancellationToken cancellationToken
    )
    {
        var (info, call) = (
            new Store.Wire.Info.InfoClient(session.Node.Invoker),
            session.Node.Within(cancellationToken)
        );
        var item = await FindAsync(info, query.Key, call);
        if (query.OutPath is { } path)
            Save(item, path);
        return item;
    }

    public static async Task<Outcome<Reply>> ListAsync(
        Session session,
        string prefix,
        CancellationToken cancellationToken
    )
    {
        var (info, call) = (
            new Store.Wire.Info.InfoClient(session.Node.Invoker),
            session.Node.Within(cancellationToken)
        );
        return await info.ListAllAsync(prefix, call);
    }

    public static async Task<int> WatchAsync(
        Session session,
        InfoWatchStart start,
        Action<WatchedWrite> tell,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var info = new Store.Wire.Info.InfoClient(node.Invoker);
        // The stream has no deadline, so this call is the one that finds a store that is down.
        var status = await info.GetStatusAsync(new StatusRequest(), node.Within(cancellationToken));
        if (status.Problem.Length > 0)
            throw new Failure(ExitCode.Refused, status.Problem);

        var request = new WatchRequest
        {
            Prefix = start.Prefix,
            AfterRevision = start.AfterRevision ?? status.Revision,
        };
        using var call = info.Watch(request, new CallOptions(cancellationToken: cancellationToken));
        if (!session.Caller.IsProgram)
            session.Caller.Log($"Watching for changes after revision {request.AfterRevision}. Ctrl-C ends.");

        await foreach (var batch in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            foreach (var write in batch.Writes)
                tell(new(batch.Revision, write));
        }

        throw new Failure(ExitCode.Unreachable, "The node has stopped. See 'systemctl status fulcrum'.");
    }

    public static async Task<Reply> ListAllAsync(this Store.Wire.Info.InfoClient info, string prefix, CallOptions call)
    {
        using var parts = info.List(new KeyRequest { Key = prefix }, call);
        var listing = new Reply();
        await foreach (var part in parts.ResponseStream.ReadAllAsync(call.CancellationToken))
            listing.MergeFrom(part);
        return listing;
    }

    /// <exception cref="Failure">There is no such key.</exception>
    public static async Task<Item> FindAsync(Store.Wire.Info.InfoClient info, string key, CallOptions call) =>
        (await info.GetAsync(new KeyRequest { Key = key }, call)).Items.FirstOrDefault()
        ?? throw new Failure(ExitCode.No, $"There is no key '{key}'. See 'crux info list'.");

    private static void Save(Item item, string path)
    {
        try
        {
            File.WriteAllBytes(path, item.Value.Span);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{path} can't be written: {problem.Message.TrimEnd('.')}. Check the folder's permissions and free space."
            );
        }
    }
}
