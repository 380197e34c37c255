using Crux.Scheduling;
using Crux.Services.Operator;

namespace Crux.Monitoring.Alerts.Rules;

/// <summary>What the sources of <c>crux status</c> say at one moment.</summary>
/// <param name="State">Proctor's answer to <see cref="Problems.Request"/>.</param>
public sealed record Signs(PlacementState State)
{
    public string Leader { get; init; } = "the leader";

    /// <summary>Null unless no leader can be elected.</summary>
    public Finding? NoLeader { get; init; }

    /// <summary>Those of backups, the ingress, files and the store.</summary>
    public IReadOnlyList<Finding> Findings { get; init; } = [];

    /// <summary>False until the systems have been asked for <see cref="Findings"/>.</summary>
    public bool HasFindings { get; init; } = true;

    /// <summary>What each node says of itself.</summary>
    public IReadOnlyList<(string Node, string Text)> Warnings { get; init; } = [];

    /// <summary>The members that are unreachable or have left the view lately, by name.</summary>
    public IReadOnlyCollection<string> OutOfView { get; init; } = [];

    /// <summary>Whether the view has a node of that name.</summary>
    public Func<string, bool> IsMember { get; init; } = _ => true;

    /// <summary>The nodes that said goodbye when they last left, or were shut out, by name.</summary>
    public IReadOnlyDictionary<string, Excuse> Departures { get; init; } = new Dictionary<string, Excuse>();

    /// <summary>The list of a service that a finding names; empty if it is not known.</summary>
    public Func<string, string> ListOf { get; init; } = _ => "";
}
