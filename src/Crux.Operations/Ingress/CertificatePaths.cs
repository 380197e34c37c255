namespace Crux.Operations.Ingress;

/// <summary>The paths of a certificate and its private key.</summary>
/// <param name="Key">Null if the first file has the key too.</param>
public sealed record CertificatePaths(string Chain, string? Key);
