using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>Volumes whose other copy would take over.</summary>
public sealed record TakeoverJson(List<string> Volumes, string From, string To)
{
    public static TakeoverJson Of(Takeover takeover) => new([.. takeover.Volumes], takeover.From, takeover.To);
}
