using Crux.Hollow.Site;
using Crux.Services;

namespace Crux.Hollow.Nodes;

/// <summary>A hollow node's view. As in any large flock it is partial: it names the node itself and those that it deals with.</summary>
internal sealed class HollowView(string group, Member self, int hollowNodes) : IGroupView
{
    private readonly Latest<GroupSnapshot> _snapshots = new(
        new GroupSnapshot
        {
            Group = group,
            Self = self.Id,
            Members = [self],
        }
    );

    public GroupSnapshot Current => _snapshots.Current;

    public Instant FencedUntil => Instant.Zero;

    public IAsyncEnumerable<GroupSnapshot> WatchAsync(CancellationToken cancellationToken) =>
        _snapshots.WatchAsync(cancellationToken);

    public void Show(RealFlock flock) =>
        _snapshots.Publish(
            Current with
            {
                Members = [.. flock.Members.Select(MemberOf).Append(self).OrderBy(member => member.Id)],
                Size = flock.Members.Length + hollowNodes,
                Leader = SiteKeys.ParseId(flock.Leader),
                Grade = LeaderGrade.Fenced,
                Token = new GroupToken(flock.Lineage, flock.Term, 0),
                Voters = [.. flock.Voters.Select(SiteKeys.ParseId)],
                IsSettled = true,
                Revision = Current.Revision + 1,
            }
        );

    private static Member MemberOf(RealFlock.Node node) =>
        new()
        {
            Id = SiteKeys.ParseId(node.Id),
            Name = node.Name,
            Address = SiteKeys.ParseAddress(node.Address),
            Incarnation = node.Incarnation,
            Rack = node.Rack,
        };
}
