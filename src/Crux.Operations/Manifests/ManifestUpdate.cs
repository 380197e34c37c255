using Crux.Documents;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Operations.Manifests;

/// <summary>What an apply does to the manifest of one of its services. It is committed only if that is still <paramref name="Present"/>.</summary>
/// <param name="Next">Null if it stays as it is.</param>
/// <param name="Secrets">The new ones.</param>
internal sealed record ManifestUpdate(PresentManifest Present, Manifest? Next, IReadOnlyList<OpenSecret> Secrets)
{
    public ByteString Document => UnsafeByteOperations.UnsafeWrap(Next?.Raw ?? default);

    public List<SettingChangeJson> Changes => Next is null ? [] : ManifestDiff.Between(Present.Manifest, Next);
}
