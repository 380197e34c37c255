using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>The answer of <c>crux whatif any</c>.</summary>
/// <param name="Nodes">How many were tried.</param>
/// <param name="Losses">The nodes whose loss takes something down.</param>
/// <param name="More">How many further ones do.</param>
[AnswerOf("whatif any")]
public sealed record LossesJson(bool Safe, long Nodes, List<LossesJson.Loss> Losses, int More)
{
    /// <summary>What is down although no further node is lost.</summary>
    public List<LostPartJson> Down { get; init; } = [];

    public static LossesJson Of(PreviewReply reply)
    {
        var losses = reply
            .Losses.OrderBy(it => it.Node, NaturalOrder.Instance)
            .Select(it => new Loss(it.Node, [.. it.Down.Select(LostPartJson.Of)], it.Further));
        var isSafe = reply.Losses.Count + reply.Down.Count == 0;
        return new(isSafe, reply.Nodes, [.. losses], reply.FurtherLosses)
        {
            Down = [.. reply.Down.Select(LostPartJson.Of)],
        };
    }

    public sealed record Loss(string Node, List<LostPartJson> Down, int More);
}
