using Crux.Operations;

namespace Crux.Cli.Contexts;

/// <summary>The content of a context's file of members.</summary>
/// <param name="Context">As it was when they were learnt. They mean nothing to another context of that name.</param>
internal sealed record RememberedMembers(int Version, NamedContext Context, List<FlockContact> Members)
{
    public const int PresentVersion = 1;
}
