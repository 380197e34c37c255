using Crux.Protos.Apps;
using Grpc.Core;
using Microsoft.Extensions.Configuration;

namespace Crux.Client.Apps;

/// <summary>Follows an application's manifest at the local node. Only a whole newer manifest replaces its values.</summary>
internal sealed class ManifestProvider(AppLink link, CruxManifestOptions options, ConfigurationLayers layers)
    : ConfigurationProvider,
        IDisposable
{
    /// <summary>A node's restart is routine, so a problem is reported only if it lasts this long.</summary>
    private static readonly TimeSpan ReportAfter = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile SettingValues? _values;
    private volatile string? _problem;
    private Task? _following;

    public override void Load()
    {
        if (_following is not null)
            return;
        _following = Task.Run(() => FollowAsync(_stop.Token));
        _started.Task.Wait(options.StartTimeout);
        if (_values is not null || options.Optional)
            return;
        Dispose();
        throw new InvalidOperationException(
            $"The manifest of {link.Name} can't be read. {_problem ?? $"The node at {link.Socket} did not answer."}"
        );
    }

    public void Dispose() => _stop.Cancel();

    private async Task FollowAsync(CancellationToken stop)
    {
        using var channel = link.Open();
        for (; ; await AppLink.PauseAsync(stop))
        {
            try
            {
                await ListenAsync(new Settings.SettingsClient(channel), stop);
            }
            catch (Exception problem) when (!stop.IsCancellationRequested)
            {
                Note(link.Describe(problem), stop);
                if (options.Optional || problem is RpcException { StatusCode: StatusCode.Unimplemented })
                    _started.TrySetResult();
            }
        }
    }

    private async Task ListenAsync(Settings.SettingsClient client, CancellationToken stop)
    {
        using var call = client.Follow(cancellationToken: stop);
        // If the write fails, the read below says why.
        await call
            .RequestStream.WriteAsync(new FollowRequest { Name = link.Name }, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await foreach (var reply in call.ResponseStream.ReadAllAsync(stop))
        {
            if (reply.Values is { } values)
                Take(values);
            else if (reply.Question is { } question)
                await call.RequestStream.WriteAsync(
                    new FollowRequest
                    {
                        Question = question.Id,
                        Version = _values?.Version ?? 0,
                        Layers = { layers.Find(question.Key, this) },
                    },
                    stop
                );
            else if (reply.HasProblem)
                Note(reply.Problem, stop);
        }
    }

    private void Take(SettingValues values)
    {
        var isNew = !values.Values.Equals(_values?.Values);
        if (isNew)
            Data = values.Values.ToDictionary(
                pair => pair.Key,
                string? (pair) => pair.Value,
                StringComparer.OrdinalIgnoreCase
            );
        (_values, _problem) = (values, null);
        try
        {
            if (isNew)
                OnReload();
        }
        catch (AggregateException problem)
        {
            // Only the type: the message of a failed conversion repeats the value, which may be a secret.
            options.OnProblem(
                $"The application rejected version {values.Version} with {problem.Flatten().InnerException?.GetType().Name}."
            );
        }
        _started.TrySetResult();
    }

    private void Note(string problem, CancellationToken stop)
    {
        if (problem == _problem)
            return;
        _problem = problem;
        _ = ReportAsync();

        async Task ReportAsync()
        {
            await Task.Delay(ReportAfter, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ReferenceEquals(problem, _problem) && !stop.IsCancellationRequested)
                options.OnProblem(problem);
        }
    }
}
