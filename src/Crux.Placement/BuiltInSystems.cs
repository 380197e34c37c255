using Crux.Node.Systems;

namespace Crux.Placement;

/// <summary>The built-in list: the standard services that every <c>fulcrum</c> starts before it runs the operator's lists.</summary>
public static class BuiltInSystems
{
    /// <summary>The systems, each after those that it uses.</summary>
    public static IReadOnlyList<SystemEntry> List { get; } =
    [
        new("pastiche", context => new Pastiche.PasticheSystem(context)),
    ];
}
