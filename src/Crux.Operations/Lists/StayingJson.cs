using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>An instance that a drain would leave running.</summary>
/// <param name="Cause">"volume", "rules", "order" or "job".</param>
public sealed record StayingJson(string Name, int Index, string Cause, string Reason)
{
    public static StayingJson Of(StayingInstance it) => new(it.Service, it.Index, it.Cause, it.Reason);
}
