using Grpc.Core.Interceptors;

namespace Crux.Operations;

/// <summary>Which node a <see cref="Session"/> asks and as whom, and what the operator has agreed to.</summary>
/// <param name="Timeout">How long to wait for the node.</param>
public sealed record SessionOptions(string SocketPath, TimeSpan Timeout)
{
    /// <summary>The environment variable that names the operator's key.</summary>
    public const string KeyVariable = "CRUX__OPERATOR_KEY";

    /// <summary>The address of the node; null for the one behind the socket.</summary>
    public string? Host { get; init; }

    /// <summary>The id that the node at <see cref="Host"/> must have; null for any that the key knows.</summary>
    public string? NodeId { get; init; }

    /// <summary>The members that are asked when <see cref="Host"/> does not answer; null if only that node will do.</summary>
    public FlockContacts? Contacts { get; init; }

    /// <summary>The address of the node that answered last; null for the one behind the socket.</summary>
    public string? AskedHost => Contacts?.Current?.Address ?? Host;

    /// <summary>With <see cref="Contacts"/>: whether a connection that has fallen silent is given up sooner, for another member.</summary>
    public bool FailsOverEarly { get; init; }

    public string? KeyPath { get; init; }

    /// <summary>Empty for the whole flock.</summary>
    public string Horde { get; init; } = "";

    /// <summary>The ids of the doubts in which the operator takes the node's word.</summary>
    public IReadOnlyList<string> Believed { get; init; } = [];

    /// <summary>Whether a change may stop instances without a replacement.</summary>
    public bool AllowsStop { get; init; }

    /// <summary>Whether the operation only shows what it would change.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>Sees each call to the node.</summary>
    public Interceptor? Interceptor { get; init; }
}
