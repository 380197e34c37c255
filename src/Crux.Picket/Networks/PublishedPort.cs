namespace Crux.Picket.Networks;

/// <summary>A port of the node that leads to a port inside a private network.</summary>
internal sealed record PublishedPort(bool IsUdp, int Outside, int Inside)
{
    public string Protocol => IsUdp ? "udp" : "tcp";
}
