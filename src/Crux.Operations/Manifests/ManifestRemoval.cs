using Crux.Cli.Info;
using Crux.Cli.Manifests.Formats;
using Crux.Documents;

namespace Crux.Cli.Manifests;

/// <summary>A manifest to delete with its history and its secrets.</summary>
internal sealed record ManifestRemoval(string App, bool IsConfirmed);
