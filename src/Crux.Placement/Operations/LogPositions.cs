namespace Crux.Placement.Operations;

/// <summary>How far a follower has read each instance of one node, so that a broken call goes on without a gap or a repeat.</summary>
internal sealed class LogPositions
{
    /// <summary>Beyond this the instance that was seen first is forgotten, and would be read from its first line again.</summary>
    private const int MaxInstances = 4_096;

    private readonly OrderedDictionary<string, long> _next = [];

    public void Note(LogPart part)
    {
        if (part.HasNext)
            _next[part.Id] = part.Next;
        if (_next.Count > MaxInstances)
            _next.RemoveAt(0);
    }

    public LogRequest Resume(LogRequest request)
    {
        var resumed = request.Clone();
        resumed.Resume.MergeFrom(_next);
        return resumed;
    }
}
