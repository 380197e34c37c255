using Crux.Operations;

namespace Crux.Cli.Api;

/// <summary>The flock that a server asks, and as whom. It is fixed at the start, and no request can change it.</summary>
/// <param name="Shared">A connected session, which the views use.</param>
/// <param name="Door">"api" or "dashboard", for the audit trail.</param>
internal sealed record ApiTarget(Session Shared, string FlockId, string Door)
{
    /// <summary>The horde in which the server was started, and stays; empty for none.</summary>
    public string Horde { get; } = Shared.Node.Horde;
}
