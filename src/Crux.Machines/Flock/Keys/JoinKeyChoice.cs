namespace Crux.Machines.Flock.Keys;

/// <summary>When a join key that came with a generation takes the place of the one in use (ADR 0080).</summary>
internal struct JoinKeyChoice(FrameGate gate)
{
    // Who was given another flock file is to go by that, over any number of starts, until it has keys again: the secret was replaced once more while it was off.
    private ushort? _formerFile;

    /// <summary>Of the flock file beside which the generations held were in use; it goes to disk with them.</summary>
    public readonly ushort FileTag => _formerFile ?? gate.Joining.FileTag;

    /// <summary>At the start, by what is on disk.</summary>
    public void Recall(KeyNotice? notice, ushort? fileTag)
    {
        // What was on its way then is in use by now, and whoever has not begun to use it opens what it brings all the same.
        if (fileTag == gate.Joining.FileTag)
            Take(gate.Ring.Find(notice?.Next ?? default) ?? gate.Ring.Find(notice?.Active ?? default) ?? gate.Ring.NewestWithJoinKey);
        else
            _formerFile = fileTag;
    }

    /// <summary>Goes by the join key of that generation, where it brings one.</summary>
    public void Take(Generation? generation)
    {
        _formerFile = null;
        if (generation is { JoinKey.IsEmpty: false })
            gate.Joining.Replace(generation.JoinKey);
    }

    /// <summary>
    /// Those who go by the next one already read nothing of this node, so no leader may ever tell it to. It follows them; but only where it has long been
    /// without a leader, for from then on it can't pass the generation on to who still lacks it.
    /// </summary>
    public void FollowOthers(KeyNotice? notice)
    {
        if (_formerFile is null && gate.Ring.Find(notice?.Next ?? default) is { JoinTag: { } tag } next && gate.Joining.OtherTagHeard == tag)
            Take(next);
    }
}
