using Crux.Machines.Flock.Authority;

namespace Crux.Machines.Tests.Flock.Authority;

/// <summary>Two sealed flocks meet, and one is to go into the other, while machines and networks fail.</summary>
public sealed class AbsorptionChaosStories
{
    /// <summary>Seeds of a long run; CRUX_CHAOS_SEEDS asks for more.</summary>
    private const int Seeds = 10;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    [Fact]
    public void Whatever_fails_meanwhile_two_sealed_flocks_stay_apart_until_one_is_absorbed_and_are_one_from_then_on() => Tell(isHereSealed: true, isThereSealed: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Whatever_fails_meanwhile_a_flock_that_is_not_sealed_becomes_one_with_another_that_it_meets(bool isOtherSealed) => Tell(isOtherSealed, isThereSealed: false);

    /// <summary>Seed 7 found that after a power cut a leader that had been approved refused all who were members when approval began.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_approved_leader_accepts_the_earlier_members_after_a_power_cut(bool isOtherSealed) => new Story(7, isOtherSealed, isThereSealed: false).Tell();

    /// <summary>
    /// After a power cut one of two companions heard from the other flock that theirs goes into it. It went, took the other along in its view, and never told it:
    /// that one stayed sealed as the flock that had ended (148).
    /// </summary>
    [Theory]
    [InlineData(148)]
    public void A_story_that_ended_badly_once_ends_well(ulong seed) => new Story(seed, isHereSealed: true, isThereSealed: true).Tell();

    /// <summary>Newer keys were told of by somebody who is not believed, and the node looked at that again at once, for ever (49).</summary>
    [Theory]
    [InlineData(49)]
    public void Nor_does_a_node_that_waits_for_a_leader_s_word_do_nothing_else(ulong seed) => new Story(seed, isHereSealed: true, isThereSealed: false).Tell();

    private static void Tell(bool isHereSealed, bool isThereSealed)
    {
        var seeds = int.TryParse(Environment.GetEnvironmentVariable("CRUX_CHAOS_SEEDS"), out var asked) ? asked : (int)Sweep.Seeds(Seeds);
        for (var seed = 1UL; seed <= (ulong)seeds; seed++)
            new Story(seed, isHereSealed, isThereSealed).Tell();
    }

    private sealed class Story
    {
        private readonly ulong _seed;
        private readonly SeededRandom _random;
        private readonly TestFlock _flock;
        private readonly List<string> _lines = [];
        private readonly int[] _here;
        private readonly int[] _there;
        private Id128 _survivor;
        private Id128 _absorbed;
        private readonly bool _isHereSealed;
        private readonly bool _isThereSealed;
        private bool _mayMix;

        public Story(ulong seed, bool isHereSealed, bool isThereSealed)
        {
            (_seed, _random, _isHereSealed, _isThereSealed, _mayMix) = (seed, new SeededRandom(Mix.One(seed ^ 0xab50b)), isHereSealed, isThereSealed, !isThereSealed);
            _flock = new TestFlock(seed) { Loss = _random.Next(3) == 0 ? _random.NextDouble() * 0.1 : 0 };
            (_here, _there) = ([.. Enumerable.Range(1, 1 + _random.Next(5))], [.. Enumerable.Range(30, 1 + _random.Next(5))]);
        }

        public void Tell()
        {
            _survivor = Begin(_here, island: 0, _isHereSealed);
            _absorbed = Begin(_there, island: 1, _isThereSealed);
            if (_isHereSealed)
                Approve();
            if (_random.Next(3) == 0)
                Wire("they meet");
            Scenes(_random.Next(5));
            if (_isThereSealed)
                Absorb();
            Scenes(_random.Next(12));
            Calm();
        }

        private Id128 Begin(int[] hosts, int island, bool isSealed)
        {
            var nodes = _flock.Start(hosts);
            Array.ForEach(nodes, node => node.Island = island);
            Check(() => _flock.IsAtOne(nodes) && nodes.All(node => node.Machine.Keys.Generation == 1), "at first");
            if (!isSealed)
                return 0;
            Assert.Null(_flock.Seal(nodes[0], (uint)hosts.Length, isSolo: hosts.Length == 1));
            Check(() => nodes.All(node => node.Machine.Sealing.Uuid != 0), "sealing");
            return nodes[0].Machine.Sealing.Uuid;
        }

        // Where nodes are approved here, those that are to come are, and what the other flock has ordered is over with it.
        private void Approve()
        {
            var (here, there) = (_flock.Nodes[0], _flock.Nodes[^1]);
            if (_isThereSealed && _random.Next(4) == 0)
                Say($"approve mode there: {Place(there, OrderKind.Admission, [1])}");
            if (_random.Next(4) != 0)
                return;
            Say($"approve mode here: {Place(here, OrderKind.Admission, [1])}");
            Run(TimeSpan.FromSeconds(1));
            Say($"approved: {Place(here, OrderKind.Approve, OrderNodes.Write([.. _flock.Nodes.Where(node => _there.Contains(HostOf(node))).Select(node => node.Id)]))}");
            Run(TimeSpan.FromSeconds(20));
        }

        private void Scenes(int count)
        {
            for (; count > 0; count--)
            {
                Scene();
                Run(_random.Next(4) == 0 ? _random.Next(TimeSpan.FromSeconds(60)) : _random.Next(TimeSpan.FromSeconds(3)));
            }
        }

        private void Scene()
        {
            var living = _flock.Living.Where(node => !node.IsFrozen).ToList();
            if (living.Count == 0)
                return;
            var chosen = living[_random.Next(living.Count)];
            switch (_random.Next(10))
            {
                case 0:
                    Say($"{HostOf(chosen)} dies");
                    chosen.IsDead = true;
                    break;
                case 1 or 2:
                    Say($"{HostOf(chosen)} restarts");
                    Restart(HostOf(chosen), chosen);
                    break;
                case 3:
                    Wire("healed");
                    break;
                case 4:
                    foreach (var node in _flock.Living)
                        node.Island = _random.Next(2);
                    Say("a split " + string.Join(' ', _flock.Living.Select(node => $"{HostOf(node)}:{node.Island}")));
                    break;
                case 5:
                    Say($"{HostOf(chosen)} freezes");
                    chosen.IsFrozen = true;
                    break;
                case 6:
                    Say("all thaw");
                    foreach (var node in _flock.Living)
                        node.IsFrozen = false;
                    break;
                case 7:
                    Say($"rotate at {HostOf(chosen)}: {Place(chosen, OrderKind.RotateKeys, [])}");
                    break;
                case 8:
                    Say("the power goes for all");
                    foreach (var node in living)
                        node.IsDead = true;
                    Run(TimeSpan.FromSeconds(2));
                    living.ForEach(node => Restart(HostOf(node), node));
                    break;
                default:
                    Say("nothing");
                    break;
            }
        }

        private void Absorb()
        {
            var payload = new byte[16];
            _survivor.Write(payload);
            if (!_flock.Living.Any(IsOfAbsorbed))
                Restart(_there[0], null);
            var node = _flock.Living.First(IsOfAbsorbed);
            node.IsFrozen = false;
            _mayMix = true;
            var problem = Place(node, OrderKind.Absorb, payload);
            Say($"absorb at {HostOf(node)}: {problem}");
            Assert.Null(problem);
            // The operator is told so once it is on disk.
            Run(TimeSpan.FromMilliseconds(10));
        }

        private void Calm()
        {
            _flock.Loss = 0;
            foreach (var node in _flock.Living)
                (node.Island, node.IsFrozen) = (0, false);
            foreach (var host in _here.Concat(_there).Where(host => !_flock.Living.Any(node => HostOf(node) == host)).ToList())
                Restart(host, null);
            Say("peace");
            Check(IsWhole, "one flock");
        }

        private bool IsWhole() => _flock.IsAtOne() && _flock.Living.All(node => node.Machine.Sealing.Uuid == _survivor && node.Machine.Keys.Next == 0)
            && _flock.Living.Select(node => (node.Machine.Orders.Digest, node.Machine.State.Gate.Ring.Active?.Id)).Distinct().Count() == 1;

        private void Run(TimeSpan span) => _flock.RunUntil(() => !Watch(), span);

        // Of two sealed flocks nobody is ever in the other's view.
        private bool Watch()
        {
            foreach (var node in _mayMix ? [] : _flock.Living)
            {
                if (node.View.Members.Any(member => _there.Contains(TestFlock.HostOf(member.Address)) != _there.Contains(HostOf(node))))
                    Fail($"{HostOf(node)} sees one of the other flock");
            }
            return true;
        }

        private void Check(Func<bool> condition, string what)
        {
            if (!_flock.RunUntil(() => Watch() && condition(), Patience))
                Fail(what);
        }

        private void Fail(string what) => Assert.Fail(
            $"seed {_seed}: {what}, {(ushort)_absorbed.Low:x4} into {(ushort)_survivor.Low:x4}\n{string.Join('\n', _lines)}\n{SealedFlock.Describe(_flock)}{string.Concat(_flock.Living.Select(node => $"\n{node.Self.Name} {(ushort)node.Machine.Sealing.Uuid.Low:x4} for {(ushort)node.Machine.Sealing.AbsorbedInto.Low:x4}"))}");

        private void Wire(string what)
        {
            Say(what);
            foreach (var node in _flock.Living)
                node.Island = 0;
        }

        private void Restart(int host, TestNode? was)
        {
            if (was is not null)
                was.IsDead = true;
            _flock.Start(host).Island = was?.Island ?? 0;
        }

        private bool IsOfAbsorbed(TestNode node) => node.Machine.Sealing.Uuid == _absorbed;

        private string? Place(TestNode at, OrderKind kind, byte[] payload) => SealedFlock.TryPlace(_flock, at, kind, payload);

        private void Say(string what) => _lines.Add($"{_flock.Now} {what}");

        private static int HostOf(TestNode node) => TestFlock.HostOf(node.Address);
    }
}
