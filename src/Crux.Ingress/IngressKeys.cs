namespace Crux.Ingress;

/// <summary>The keys of the ingress in group info.</summary>
internal static class IngressKeys
{
    /// <summary>The version of all its records, and of the table.</summary>
    public const uint Version = 1;

    /// <summary>Whose secrets the private keys are. No service can have this name.</summary>
    public const string App = "crux.ingress";

    public const string Prefix = "crux/ingress/";

    /// <summary>Followed by the certificate's first name; an operator has put it.</summary>
    public const string Given = Prefix + "given/";

    /// <summary>Followed by a host name; an ACME directory has issued it.</summary>
    public const string Ordered = Prefix + "ordered/";

    /// <summary>Followed by a host name; the value is an <see cref="OrderRecord"/>.</summary>
    public const string Orders = Prefix + "orders/";

    /// <summary>Followed by a node's id; the value is a <see cref="ServingNode"/>.</summary>
    public const string Nodes = Prefix + "nodes/";

    public const string Authority = Prefix + "authority",
        Account = Prefix + "account",
        Addresses = Prefix + "addresses";
}
