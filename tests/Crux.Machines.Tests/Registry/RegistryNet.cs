using Crux.Machines.Health;
using Crux.Machines.Registry;

namespace Crux.Machines.Tests.Registry;

/// <summary>
/// Reeves, heartbeaters and stewards of a few nodes with streams between them, and no driver: each view, each word arrives when
/// the test says so.
/// </summary>
internal sealed class RegistryNet
{
    private readonly List<RegistryLink> _links = [];
    private readonly HealthOutbox _health = new();
    private readonly ReeveOutbox _reeve = new();
    private readonly StewardOutbox _steward = new();
    private readonly StewardOptions _stewards;
    private ulong _ids;

    /// <summary>A net of so many nodes, with the limits of a test or the usual ones.</summary>
    public RegistryNet(int count, StewardOptions? stewards = null, ReeveOptions? reeves = null)
    {
        _stewards = stewards ?? new StewardOptions();
        reeves = (reeves ?? new ReeveOptions()) with { KeepAsked = TimeSpan.FromHours(1) };
        Members = [.. Enumerable.Range(1, count).Select(number => Group.Node(number))];
        Sites = [.. Enumerable.Range(1, count).Select(number => new RegistrySite(Now, number, Group.Seen(number, Members), reeves))];
    }

    public Member[] Members { get; }

    /// <summary>Who may be elected, by number; nobody follows the whole registry where nobody is named.</summary>
    public int[] Voters { get; set; } = [];

    /// <summary>All that stewards said.</summary>
    public List<StewardMessage> Said { get; } = [];

    /// <summary>All that stewards took in, of one after the other.</summary>
    public List<RegistryNews> News { get; } = [];

    /// <summary>Hears after each step of a steward what it took in, at once.</summary>
    public Action<RegistrySite, IReadOnlyList<RegistryNews>>? Listener { get; set; }

    public IReadOnlyList<RegistrySite> Sites { get; }
    public Instant Now { get; private set; } = new(TimeSpan.TicksPerHour);
    public int RefusedPushes { get; private set; }

    /// <summary>How much reeves reported.</summary>
    public int Reports { get; private set; }

    /// <summary>What is checked in every history that this net tells.</summary>
    public StewardWatch Watched { get; } = new();

    /// <summary>A planted fault: gives a reeve that believes everybody the token under which it takes a push; null plants none.</summary>
    public Func<RegistrySite, GroupToken, GroupToken>? Credulous { get; set; }

    public IEnumerable<RegistryLink> Links => _links;

    public RegistrySite this[int number] => Sites[number - 1];

    public void Pass(TimeSpan span)
    {
        Now += span;
        foreach (var site in Sites.Where(site => !site.IsDown))
        {
            site.IsRefused = false;
            Health(site, () => site.Heartbeater.Tick(Now, _health));
            Reeve(site, () => site.Reeve.Tick(Now, _reeve));
            if (site.Steward is { } steward)
                Steward(site, () => steward.Tick(Now, _steward));
        }
    }

    /// <summary>A site sees this leader, and every member but the missing ones.</summary>
    public void See(RegistrySite site, int? leader, ulong term, params int[] missing) =>
        See(site, leader, leader is null ? LeaderGrade.None : LeaderGrade.Fenced, new GroupToken(1, term, 0), missing);

    /// <summary>The same, where the leader may be one that nobody elected, or of another lineage.</summary>
    public void See(RegistrySite site, int? leader, LeaderGrade grade, GroupToken token, params int[] missing)
    {
        var lineage = site.View.Token.Lineage;
        site.View = Group.Seen(site.Number, [.. Members.Where((_, i) => !missing.Contains(i + 1))]) with
        {
            Leader = leader is { } number ? Group.Id(number) : null,
            Token = token,
            Grade = grade,
            Voters = Voters.Contains(site.Number) ? [.. Voters.Select(Group.Id)] : [],
        };
        Watched.Sees(site.Number, token);
        Reeve(site, () => site.Reeve.See(Now, site.View, _reeve));
        // What was said under a lineage that was not in view yet was refused, and is said again on another stream.
        if (site.Link is { } link && (!Attends(site, link.To) || lineage != token.Lineage))
            Break(link);
        if (grade != LeaderGrade.Fenced || site.View.Leader != site.View.Self)
            Resign(site);
        else
        {
            if (site.Steward is not { } steward || (steward.Token.Lineage, steward.Token.Term) != (token.Lineage, token.Term))
            {
                Resign(site);
                Inheritance? inheritance = null;
                Reeve(site, () => inheritance = site.Reeve.Inherit(_reeve));
                site.Steward = new StewardMachine(Now, site.View, _stewards, inheritance);
            }
            Steward(site, () => site.Steward!.See(Now, site.View, _steward));
        }
    }

    /// <summary>A leader's lease runs out and is renewed in the same term: it goes on with what it held.</summary>
    public void Lapse(RegistrySite site)
    {
        if (site.Steward is not { } before)
            return;
        Resign(site);
        site.Steward = new StewardMachine(Now, site.View, _stewards, before.Phase == StewardPhase.Ready ? new Inheritance([.. before.Entries]) : null);
        Steward(site, () => site.Steward.See(Now, site.View, _steward));
    }

    /// <summary>A machine stops, with all that runs on it.</summary>
    public void Crash(RegistrySite site)
    {
        site.IsDown = true;
        Leave(site);
    }

    public void SeeAll(int? leader, ulong term, params int[] missing)
    {
        foreach (var site in Sites)
            See(site, leader, term, missing);
    }

