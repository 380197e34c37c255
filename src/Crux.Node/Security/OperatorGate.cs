using System.Globalization;
using Crux.Contracts;
using Crux.Linux;
using Crux.Machines.Flock.Authority;
using Crux.Node.Systems;
using Crux.Services.Hordes;
using Crux.Services.Operator;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Crux.Node.Security;

/// <summary>
/// Stands before everything that the local server serves: an operator's call needs its role, and a connection from a distance reaches
/// an operator's calls alone, whatever else is served there.
/// </summary>
internal sealed class OperatorGate(
    OperatorBoard board, OperatorRole rootRole, OperatorRole groupRole, ILoggerFactory loggers, IEnumerable<ServiceDescriptor>? systemServices = null,
    IEnumerable<ServiceDescriptor>? processServices = null)
{
    /// <summary>The one call of the reeve's that <c>crux</c> makes.</summary>
    private const string Lookup = "/crux.v1.Reeve/Find";

    /// <summary>Has processes take new keys. On this machine the map of users says whose, and everybody's takes the same role as from a distance.</summary>
    private const string Turn = "/crux.v1.KeyTurns/Turn";

    private readonly OperatorReporter _reporter = new(loggers);

    // The descriptors take about 10 MB, and most nodes never get such a call.
    private readonly Lazy<Dictionary<string, OperatorRole>> _systemRoles = new(() => VerbRoles.Of(systemServices ?? []));
    private readonly Lazy<HashSet<string>> _processMethods = new(() => [.. VerbRoles.Of(processServices ?? []).Keys]);

    /// <summary>The name of the flock's own group.</summary>
    public string Flock { get; init; } = "";

    public InstanceUsers Instances { get; init; } = new();

    /// <summary>Passes a call on, or answers it with why not.</summary>
    public Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (uint.TryParse(context.Request.Headers[ProtocolVersion.Header], CultureInfo.InvariantCulture, out var version)
            && ProtocolVersion.FindRefusal("This crux", version) is { } refusal)
        {
            BareAnswer.Refuse(context, StatusCode.FailedPrecondition, refusal);
            return Task.CompletedTask;
        }
        var path = context.Request.Path.Value ?? "";
        var session = context.Features.Get<OperatorSession>();
        var needed = (session, path) switch
        {
            (not null, Lookup) => OperatorRole.View,
            (not null, Turn) => OperatorRole.Operate,
            _ => VerbRoles.For(path) ?? FindSystemRole(path),
        };
        // A service that is mapped but has no roles must not be open to everybody.
        if (needed is null && !VerbRoles.IsForProcesses(path) && !_processMethods.Value.Contains(path))
        {
            BareAnswer.Refuse(context, StatusCode.Unimplemented, "This node has no such method.");
            return Task.CompletedTask;
        }
        var isGuest = session is not null && !(board.RoleOf(session.Key) >= needed) && board.Hordes?.IsGuest(session.Key) == true;
        if (!TryNoteHorde(context, session, isGuest))
        {
            BareAnswer.Refuse(context, StatusCode.InvalidArgument, $"The name of a horde needs {HordeNames.InWords}. Check {HordeNames.Variable}.");
            return Task.CompletedTask;
        }
        if (isGuest)
            return PassGuestAsync(context, session!, path, next);
        // A service's own calls over the socket: file permissions and the map of users guard those.
        if (session is null && needed is null)
        {
            // A user's own keys, or everybody's: the service knows which, and routes take any case and a slash at the end.
            if (path.TrimEnd('/').Equals(Turn, StringComparison.OrdinalIgnoreCase))
                context.Features.Set(new LocalRole(Local(context).Role));
            return next(context);
        }
        var (who, role) = session is not null ? ($"Operator '{board.NameOf(session.Key)}'", board.RoleOf(session.Key)) : Local(context);
        if (needed is { } least && role >= least)
        {
            context.Features.Set(new CallerRole(Lower(role, context)));
            return next(context);
        }
        if (session is not null)
            _reporter.Refused(board.NameOf(session.Key), path);
        BareAnswer.Refuse(context, StatusCode.PermissionDenied, needed is null
            ? "That is for processes of this machine, over its Unix socket."
            : $"{who} has the role '{Word(role)}', and this takes '{Word(needed.Value)}'. {(session is not null ? "Ask whoever holds the root key; see 'crux operator list'." : "Run it as root, or set Crux:SocketGroupRole for whom the socket's group lets in.")}");
        return Task.CompletedTask;
    }

    private OperatorRole? FindSystemRole(string path) =>
        !VerbRoles.IsForProcesses(path) && _systemRoles.Value.TryGetValue(path.TrimEnd('/'), out var role) ? role : null;

    // A dashboard with a viewer's key shows only what a viewer may read, also on root's socket.
    private OperatorRole Lower(OperatorRole role, HttpContext context)
    {
        if (!UInt128.TryParse(context.Request.Headers[CallerRole.KeyHeader], NumberStyles.AllowHexSpecifier, provider: null, out var key))
            return role;
        var ofKey = board.RoleOf(new Id128((ulong)(key >> 64), (ulong)key));
        return ofKey < role ? ofKey : role;
    }

    private bool TryNoteHorde(HttpContext context, OperatorSession? session, bool isGuest)
    {
        var horde = board.Hordes is not null && context.Request.Headers[HordeNames.Header].ToString() is var named && named != Flock ? named : "";
        if (context.Features.Get<PeerProcess>() is { User: var user } && ReservedUsers.IsInstance(user))
            context.Features.Set(new CallerHorde(horde, () => Instances.HordeOf(user)) { IsConfined = () => Instances.IsConfined(user) });
        else if (horde.Length > 0 || isGuest)
            context.Features.Set(new CallerHorde(horde) { Key = session?.Key, IsGuest = isGuest });
        return horde.Length == 0 || HordeNames.Holds(horde);
    }

    private Task PassGuestAsync(HttpContext context, OperatorSession session, string path, RequestDelegate next)
    {
        if (board.Hordes!.Guards(path))
            return next(context);
        _reporter.Refused(board.NameOf(session.Key), path);
        BareAnswer.Refuse(context, StatusCode.PermissionDenied, "This concerns the whole flock, so a role in a horde is not enough. Ask an operator of the flock.");
        return Task.CompletedTask;
    }

    private (string Who, OperatorRole Role) Local(HttpContext context)
    {
        var user = context.Features.Get<PeerProcess>()?.User ?? uint.MaxValue;
        if (ReservedUsers.IsInstance(user))
            return ($"User {user}, an instance,", OperatorRole.None);
        return ($"User {user} of this machine", SecretFile.Trusts(user, Posix.EffectiveUser) ? rootRole : groupRole);
    }

    private static string Word(OperatorRole role) => role.ToString().ToLowerInvariant();
}
