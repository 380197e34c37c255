using Crux.Documents;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Protos.Apps;
using Crux.Services;
using Crux.Services.Trust;
using Crux.Store.Apps;
using Grpc.Core;

namespace Crux.Store.Manifests;

/// <summary>Gives a local process its manifest with its secrets: a whole version or nothing.</summary>
internal sealed class SettingsService(ManifestSystem system, NodeContext node, ILocalNames names, RuleBoard rules)
    : Settings.SettingsBase
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    public override async Task Follow(
        IAsyncStreamReader<FollowRequest> requestStream,
        IServerStreamWriter<FollowReply> responseStream,
        ServerCallContext context
    )
    {
        if (!await requestStream.MoveNext(context.CancellationToken))
            return;
        var caller = AppCaller.Of(requestStream.Current.Name, names, context);
        var reader = new SettingsReader(caller.App, caller.Name);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        system.Readers.Add(reader);
        var (listening, sending, offering) = (
            ListenAsync(),
            SendAsync(),
            OfferAsync(caller, reader, context, end.Token)
        );
        var first = await Task.WhenAny(sending, offering);
        system.Readers.Remove(reader);
        await end.CancelAsync();
        await Task.WhenAll(listening, sending, offering).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!context.CancellationToken.IsCancellationRequested)
            await first;

        async Task ListenAsync()
        {
            await foreach (var answer in requestStream.ReadAllAsync(end.Token))
                reader.Take(answer);
        }

        async Task SendAsync()
        {
            await foreach (var reply in reader.Outbox.Reader.ReadAllAsync(end.Token))
                await responseStream.WriteAsync(reply, end.Token);
        }
    }

    private async Task OfferAsync(
        AppCaller caller,
        SettingsReader reader,
        ServerCallContext context,
        CancellationToken cancellationToken
    )
    {
        (byte[]? Document, object? OfEnvoys, FollowReply Reply) told = (null, null, new());
        while (true)
        {
            var change = system.Mirror.Changed.Next;
            var (document, problem) = system.Mirror.Find(caller.App);
            var ofEnvoys = system.EnvoyValues;
            if (told.Reply.Values is null || document != told.Document || ofEnvoys != told.OfEnvoys)
            {
                problem ??= names.FindProblem(context, caller.Name) ?? caller.FindBan(rules.Current, node.Facts.Id);
                var reply = problem is null
                    ? await ReadAsync(
                        caller.App,
                        document!,
                        ProcessCaller.IsInstanceOrOwner(context),
                        cancellationToken
                    )
                    : new FollowReply { Problem = problem };
                foreach (var (_, key, value) in ofEnvoys.Where(it => it.App == caller.App))
                {
                    reply.Values?.Values.Remove(
                        reply.Values.Values.Keys.FirstOrDefault(other => ManifestRules.KeyComparer.Equals(key, other))
                            ?? ""
                    );
                    reply.Values?.Values.Add(ManifestRules.PathOf(key), value);
                }
                if (!reply.Equals(told.Reply))
                    await reader.Outbox.Writer.WriteAsync(reply, cancellationToken);
                told = (document, ofEnvoys, reply);
            }
            await ChangeSignal.WaitAsync(
                change,
                told.Reply.Values is null ? RetryPause : Timeout.InfiniteTimeSpan,
                node.Clock,
                cancellationToken
            );
        }
    }

    private async Task<FollowReply> ReadAsync(
        string app,
        byte[] document,
        bool isInstanceOrOwner,
        CancellationToken cancellationToken
    )
    {
        if (document.Length == 0)
            return new FollowReply { Values = new() };
        if (
            (
                Manifest.TryRead(document, out var manifest)
                    ? manifest.FindProblem(
                        app,
                        node.Facts.FlockId,
                        await node.Operators.RolesAboutAsync(app, cancellationToken)
                    )
                    : "it is malformed"
            ) is
            { } problem
        )
            return new FollowReply
            {
                Problem = $"The manifest of {app} is not used, because {problem}. See 'crux manifest history {app}'.",
            };
        // Without an identity map anybody in the socket's group can claim the name of an application that is placed here.
        if (manifest!.Secrets.Count > 0 && !isInstanceOrOwner && !manifest.Allows(node.Facts.Id))
            return new FollowReply
            {
                Problem =
                    $"Crux did not start this process, so it does not get the secrets of {app}. Run 'crux secret allow {app} {node.Facts.Name}'.",
            };
        try
        {
            var all = manifest.Values.Concat(
                await system.ReadSecretsAsync(manifest, manifest.Secrets.Keys, cancellationToken)
            );
            return new FollowReply
            {
                Values = new()
                {
                    Version = manifest.Version,
                    Values = { all.ToDictionary(pair => ManifestRules.PathOf(pair.Key), pair => pair.Value) },
                },
            };
        }
        catch (SecretException unread)
        {
            return new FollowReply { Problem = unread.Message };
        }
    }
}
