using Crux.Cli.Info;
using Crux.Cli.Manifests.Formats;
using Crux.Documents;

namespace Crux.Cli.Manifests;

/// <summary>Values or secrets to remove from a manifest.</summary>
internal sealed record ManifestKeyRemoval(string App, IReadOnlyList<string> Keys);
