using System.Collections.Immutable;
using Crux.Client.Connect;
using Crux.Protos;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace Crux.Client.Hosting;

/// <summary>
/// Lets a call through to a service, or doesn't: by the operator's rules, as the node last told them. Each call is judged when it comes,
/// and again when the rules change while it runs. A node that went away leaves its last word in force.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class CallGate
{
    /// <summary>How long a call waits for the node's first word; then it is refused, unbegun.</summary>
    public static readonly TimeSpan FirstWordWait = TimeSpan.FromSeconds(5);

    private static readonly object AllowedByRule = new();

    private readonly ReeveLink _link;
    private readonly TrustedNodes _nodes;
    private readonly ImmutableArray<ServedTarget> _targets;
    private readonly ServiceReporter _reporter;
    private readonly CallReports _reports;
    private readonly LiveCalls _live = new();
    private volatile TaskCompletionSource _news = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isPending;
    private volatile Told? _current;

    /// <param name="link">The way to the node.</param>
    /// <param name="nodes">Whose callers get in.</param>
    /// <param name="group">The services' group; empty for the flock's own.</param>
    /// <param name="instances">The services.</param>
    /// <param name="expects">Whom their author expects to call.</param>
    /// <param name="reporter">What is refused goes there.</param>
    public CallGate(ReeveLink link, TrustedNodes nodes, string group, IEnumerable<InstanceName> instances, IEnumerable<string> expects, ServiceReporter reporter)
    {
        (_link, _reporter) = (link, reporter);
        _nodes = nodes;
        _reports = new CallReports(link, reporter);
        _targets = [.. instances.Select(instance => new ServedTarget { Group = group, Instance = instance.ToString(), Expects = { expects } })];
    }

    /// <summary>Whether the call that is being served was allowed by a rule, and not merely passed for want of one.</summary>
    public static bool IsAllowedByRule(HttpContext context) => context.Items.ContainsKey(AllowedByRule);

    /// <summary>Follows the rules until stopped.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        _nodes.Changed += Wake;
        try
        {
            await Task.WhenAll(_link.KeepAsync(FollowAsync, ended: null, stop), _reports.RunAsync(stop));
        }
        finally
        {
            _nodes.Changed -= Wake;
        }
    }

    /// <summary>The place of a service among those that it was made with.</summary>
    public int PlaceOf(InstanceName instance) => Math.Max(0, _targets.IndexOf(_targets.FirstOrDefault(target => target.Instance == instance.ToString())!));

    /// <summary>Serves one call, if its caller may make it.</summary>
    /// <param name="context">The call.</param>
    /// <param name="peer">Who makes it.</param>
    /// <param name="method">What it calls.</param>
    /// <param name="serve">The service.</param>
    public async Task ServeAsync(HttpContext context, PeerConnection peer, CalledMethod method, RequestDelegate serve)
    {
        if (peer.IsOutdated)
        {
            // It was not asked to go yet where its handshake overlapped the turn of keys.
            context.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
            Refuse(context, StatusCode.Unavailable, "This connection's key was signed for an old key of this service: call on a new one.", notProcessed: true);
            return;
        }
        var current = FindValid() ?? await FirstWordAsync(context.RequestAborted);
        if (current is null)
        {
            Refuse(context, StatusCode.Unavailable, "This service's node has not said yet who may call it.", notProcessed: true);
            return;
        }
        var call = new LiveCall(context, peer, method);
        // Known before it is judged: rules that come in between find it.
        _live.Add(call);
        try
        {
            if (!Judge(context, call).IsPermitted)
            {
                Refuse(context, StatusCode.PermissionDenied, Denial(peer, current.Targets[method.Target].Party, method.Path), notProcessed: false);
                return;
            }
            await serve(context);
        }
        catch (Exception) when (call.IsEnded)
        {
            // The handler was in the middle of it, and its stream is gone: there is nobody to tell.
        }
        finally
        {
            _live.Remove(call);
        }
    }

    private TrustVerdict Judge(HttpContext context, LiveCall call)
    {
        var now = _current!.Targets[call.Method.Target];
        var verdict = call.Method.By(call.Peer.RulesOf(now.Table));
        if (verdict.IsNews)
            return Note(call, now.Party, verdict);
        _reports.Add(call.Peer.Party, now.Party, call.Method.Path, verdict);
        if (call.Method.IsGuarded)
            context.Items[AllowedByRule] = AllowedByRule;
        return verdict;
    }

    private TrustVerdict Note(LiveCall call, TrustParty target, TrustVerdict verdict)
    {
        if (verdict.Ground == TrustGround.NoRule && call.Method.IsGuarded)
            return verdict with { Mode = call.Peer.Party.Group == target.Group ? TrustMode.Learn : TrustMode.Strict };
        _reports.Add(call.Peer.Party, target, call.Method.Path, verdict);
        return verdict;
    }

    private async ValueTask<Told?> FirstWordAsync(CancellationToken cancelled)
    {
        using var limit = new CancellationTokenSource(FirstWordWait, _link.Time);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancelled);
        while (!over.IsCancellationRequested)
        {
            // Read before the rules, so that no change falls between the two.
            var news = _news.Task;
            if (FindValid() is { } valid)
                return valid;
            await news.WaitAsync(over.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        // The caller is told, or gone.
        return null;
    }

    // Nodes and rules come in two streams. The nodes of a new flock may come first, and its callers must not meet the old rules.
    private Told? FindValid()
    {
        if (_isPending || _current is not { } told)
            return null;
        var flock = _nodes.FlockUuid;
        return flock.Length == 0 || told.FlockUuid is null || told.FlockUuid == flock ? told : null;
    }

    private void Wake() => Interlocked.Exchange(ref _news, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    private async Task FollowAsync(CancellationToken stop)
    {
        using var call = _link.Rules.Watch(new WatchRulesRequest { Targets = { _targets } }, cancellationToken: stop);
        await foreach (var reply in call.ResponseStream.ReadAllAsync(stop))
            Apply(reply);
        throw new IOException("fulcrum ended its answer");
    }

    private void Apply(WatchRulesReply reply)
    {
        if (reply.Targets.Count != _targets.Length)
            return;
        if (reply.Pending)
        {
            // Running calls began before the node joined. They are judged when the rules come.
            _isPending = true;
            return;
        }

        var group = reply.Group;
        var flock = reply.HasFlockUuid ? reply.FlockUuid : null;
        var told = new Told([.. _targets.Zip(reply.Targets, (target, rules) => new Target(
            new TrustParty(target.Group.Length > 0 ? target.Group : group, target.Instance), RuleReader.Compile(rules)))], flock);
        _current = told;
        _isPending = false;
        Wake();
        var ended = _live.EndAll(live => IsForbidden(live, told));
        if (ended > 0)
            _reporter.CallsEnded(ended, reply.Revision);
    }

    private static bool IsForbidden(LiveCall call, Told told)
    {
        var verdict = call.Method.By(call.Peer.RulesOf(told.Targets[call.Method.Target].Table));
        return !verdict.IsPermitted && !(verdict.Ground == TrustGround.NoRule && call.Method.IsGuarded);
    }

    private static string Denial(PeerConnection peer, TrustParty target, string path) =>
        $"{target} does not let {peer.Party} call {path}. The flock's operator sees why with 'crux trust why {peer.Party} {target} {path.TrimStart('/')}'.";

    // An answer without a body: gRPC reads the status from its head.
    private static void Refuse(HttpContext context, StatusCode code, string message, bool notProcessed)
    {
        var response = context.Response;
        // Of a route that the application maps itself, for whom it likes.
        if (!IsGrpc(context.Request))
        {
            response.StatusCode = notProcessed ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status403Forbidden;
            return;
        }
        response.ContentType = "application/grpc";
        response.Headers["grpc-status"] = ((int)code).ToString(System.Globalization.CultureInfo.InvariantCulture);
        response.Headers["grpc-message"] = Uri.EscapeDataString(message);
        if (notProcessed)
            response.Headers[CruxTrailers.NotProcessed] = "1";
    }

    private static bool IsGrpc(HttpRequest request) => request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) ?? false;

    private sealed record Target(TrustParty Party, RuleTable Table);

    private sealed record Told(ImmutableArray<Target> Targets, string? FlockUuid);
}
