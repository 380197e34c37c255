using Crux.Intent.Muster;
using Crux.Operations.Ingress;

namespace Crux.Operations.Views;

/// <summary>The answers to the page that are not a node's messages.</summary>
public static class DashboardAnswers
{
    public sealed record SignedIn(string Session);

    public sealed record HordeChoices(string Fixed, List<string> Names);

    public sealed record MemberRow(string Name, string Rack, string Address, string Version, bool Unreachable);

    public sealed record ListRow(
        string Name,
        long Revision,
        string Signer,
        List<string> Instances,
        string Problem,
        string Source
    );

    public sealed record MusterRow(MusterRecord Record, string Publisher, string Problem);

    public sealed record IngressPage(RoutesJson Overview, List<string> Troubles);
}
