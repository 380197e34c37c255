using Crux.Services;

namespace Crux.Picket.Networks;

/// <summary>One direction of the talk with another node: that in which it has the callers, or that in which it has the targets.</summary>
/// <param name="nowMs">It counts as lost from then on, until it is heard.</param>
internal sealed class LinkSide<THeard, TSent>(long nowMs)
    where THeard : class
    where TSent : class, new()
{
    /// <summary>What it has said last. That stays in force while its daemon is away.</summary>
    public THeard? Heard { get; set; }

    /// <summary>What to tell it. The first value is empty, and is not sent.</summary>
    public Latest<TSent> Outbox { get; } = new(new());

    /// <summary>Since when no stream is open; null while one is.</summary>
    public long? LostMs { get; private set; } = nowMs;

    /// <summary>Whether the last attempt to reach it has failed, so that nobody should wait for it.</summary>
    public bool HasFailed { get; private set; }

    public bool IsConnected => LostMs is null;

    public void Hear(THeard state)
    {
        Heard = state;
        LostMs = null;
        HasFailed = false;
    }

    public void Lose(long now)
    {
        LostMs ??= now;
        HasFailed = true;
    }

    public void Send(TSent state)
    {
        if (!state.Equals(Outbox.Current))
            Outbox.Publish(state);
    }
}
