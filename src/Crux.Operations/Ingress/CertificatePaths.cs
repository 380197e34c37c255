using Crux.Cli.Manifests;
using Crux.Cli.Placement;
using Crux.Cli.Text;
using Crux.Ingress;

namespace Crux.Cli.Ingress;

/// <summary>The paths of a certificate and its private key.</summary>
/// <param name="Key">Null if the first file has the key too.</param>
internal sealed record CertificatePaths(string Chain, string? Key);
