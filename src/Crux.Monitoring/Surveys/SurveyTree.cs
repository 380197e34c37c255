namespace Crux.Monitoring.Surveys;

/// <summary>One node's step of a survey. It splits the other nodes into groups, and asks the first of each group to do the same.</summary>
/// <param name="ask">Sends a request to a node; null if no answer came within the request's time.</param>
internal sealed class SurveyTree(
    string self,
    Func<Question, Task<SurveyReply>> answer,
    Func<SurveyNode, SurveyRequest, Task<SurveyReply?>> ask,
    TimeProvider time
)
{
    /// <summary>Well below the 64 channels that a node keeps. Three levels reach 14,000 nodes.</summary>
    public const int FanOut = 24;

    /// <summary>The share of its time that a node gives to the next level. The rest is for merging and answering.</summary>
    private const double Share = 0.8;

    private const int MinMs = 100;

    public async Task<SurveyReply> RunAsync(SurveyRequest request)
    {
        var others = request.Nodes.Where(node => node.Id != self).ToList();
        var groups = others
            .Chunk(Math.Max(1, (others.Count + FanOut - 1) / FanOut))
            .Select(group => AskGroupAsync(request, group));
        return SurveyMerge.Of(
            request.Question,
            await Task.WhenAll(others.Count < request.Nodes.Count ? groups.Append(answer(request.Question)) : groups)
        );
    }

    // If a node fails early, the next one takes over the rest of its group.
    private async Task<SurveyReply> AskGroupAsync(SurveyRequest request, SurveyNode[] group)
    {
        var began = time.GetTimestamp();
        for (
            var first = 0;
            first < group.Length
                && (int)((request.WithinMs * Share) - time.GetElapsedTime(began).TotalMilliseconds)
                    is >= MinMs
                        and var left;
            first++
        )
        {
            if (
                await ask(
                    group[first],
                    new()
                    {
                        Question = request.Question,
                        Nodes = { group[first..] },
                        WithinMs = left,
                    }
                ) is
                { } reply
            )
                return first == 0
                    ? reply
                    : SurveyMerge.Of(request.Question, [reply, SurveyMerge.Missing(group[..first])]);
        }
        return SurveyMerge.Missing(group);
    }
}
