using System.Collections.Concurrent;
using Crux.Services.Tests;

namespace Crux.Bench.Stampede;

/// <summary>A large flock as a new leader knows it: a member's key is fetched when that one connects, and shows in the view once a second.</summary>
internal sealed class LateNames : IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly Dictionary<NetAddress, Member> _byHost;
    private readonly ConcurrentDictionary<NodeId, Member> _sought = new();
    private readonly Timer _showing;

    public LateNames(StaticView view, IEnumerable<Member> members)
    {
        _byHost = members.ToDictionary(member => member.Address.WithPort(0));
        view.Change(it => it with { Size = _byHost.Count });
        _showing = new Timer(_ => Show(view), null, Period, Period);
    }

    public Task<int> SeekAsync(IReadOnlyList<NetAddress> hosts)
    {
        var found = hosts.Select(_byHost.GetValueOrDefault).OfType<Member>().ToList();
        found.ForEach(member => _sought[member.Id] = member);
        return Task.FromResult(found.Count);
    }

    public void Dispose() => _showing.Dispose();

    private void Show(StaticView view)
    {
        if (_sought.Count >= view.Current.Members.Length)
            view.Change(it => it with { Members = [it.Find(it.Self)!, .. _sought.Values] });
    }
}
