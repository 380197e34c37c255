using Crux.Contracts;
using Crux.Documents;
using Crux.Operations.Files;
using Crux.Operations.Info;
using Crux.Operations.Settings;

namespace Crux.Operations.Manifests;

/// <summary>Changes and deletes manifests.</summary>
public static class ManifestWrites
{
    public static async Task<Outcome<ManifestChangeJson>> SetAsync(
        Session session,
        ManifestValues values,
        CancellationToken cancellationToken
    )
    {
        var client = new ManifestClient(session, values.App, cancellationToken);
        return await client.ChangeAsync(body => body.Set(values.Settings));
    }

    public static async Task<Outcome<ManifestChangeJson>> UnsetAsync(
        Session session,
        ManifestKeyRemoval removal,
        CancellationToken cancellationToken
    )
    {
        var client = new ManifestClient(session, removal.App, cancellationToken);
        return await client.ChangeAsync(body =>
        {
            foreach (var key in removal.Keys.Distinct(ManifestRules.KeyComparer))
            {
                if (!body.Unset(key))
                    throw new Failure(
                        ExitCode.No,
                        $"Nothing was changed: {client.App} has no key '{key}'. See 'crux manifest get {client.App}'."
                    );
            }
        });
    }

    /// <summary>It connects the session after reading the file, so that slow input does not count against the timeout.</summary>
    public static async Task<Outcome<ManifestChangeJson>> ImportAsync(
        Session session,
        ManifestImport import,
        CancellationToken cancellationToken
    )
    {
        var settings = await ReadFileAsync(session, import, cancellationToken);
        await session.ConnectAsync(cancellationToken);
        var files = new ConfidentialFiles(hasModes: !session.Caller.IsRemote);
        if (!import.IsPlain && import.Path != "-" && files.IsPrivate(import.Path))
            return await SecretImport.RunAsync(session, import, settings, cancellationToken);
        var client = new ManifestClient(session, import.App, cancellationToken);
        return await client.ChangeAsync(
            body =>
            {
                if (import.Replaces)
                    body.Values.Clear();
                body.Set(settings);
            },
            isDryRun: session.Options.IsDryRun
        );
    }

    /// <summary>Without a version it goes back to the one before the current.</summary>
    public static async Task<Outcome<ManifestChangeJson>> RevertAsync(
        Session session,
        ManifestSelection earlier,
        CancellationToken cancellationToken
    )
    {
        var client = new ManifestClient(session, earlier.App, cancellationToken);
        var present = await client.GetAsync();
        var source = await client.GetAsync(earlier.Version ?? present.Version - 1);
        return await client.ChangeAsync(KeepShippedFiles, source: source);

        // They go back only with their list, and the earlier ones may be gone.
        void KeepShippedFiles(ManifestBody body)
        {
            foreach (var key in body.Secrets.Keys.Where(ShippedSecrets.Has).ToList())
                body.Secrets.Remove(key);
            foreach (var (key, reference) in present.Secrets.Where(it => ShippedSecrets.Has(it.Key)))
                body.Secrets[key] = reference;
        }
    }

    public static async Task<Outcome<InfoOutcomeJson>> DeleteAsync(
        Session session,
        ManifestRemoval removal,
        CancellationToken cancellationToken
    )
    {
        var client = new ManifestClient(session, removal.App, cancellationToken);
        if (!removal.IsConfirmed)
            throw new Failure(
                ExitCode.Usage,
                $"This deletes all versions and secrets of {client.App}, and can't be reverted. Add --force to do it."
            );
        var outcome = await client.Admin.DeleteAsync(new() { App = client.App }, client.Call);
        if (!outcome.Succeeded)
            throw client.Missing;
        return new InfoOutcomeJson(true, outcome.Revision);
    }

    private static async Task<List<Setting>> ReadFileAsync(
        Session session,
        ManifestImport import,
        CancellationToken cancellationToken
    )
    {
        var (path, document) = (import.Path, import.Document);
        var name = TextInput.NameOf(path);
        var format = import.Format
            ?? SettingsFile.FormatOf(path)
            ?? throw new Failure(
                ExitCode.Usage,
                $"{name} has no known extension. Add --format json, yaml, env, toml, ini or properties."
            );
        if (document is not null && format != "yaml")
            throw new Failure(ExitCode.Usage, "--document is only for YAML.");
        var text = await (
            path.StartsWith(S3Input.Scheme, StringComparison.OrdinalIgnoreCase)
                ? S3Input.ReadAsync(session, path, import.Endpoint, SettingsFile.MaxBytes, cancellationToken)
                : TextInput.ReadAsync(session.Caller, path, SettingsFile.MaxBytes, cancellationToken)
        );
        try
        {
            var warnings = new List<string>();
            var settings = string.IsNullOrWhiteSpace(text) ? [] : SettingsFile.Read(text, format, warnings, document);
            warnings.ForEach(warning => session.Warn($"{name}, {warning}"));
            // An empty file is more likely a failed step of a script than a wish to remove everything.
            return settings.Count > 0
                ? settings
                : throw new Failure(
                    ExitCode.Refused,
                    $"{name} has no values. Nothing was imported. Check the file and --format."
                );
        }
        catch (SettingsException problem)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{name}, {problem.Message}. Nothing was imported. Correct the file, and import it again."
            );
        }
    }
}
