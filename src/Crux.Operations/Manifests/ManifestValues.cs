using Crux.Cli.Info;
using Crux.Cli.Manifests.Formats;
using Crux.Documents;

namespace Crux.Cli.Manifests;

/// <summary>Values to set in a manifest.</summary>
internal sealed record ManifestValues(string App, IReadOnlyList<Setting> Settings);
