using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Operations.Trust;
using Grpc.Core;

namespace Crux.Operations.Hordes;

/// <summary>Who may act in a horde.</summary>
public static class HordeOperators
{
    public static async Task<Outcome<HordeChangeJson>> AddAsync(
        Session session,
        NewGrant request,
        CancellationToken cancellationToken
    )
    {
        var client = await HordeClient.OpenAsync(session, cancellationToken);
        var (record, role, publicKeyPath) = (RecordOf(client, request.Holder), request.Role, request.PublicKeyPath);
        var (grant, made) = (record.Grant, default(string));
        using var file = new OrderedFile(session.Caller);
        // The name is checked before it becomes that of a file.
        (grant.Role, grant.Key) = (role, ((Id128)1).ToString());
        if (client.Book.Find(HordeClient.Check(record)) is { } stored && publicKeyPath is null)
        {
            grant.Key = (await client.EditAsync(stored)).Grant.Key;
        }
        else
        {
            var claimed = await client.Node.GetAuthorityAsync(cancellationToken);
            using var own = publicKeyPath is null
                ? OperatorKeys.Make(
                    made = OperatorKeys.PathOfNew(session.Caller, grant.Name),
                    KnownFlocks.HeadingFor(claimed, session.KeyPath)
                )
                : null;
            grant.Key = OperatorRoster.KeyOf(own?.PublicKey ?? OperatorChange.ReadPublic(publicKeyPath!)).ToString();
        }
        if (made is not null)
            file.IsAt(made);
        try
        {
            file.OrderIsSent();
            var done =
                $"'{grant.Name}' has the role {role} in {PlaceOf(record)}.{(made is null ? "" : $" {made} is the key: hand it over securely, and keep no copy.")}";
            var answer = client.Answer(record.Horde, done, await client.ChangeAsync(record), made);
            file.IsTold();
            return answer;
        }
        catch (Exception problem)
            when (problem is Failure
                || (problem is RpcException refusal && OperatorOrders.IsRefusal(refusal.StatusCode))
            )
        {
            file.OrderIsRefused();
            throw;
        }
    }

    public static async Task<Outcome<HordeChangeJson>> RemoveAsync(
        Session session,
        GrantRemoval request,
        CancellationToken cancellationToken
    )
    {
        var client = await HordeClient.OpenAsync(session, cancellationToken);
        var record = RecordOf(client, request.Holder);
        var name = record.Grant.Name;
        var stored = client.Book.Find(record);
        // The lists of an operator who was removed earlier can still be taken over.
        if (stored is null && !request.TakesOver)
            throw new Failure(
                ExitCode.No,
                $"'{name}' was given no role in {PlaceOf(record)}. See 'crux horde operator list'."
            );
        // Only a verified grant says whose documents may be signed again.
        var grant =
            stored is not null && request.TakesOver ? await TryVerifyAsync(client, stored) : stored?.Record.Grant;
        var answer = stored is null
            ? new HordeChangeJson(record.Horde, File: null)
            : client.Answer(
                record.Horde,
                $"'{name}' has no role in {PlaceOf(record)} any more.",
                await client.ChangeAsync(new(stored.Record) { Delete = true })
            );
        var lists = new OrphanedLists(session, name, grant?.Key);
        if (request.TakesOver)
        {
            var problem = await lists.TakeOverAsync(cancellationToken);
            return new(answer, problem is null ? ExitCode.Ok : ExitCode.No, problem);
        }
        if (grant!.Role == "view")
            return answer;
        session.Warn("What this operator signed no longer counts. See 'crux muster' and 'crux horde peer list'.");
        var place = request.Holder.IsOfAllHordes ? "--all-hordes" : $"--horde {record.Horde}";
        await lists.NameAsync($"crux horde operator remove {name} {place} --take-over", cancellationToken);
        return answer;
    }

    public static async Task<Outcome<GrantsJson>> ListAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var client = await HordeClient.OpenAsync(session, cancellationToken);
        var grants = client
            .Book.Documents.Select(it => it.Record)
            .Where(it => it.Grant is not null)
            .Select(it => new GrantsJson.Grant(it.Horde, it.Grant.Name, it.Grant.Role, it.Grant.Key))
            .ToList();
        var answer = new GrantsJson(grants);
        client.Listing.Warnings.ToList().ForEach(session.Warn);
        return answer;
    }

    // The removal takes effect even if it can't be.
    private static async Task<Grant?> TryVerifyAsync(HordeClient client, HordeDocument stored)
    {
        try
        {
            return (await client.EditAsync(stored)).Grant;
        }
        catch (Failure)
        {
            return null;
        }
    }

    private static HordeRecord RecordOf(HordeClient client, GrantHolder holder) =>
        new()
        {
            Horde = holder.IsOfAllHordes ? HordeKeys.AllHordes : client.Horde,
            Grant = new() { Name = holder.Name },
        };

    private static string PlaceOf(HordeRecord record) =>
        record.Horde == HordeKeys.AllHordes ? "all hordes" : $"the horde '{record.Horde}'";
}
