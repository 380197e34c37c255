namespace Crux.Contracts.Instances;

/// <summary>The attributes by which the planner knows that a node can run a spec's container settings and limits. It does no IO.</summary>
public static class NodeNeeds
{
    /// <summary>The init of containers. It is linked statically, so it runs in any image.</summary>
    public const string InitProgram = "catatonit";

    /// <summary>A node has it while instances without an address run there, and a link that they will need is not proved.</summary>
    public const string UnprovedLinks = "links-unproved";

    /// <summary>A node has it if both its daemon and its launcher are of this release.</summary>
    public const string CurrentLauncher = "launcher-0.4";

    /// <summary>A node has it if it can keep a copy of a folder: it has DRBD, WireGuard and their tools.</summary>
    public const string Replicas = "volume-copies";

    private const string InitAttribute = "container-init",
        ConsentPrefix = "consent ";

    /// <summary>Every node has it, because a leader of the release before places containers only there.</summary>
    private const string ImageSettings = "image-settings";

    /// <summary>For each need: the attributes of which a node must have one, and why a node without is left out.</summary>
    public static IEnumerable<(IEnumerable<string> Attributes, string Text)> Of(InstanceSpec spec)
    {
        if (SpecVersion.NeededBy(spec) == ProtocolVersion.Current)
            yield return (
                [CurrentLauncher],
                "its settings need a newer launcher than the node's, which comes with the package"
            );
        if (spec.Container is { Init: true })
            yield return (
                [InitAttribute],
                $"its init needs {InitProgram}, which is not installed ('init off' does without)"
            );
        foreach (var grants in ConsentRules.NeedsOf(spec.Container))
            yield return (
                grants.Select(grant => ConsentPrefix + grant),
                $"the node's consent file lacks '{grants[^1]}'"
            );
        foreach (
            var grants in spec.Ports.Select(port => PortConsent.NeedsOf(spec, port)).Where(grants => grants.Count > 0)
        )
        {
            var text = $"the node's firewall drops by default, and its consent file lacks '{grants[^1]}'";
            yield return (grants.Select(grant => ConsentPrefix + grant), text);
        }
    }

    /// <summary>Whether a node with these attributes consents to a path, and can say what it has there.</summary>
    public static bool CanInspect(IDictionary<string, string> attributes, string path)
    {
        var grants = ConsentRules
            .NeedsOf(
                new()
                {
                    Mounts =
                    {
                        new MountSpec { Source = path, ReadOnly = true },
                    },
                }
            )
            .Single();
        return attributes.ContainsKey(CurrentLauncher)
            && grants.Exists(grant => attributes.ContainsKey(ConsentPrefix + grant));
    }

    /// <summary>Whether an attribute is one of these, and not an operator's.</summary>
    public static bool IsOwn(string attribute) =>
        attribute is InitAttribute or ImageSettings or CurrentLauncher or UnprovedLinks or Replicas
        || attribute.StartsWith(ConsentPrefix, StringComparison.Ordinal);

    /// <summary>The attributes of a node.</summary>
    public static IEnumerable<string> Offered(uint launcherVersion, bool hasInit, IEnumerable<string> grants) =>
        [
            ImageSettings,
            .. launcherVersion >= ProtocolVersion.Current ? [CurrentLauncher] : Array.Empty<string>(),
            .. hasInit ? [InitAttribute] : Array.Empty<string>(),
            .. grants.Select(grant => ConsentPrefix + grant),
        ];
}
