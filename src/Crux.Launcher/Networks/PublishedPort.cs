namespace Crux.Launcher.Networks;

/// <summary>A port of the node that leads to a port inside a private network.</summary>
/// <param name="Address">The one address of the node that leads there; null for all.</param>
public sealed record PublishedPort(bool IsUdp, int Outside, int Inside, System.Net.IPAddress? Address = null)
{
    public string Protocol => IsUdp ? "udp" : "tcp";
}
