namespace Crux.Operations.Services;

/// <summary>What to do with a service's rollout.</summary>
/// <param name="Action">"pause", "resume", "promote" or "revert".</param>
/// <param name="IfState">The <see cref="UpdateJson.StateId"/> that the operator has looked at; empty for any.</param>
public sealed record RolloutControlRequest(string Service, string Action, WaitChoice Wait, string IfState = "")
{
    /// <summary>Whether a revert may start the earlier image on storage that the later one has written.</summary>
    public bool OlderImage { get; init; }

    /// <summary>Whether the revert of a finished rollout may bring back the secrets that it has replaced.</summary>
    public bool OldSecrets { get; init; }
}
