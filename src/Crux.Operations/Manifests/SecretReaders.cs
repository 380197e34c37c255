using Crux.Cli.Files;
using Crux.Cli.Hordes;
using Crux.Cli.Info;
using Crux.Documents;
using Crux.Node.Security;
using Crux.Store.Secrets;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Cli.Manifests;

/// <summary>Who gains or loses the permission to read an application's secrets.</summary>
internal sealed record SecretReaders(string App, string[] Nodes, string[] Services)
{
    /// <summary>Every member, present and future.</summary>
    public bool IsAll { get; init; }

    public bool Removes { get; init; }

    /// <summary>Withdraw the permission also of a service that still reads the secrets.</summary>
    public bool IsForced { get; init; }
}
