using Crux.Documents;
using Crux.Operations.Info;

namespace Crux.Operations.Manifests;

/// <summary>Reads manifests and their history.</summary>
public static class ManifestReads
{
    public static async Task<Outcome<ManifestJson>> GetAsync(
        Session session,
        ManifestSelection selection,
        CancellationToken cancellationToken
    )
    {
        var client = new ManifestClient(session, selection.App, cancellationToken);
        return ManifestJson.Of(await client.GetAsync(selection.Version), session.Node);
    }

    public static async Task<Outcome<SettingJson>> GetValueAsync(
        Session session,
        ManifestSelection selection,
        CancellationToken cancellationToken
    )
    {
        var client = new ManifestClient(session, selection.App, cancellationToken);
        var (manifest, name) = (await client.GetAsync(selection.Version), selection.Key!);
        var value = manifest.Values.GetValueOrDefault(name)
            ?? throw (
                manifest.Secrets.ContainsKey(name)
                    ? new Failure(
                        ExitCode.Refused,
                        $"'{name}' is a secret, and crux prints none. 'crux secret set' replaces it."
                    )
                    : new Failure(
                        ExitCode.No,
                        $"{client.App} has no key '{name}'. See 'crux manifest get {client.App}'."
                    )
            );
        return new SettingJson(client.App, manifest.Version, name, value);
    }

    public static async Task<Outcome<ManifestHistoryJson>> GetHistoryAsync(
        Session session,
        string app,
        CancellationToken cancellationToken
    )
    {
        var client = new ManifestClient(session, app, cancellationToken);
        var authority = await client.Node.GetAuthorityAsync(cancellationToken);
        var history = await client.GetHistoryAsync() is { Count: > 0 } kept ? kept : throw client.Missing;
        var roster = authority.ProveRoster();
        string SignerOf(Manifest manifest) =>
            manifest.FindProblem(
                client.Node.Qualify(client.App),
                $"{authority.Reply.Bloc}/{authority.Reply.Flock}",
                _ => Machines.Flock.Authority.OperatorRole.Operate
            )
                is null
                ? manifest.Signer == authority.Root
                    ? "root"
                    : roster.Find(manifest.Signer)?.Name
                        ?? client.Node.Hordes.Grants[manifest.Signer.ToString()].FirstOrDefault()?.Record.Grant.Name
                        ?? $"{manifest.Signer} (not an operator)"
                : "(invalid signature)";

        List<ManifestVersionJson> versions =
        [
            .. history.Select(
                (it, index) =>
                    new ManifestVersionJson(
                        it.Version,
                        Words.At(it.ChangedUnixMs),
                        SignerOf(it),
                        ManifestDiff.Between(history.ElementAtOrDefault(index - 1), it)
                    )
            ),
        ];
        return new ManifestHistoryJson(app, versions);
    }

    public static async Task<Outcome<ManifestListJson>> ListAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var (info, call) = (
            new Store.Wire.Info.InfoClient(session.Node.Invoker),
            session.Node.Within(cancellationToken)
        );
        var manifests = ManifestClient.ManifestsIn(await info.ListAllAsync(ManifestKeys.Current, call));
        return new ManifestListJson([.. manifests.Select(it => ManifestJson.Of(it, session.Node))]);
    }
}
