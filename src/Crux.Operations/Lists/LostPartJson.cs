using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>Something that would stay down until a node returns, or an operator acts.</summary>
/// <param name="Kind">"service", "job", "route", "port", "ingress", "store" or "leader".</param>
public sealed record LostPartJson(string Kind, string Name, string Reason)
{
    public static LostPartJson Of(LostPart part) => new(part.Kind, part.Name, part.Reason);
}
