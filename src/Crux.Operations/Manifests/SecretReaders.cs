namespace Crux.Operations.Manifests;

/// <summary>Who gains or loses the permission to read an application's secrets.</summary>
public sealed record SecretReaders(string App, string[] Nodes, string[] Services)
{
    /// <summary>Every member, present and future.</summary>
    public bool IsAll { get; init; }

    public bool Removes { get; init; }

    /// <summary>Withdraw the permission also of a service that still reads the secrets.</summary>
    public bool IsForced { get; init; }
}
