using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Detection;

/// <summary>
/// A member that refutes bad news again and again, through others and without a word to this node, lives beyond a dead link. Its silence here says
/// nothing, so for a while this node leaves the first doubt to those who hear it (ADR 0081).
/// </summary>
internal static class Estrangement
{
    /// <summary>From so many such refutations on. One comes with every split that heals, and a second may follow before its beats do.</summary>
    public const int Refutations = 3;

    /// <summary>Those that follow each other within this answer the same news.</summary>
    public static readonly TimeSpan OneAnswer = TimeSpan.FromSeconds(1);

    /// <summary>How long it is not doubted, from its last refutation; twice as long after each further one.</summary>
    public static readonly TimeSpan FirstRespite = TimeSpan.FromSeconds(30);

    /// <summary>The longest. So long a death can go unnoticed, where all who should get that member's beats are on this side.</summary>
    public static readonly TimeSpan LongestRespite = FirstRespite * (1 << Doublings);

    /// <summary>Probes with each respite that begins; one answer ends it.</summary>
    public const int Probes = 3;

    private const int Doublings = 3;

    /// <summary>How many there are in a row, with one that comes now.</summary>
    public static int CountWithNext(Slot member, Instant now) =>
        member.RefutedAt is not { } last || member.HeardAt >= last || now - last > 2 * LongestRespite ? 1
        : Math.Min(member.UnheardRefutations + (now - last < OneAnswer ? 0 : 1), Refutations + Doublings);

    /// <summary>Most members never speak to each other: after splits that healed, the link may only have been unused.</summary>
    public static void Test(Slot member, Instant now, Questions questions)
    {
        for (var i = 0; i < Probes && now < RespiteUntil(member); i++)
            questions.Probe(member);
    }

    /// <summary>Until when its silence raises no doubt; past where it has been heard.</summary>
    public static Instant RespiteUntil(Slot member) =>
        member is { UnheardRefutations: >= Refutations, RefutedAt: { } last } && !(member.HeardAt >= last)
            ? last + (FirstRespite * (1 << (member.UnheardRefutations - Refutations)))
            : Instant.Zero;
}
