using Grpc.Core;

namespace Crux.Services.Hordes;

/// <summary>A feature of calls to a node's local server: the horde that the caller acts in.</summary>
/// <param name="named">From the call's header.</param>
/// <param name="ofInstance">For an instance, its horde, or null until picket has adopted it. It overrides the header.</param>
public sealed class CallerHorde(string named, Func<string?>? ofInstance = null)
{
    /// <summary>Empty for the flock's own group.</summary>
    public string Name => ofInstance?.Invoke() ?? named;

    /// <summary>Whether the caller runs under the uid of an instance.</summary>
    public bool IsInstance => ofInstance is not null;

    /// <summary>Whether it is an instance that needs a rule to call a service outside its horde.</summary>
    public Func<bool> IsConfined { get; init; } = () => false;

    /// <summary>The key of a remote caller.</summary>
    public Id128? Key { get; init; }

    /// <summary>Whether no role of the flock covers the call, so that the hordes must check it.</summary>
    public bool IsGuest { get; init; }

    /// <summary>The feature of a call; null for the usual call of the flock's own group.</summary>
    public static CallerHorde? Find(ServerCallContext context) => context.GetHttpContext().Features.Get<CallerHorde>();

    /// <summary>The <see cref="Name"/> for a call.</summary>
    public static string Of(ServerCallContext context) => Find(context)?.Name ?? "";

    /// <summary>The full form of a name that the caller gave.</summary>
    public static string Qualify(ServerCallContext context, string name) => HordeNames.Qualify(Of(context), name);
}
