using Crux.Documents;
using Crux.Operations.Settings;
using Crux.Store.Secrets;

namespace Crux.Operations.Manifests;

/// <summary>Imports the values of a private file as secrets.</summary>
internal static class SecretImport
{
    public static async Task<ManifestChangeJson> RunAsync(
        Session session,
        ManifestImport import,
        List<Setting> settings,
        CancellationToken cancellationToken
    )
    {
        var client = new ManifestClient(session, import.App, cancellationToken);
        var (present, _) = await client.FindAsync();
        var plain = settings.FindAll(it => present?.Values.ContainsKey(it.Key) is true);
        DemandUnchanged(session, import, plain, present);
        var wanted = settings.Except(plain).ToList();
        var stored = wanted.FindAll(it => present?.Secrets.ContainsKey(it.Key) is true);
        var candidates = stored.ConvertAll(it => (import.App, present!.Secrets[it.Key], it.Value));
        var matches = await SecretComparison.MatchAsync(client.Node, session.KeyPath, candidates, cancellationToken);
        var root = (await client.Node.GetAuthorityAsync(cancellationToken)).Reply.OperatorKey;
        if (!P256Keys.IsPublicKey(root.Span))
            throw new Failure(ExitCode.Refused, "The node shows no root key. Ask another node.");

        // Sealing an unchanged value again would restart its service.
        var changed = wanted.Except(stored.Where((_, index) => matches[index])).ToList();
        var secrets = changed.ConvertAll(it => SecretCodec.Seal(client.Node.Qualify(import.App), it.Value, root.Span));
        if (changed.Count > 0)
            session.Warn(
                $"Not all users may read {import.Path}, so its values are secrets, which a list reads as ${{secret.KEY}}. For values that the role view may read, add --plain."
            );
        return await client.ChangeAsync(
            body =>
            {
                if (import.Replaces)
                    body.Values.Clear();
                body.Set(plain);
                foreach (var (setting, secret) in changed.Zip(secrets))
                {
                    body.Unset(setting.Key);
                    body.Secrets[setting.Key] = SecretCodec.ReferenceOf(secret);
                }
            },
            secrets.Count > 0 ? secrets : null,
            isDryRun: session.Options.IsDryRun
        );
    }

    // A list may read these as ${manifest.KEY}, and would not start without them.
    private static void DemandUnchanged(Session session, ManifestImport import, List<Setting> plain, Manifest? present)
    {
        var advice =
            $"Make each a secret with 'crux secret set {import.App} KEY', and have the list read ${{secret.KEY}}; or add --plain.";
        if (plain.FindAll(it => present!.Values[it.Key] != it.Value) is [_, ..] changed)
            throw new Failure(
                ExitCode.Refused,
                $"Nothing was imported: not all users may read {import.Path}, and the role view would read the new values of {KeysOf(changed)}. {advice}"
            );
        if (plain.Count > 0)
            session.Warn(
                $"The role view can read {KeysOf(plain)}, although not all users may read {import.Path}. {advice}"
            );

        static string KeysOf(List<Setting> some) => Services.PlacementText.Names([.. some.Select(it => it.Key)]);
    }
}
