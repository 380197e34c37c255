using Crux.Machines.Flock.Events;

namespace Crux.Services.Operator;

/// <summary>Finds live members that were given the same name. The view lists all but one of them with a suffix.</summary>
internal static class Namesakes
{
    /// <summary>Further names are reported when these are cured.</summary>
    public const int MaxReported = 8;

    /// <summary>For each such name its members, the one that keeps it first.</summary>
    public static List<List<Member>> Find(GroupSnapshot view)
    {
        var alive = view.Members.Where(member => member.Status == MemberStatus.Alive).ToList();
        var renamed = alive
            .Where(it => NameTaken.StemOf(it.Name, it.Id) is not null)
            .ToLookup(it => NameTaken.StemOf(it.Name, it.Id));
        return
        [
            .. from holder in alive
            let others = renamed[NameTaken.StemOf(holder.Name)].Where(other => other.Id != holder.Id).ToList()
            where others.Count > 0
            select (List<Member>)[holder, .. others],
        ];
    }

    public static Finding Describe(List<Member> members) =>
        new(
            "shared-name",
            true,
            $"{members.Count} live nodes are called '{members[0].Name}': "
                + $"{members[0].Address}, and {string.Join(", ", members.Skip(1).Take(MaxReported).Select(it => $"{it.Address} (listed as {it.Name})"))}.",
            "Restart fulcrum on all but one with a --name of its own. See 'crux members'."
        );

    public static string Refusal(List<Member> members) =>
        $"The name '{members[0].Name}' is ambiguous: {members.Count} live nodes have it. Give an id: "
        + $"{string.Join(" or ", members.Take(MaxReported).Select(it => $"{it.Id} ({it.Address})"))}.";
}
