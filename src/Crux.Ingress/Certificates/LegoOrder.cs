namespace Crux.Ingress.Certificates;

/// <summary>What lego is asked for.</summary>
/// <param name="Dns">Null for the HTTP challenge.</param>
internal sealed record LegoOrder(string Directory, string Email, string Host, DnsChallenge? Dns);
