using Crux.Documents;

namespace Crux.Operations.Manifests;

/// <summary>An application's manifest as the basis of its next version.</summary>
/// <param name="App">Without the horde.</param>
/// <param name="Manifest">Null if it has none that can be read.</param>
/// <param name="Revision">Of its key in group info; 0 if there is none.</param>
/// <param name="LastVersion">0 if it has no history either.</param>
internal sealed record PresentManifest(string App, Manifest? Manifest, long Revision, long LastVersion);
