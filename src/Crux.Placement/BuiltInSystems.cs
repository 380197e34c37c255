using Crux.Node.Systems;
using Crux.Store;

namespace Crux.Placement;

/// <summary>The built-in list: the standard services that every <c>fulcrum</c> starts before it runs the operator's lists.</summary>
public static class BuiltInSystems
{
    /// <summary>The systems, each after those that it uses.</summary>
    public static IReadOnlyList<SystemEntry> List { get; } =
    [
        new("info", context => new GroupInfoSystem(context)),
        new("pastiche", context => new Pastiche.PasticheSystem(context)),
        new("muster", context => new Muster.MusterSystem(context)),
        new("picket", context => new Picket.PicketSystem(context)),
        new("dean", context => new Dean.DeanSystem(context)),
        new("lists", context => new Proctor.ProctorSystem(context)),
    ];
}
