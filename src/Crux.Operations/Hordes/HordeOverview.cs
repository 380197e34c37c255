using Crux.Operations.Lists;
using Crux.Placement;
using Grpc.Core;

namespace Crux.Operations.Hordes;

/// <summary>Lists the hordes, and shows one with its headroom.</summary>
public static class HordeOverview
{
    public static async Task<Outcome<HordeListJson>> ListAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var client = await HordeClient.OpenAsync(session, cancellationToken);
        var hordes = client.Listing.Hordes.Select(state => HordeJson.Of(state, client.Book)).ToList();
        var answer = new HordeListJson(hordes);
        client.Listing.Warnings.ToList().ForEach(session.Warn);
        return answer;
    }

    /// <summary>The session's horde.</summary>
    public static async Task<Outcome<HordeShownJson>> ShowAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var client = await HordeClient.OpenAsync(session, cancellationToken);
        var name = client.Horde;
        var (state, verdict) = (client.Listing.Hordes.Single(it => it.Name == name), default(VerdictJson));
        try
        {
            verdict = VerdictJson.Of(
                (
                    await new Placements.PlacementsClient(client.Node.Invoker).PreviewAsync(new(), client.Options)
                ).Admission
            );
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.FailedPrecondition)
        {
            client.Listing.Warnings.Add($"The use of the quota is unknown. {problem.Status.Detail}");
        }
        var shown = new HordeShownJson(
            HordeJson.Of(state, client.Book),
            [.. state.Nodes.Order(NaturalOrder.Instance)],
            verdict
        );

        client.Listing.Warnings.ToList().ForEach(session.Warn);
        return shown;
    }
}
