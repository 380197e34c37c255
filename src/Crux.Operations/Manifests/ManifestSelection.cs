using Crux.Cli.Info;
using Crux.Cli.Manifests.Formats;
using Crux.Cli.Text;
using Crux.Documents;

namespace Crux.Cli.Manifests;

/// <summary>A version of a manifest, or one value of it.</summary>
/// <param name="Version">Null for the current one.</param>
internal sealed record ManifestSelection(string App, long? Version = null, string? Key = null);
