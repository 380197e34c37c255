namespace Crux.Khan.Planning;

/// <summary>Which indexes a service has whose count is a fixed number, or that has storage or is a job.</summary>
internal sealed class IndexChoice
{
    private readonly int _wanted;

    /// <summary>Null if they are simply the first ones from 0.</summary>
    private readonly SortedSet<int>? _chosen;

    /// <summary>Working instances stay, whatever their indexes. So a lowered count can leave gaps.</summary>
    public IndexChoice(ServiceInput input, int wanted)
    {
        _wanted = wanted;
        // Storage and the results of jobs belong to their index.
        if (
            input.Service.Program is { IsJob: true } or { HasStorage: true }
            || input.Present.All(slot => slot.Index < wanted)
        )
            return;
        var present = input
            .Present.Select(slot => slot.Index)
            .Distinct()
            .OrderBy(index => (input.Broken.Contains(index), index));
        _chosen = [.. present.Union(Enumerable.Range(0, wanted)).Take(wanted)];
    }

    public IEnumerable<int> All => _chosen ?? Enumerable.Range(0, _wanted);

    public bool Contains(int index) => _chosen?.Contains(index) ?? index < _wanted;
}
