using System.Globalization;
using Crux.Store;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Operations.Info;

/// <summary>Sets and deletes keys of group info.</summary>
public static class InfoWrites
{
    public static async Task<Outcome<InfoWriteResult>> PutAsync(
        Session session,
        InfoPut put,
        CancellationToken cancellationToken
    )
    {
        var bytes = put.Path is { } path ? Load(path) : ByteString.CopyFromUtf8(put.Value);
        return await CommitAsync(
            session,
            Single(new Write { Key = put.Target.Key, Value = bytes }, put.Target),
            cancellationToken
        );
    }

    public static async Task<Outcome<InfoWriteResult>> DeleteAsync(
        Session session,
        InfoWriteTarget target,
        CancellationToken cancellationToken
    )
    {
        var item = await InfoReads.FindAsync(
            new(session.Node.Invoker),
            target.Key,
            session.Node.Within(cancellationToken)
        );
        return await CommitAsync(session, Single(new Write { Key = item.Key }, target), cancellationToken);
    }

    public static async Task<Outcome<InfoWriteResult>> TransactAsync(
        Session session,
        InfoChangeSet changes,
        CancellationToken cancellationToken
    )
    {
        var request = new CommitRequest { Force = changes.IsForced };
        request.Conditions.AddRange(changes.Conditions.Select(ReadCondition));
        request.Writes.AddRange(changes.Puts.Select(ReadPut));
        request.Writes.AddRange(changes.Deletes.Select(key => new Write { Key = key }));
        return request.Writes.Count == 0
            ? throw new Failure(ExitCode.Usage, "Give at least one --put KEY=VALUE or --delete KEY.")
            : await CommitAsync(session, request, cancellationToken);
    }

    private static CommitRequest Single(Write write, InfoWriteTarget target)
    {
        var request = new CommitRequest { Writes = { write }, Force = target.IsForced };
        if (target.Revision is { } revision)
            request.Conditions.Add(new Condition { Key = write.Key, Revision = revision });
        return request;
    }

    private static Condition ReadCondition(string text) =>
        text.LastIndexOf('=') is > 0 and var at
        && long.TryParse(text.AsSpan(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
            ? new Condition { Key = text[..at], Revision = revision }
            : throw new Failure(ExitCode.Usage, $"'{text}' is not a condition. Write --if KEY=REVISION.");

    private static Write ReadPut(string text) =>
        text.Split('=', 2) is [var key, var value]
            ? new Write { Key = key, Value = ByteString.CopyFromUtf8(value) }
            : throw new Failure(ExitCode.Usage, $"'{text}' has no value. Write --put KEY=VALUE.");

    private static ByteString Load(string path)
    {
        try
        {
            // A pipe has no length, so one byte more than the limit is read.
            using var file = File.OpenRead(path);
            var bytes = new byte[InfoLimits.MaxValueBytes + 1];
            var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return length < bytes.Length
                ? ByteString.CopyFrom(bytes, 0, length)
                : throw new Failure(
                    ExitCode.Refused,
                    $"{path} is larger than {InfoLimits.MaxValueBytes >> 10} KiB, the limit of a value. Store large data with 'crux files put'."
                );
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{path} can't be read: {problem.Message.TrimEnd('.')}. Check the path and its permissions."
            );
        }
    }

    private static async Task<Outcome<InfoWriteResult>> CommitAsync(
        Session session,
        CommitRequest request,
        CancellationToken cancellationToken
    )
    {
        var (info, call) = (
            new Store.Wire.Info.InfoClient(session.Node.Invoker),
            session.Node.Within(cancellationToken)
        );
        var reply = await info.CommitAsync(request, call);
        return reply.Succeeded
            ? new(new(reply.Revision, Unmet: null))
            : new(new(reply.Revision, Unmet(request)), ExitCode.No);
    }

    private static string Unmet(CommitRequest request) =>
        request.Conditions switch
        {
            [{ Revision: 0 } only] => $"{only.Key} already exists",
            [var only] => $"{only.Key} is not at revision {only.Revision}",
            _ => "a condition does not hold",
        };
}