    /// <summary>
    /// A site's daemon is killed and started again at once: it never leaves a view, and its processes run on. The others see it in
    /// its new life when they are next shown a view.
    /// </summary>
    public void Restart(RegistrySite site)
    {
        var index = site.Number - 1;
        Members[index] = Members[index] with { Incarnation = Members[index].Incarnation + 1 };
        Leave(site);
        site.Restart(Now, Group.Seen(site.Number, Members));
        Watched.Forgets(site.Number);
    }

    public void Beat(RegistrySite site, ulong process, params BeatPoint[] points) =>
        Health(site, () => site.Heartbeater.Beat(Now, new(process), points, _health));

    public void Goodbye(RegistrySite site, ulong process) => Health(site, () => site.Heartbeater.Goodbye(Now, new(process), _health));

    /// <summary>A process ends without a word.</summary>
    public void Close(RegistrySite site, ulong process) => Health(site, () => site.Heartbeater.Close(Now, new(process), _health));

    public void Watch(RegistrySite site, string selector) => Reeve(site, () => Assert.True(site.Reeve.Watch(Now, Selector.Parse(selector), _reeve)));

    /// <summary>Opens a stream to the leader that the site sees, where that node leads by its own view.</summary>
    public bool Attend(RegistrySite site)
    {
        if (site.IsDown || site.IsRefused || site.Link is not null || site.View.Leader is not { } id
            || this[(int)id.Low] is not { Steward: { } steward } leader || !Attends(site, leader))
            return false;
        var link = new RegistryLink(++_ids, site, leader, steward);
        _links.Add(link);
        var isOpen = false;
        Steward(leader, () => isOpen = steward.Open(Now, link.Id, site.View.Self, _steward));
        if (!isOpen)
        {
            _links.Remove(link);
            return false;
        }
        site.Link = link;
        Reeve(site, () => site.Reeve.Attach(Now, _reeve));
        return true;
    }

    public bool Break(RegistryLink link)
    {
        if (!_links.Remove(link))
            return false;
        link.Steward.Close(Now, link.Id);
        Abandon(link);
        return true;
    }

    /// <summary>A reeve leaves its stream, and the steward hears to its end what is on the way, and only later of that end.</summary>
    public void Abandon(RegistryLink link)
    {
        if (link.From.Link != link)
            return;
        link.From.Link = null;
        Reeve(link.From, () => link.From.Reeve.Detach(Now, _reeve));
    }

    public bool DeliverUp(RegistryLink link)
    {
        if (link.IsEnded || !link.Up.TryDequeue(out var report))
            return false;
        Steward(link.To, () => link.Steward.Receive(Now, link.Id, report, _steward));
        return true;
    }

    public bool DeliverDown(RegistryLink link)
    {
        if (!link.Down.TryDequeue(out var push))
            return (link.IsEnded || (link.From.Link != link && link.Up.Count == 0)) && Break(link);
        if (link.From.Link == link)
            Take(link.From, push);
        return true;
    }

    /// <summary>A steward's word reaches a reeve.</summary>
    public void Take(RegistrySite site, StewardPush push) => Reeve(site, () =>
    {
        site.Reeve.Take(Now, push with { Token = Credulous?.Invoke(site, push.Token) ?? push.Token }, _reeve);
        if (_reeve.RefusedToken is null)
            Watched.Takes(site.Number, push.Token);
        else
            RefusedPushes++;
    });

    /// <summary>Takes the newest report of a stream away, as no stream does: what digests are for.</summary>
    public static void Lose(RegistryLink link) => link.Up.Clear();

    /// <summary>Lets every reeve attend and every word arrive.</summary>
    public void Settle()
    {
        var moved = true;
        for (var round = 0; moved; round++)
        {
            Assert.True(round < 10_000, "The nodes talk for ever.");
            moved = false;
            foreach (var site in Sites)
                moved |= Attend(site);
            foreach (var link in _links.ToList())
            {
                while (DeliverUp(link) || DeliverDown(link))
                    moved = true;
            }
        }
    }

    private void Health(RegistrySite site, Action step)
    {
        _health.Clear();
        step();
        var verdicts = _health.Verdicts.ToList();
        foreach (var verdict in verdicts)
            Reeve(site, () => site.Reeve.Hear(Now, [verdict], _reeve));
    }

    private void Reeve(RegistrySite site, Action step)
    {
        _reeve.Clear();
        step();
        foreach (var report in _reeve.Reports)
        {
            Reports++;
            site.Link?.Up.Enqueue(report);
        }
        foreach (var change in _reeve.Answers.Where(change => change.Answer is not null))
            site.Answers[change.Selector] = change.Answer!;
    }

    private void Steward(RegistrySite site, Action step)
    {
        _steward.Clear();
        step();
        News.AddRange(_steward.News);
        Listener?.Invoke(site, _steward.News);
        Said.AddRange(_steward.Messages);
        foreach (var message in _steward.Messages)
        {
            foreach (var link in _links.Where(link => link.To == site && message.Streams.Contains(link.Id)))
                link.Down.Enqueue(message.Push);
        }
        foreach (var link in _links)
        {
            if (_steward.Ends.FirstOrDefault(end => end.Stream == link.Id) is not { } end)
                continue;
            link.IsEnded = true;
            // It comes back after a pause.
            link.From.IsRefused |= end.IsFault;
        }
    }

    private static bool Attends(RegistrySite site, RegistrySite leader) => site.View.Grade == LeaderGrade.Fenced && site.View.Leader == leader.View.Self;

    private void Leave(RegistrySite site)
    {
        if (site.Link is { } link)
            Break(link);
        Resign(site);
    }

    private void Resign(RegistrySite site)
    {
        site.Steward = null;
        foreach (var link in _links.Where(link => link.To == site).ToList())
            Break(link);
    }
}
