using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Codec;

namespace Crux.Machines.Tests.Flock.Keys;

/// <summary>Nodes come and go while the operator turns keys, replaces the secret, and says whom to trust.</summary>
public sealed class KeyChaosStories
{
    /// <summary>Seeds of a long run; CRUX_CHAOS_SEEDS asks for more.</summary>
    private const int Seeds = 6;

    /// <summary>How long a flock that is left in peace may take: members that fell silent in a split are kept for a minute.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    /// <summary>Members show that they are by the flock's keys, or the operator has named them.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Whatever_the_operator_said_meanwhile_a_flock_left_in_peace_has_one_view_one_key_and_one_book_of_orders(bool namesMembers)
    {
        var seeds = int.TryParse(Environment.GetEnvironmentVariable("CRUX_CHAOS_SEEDS"), out var asked) ? asked : (int)Sweep.Seeds(Seeds);
        for (var seed = 1UL; seed <= (ulong)seeds; seed++)
            new Story(seed, namesMembers).Tell();
    }

    /// <summary>Found by its seed: a member that had heard only the second order gave the keys that both asked for to whom the first had shut out.</summary>
    [Fact]
    public void Two_that_are_revoked_half_a_second_apart_are_both_shut_out() => new Story(2040).Tell();

    /// <summary>
    /// Found by their seeds: one that left before the keys made after a power cut were in use never found the others again (1095); another never followed the
    /// leader, whose blob it had and did not look at (1097); a leader kept keys that were made before it was revoked itself (5027); three that had three keys in mind
    /// could not elect (5022); two of three voters were revoked at once, and nobody could say who votes (5170); and a node that was approved gave keys to a stranger
    /// with whom it had waited (200, 703); and the first keys after a power cut waited for a stranger to have them, who was to have none (486).
    /// </summary>
    [Theory]
    [InlineData(200)]
    [InlineData(486)]
    [InlineData(703)]
    [InlineData(1095)]
    [InlineData(1097)]
    [InlineData(5022)]
    [InlineData(5027)]
    [InlineData(5170)]
    public void A_story_that_ended_badly_once_ends_well(ulong seed) => new Story(seed).Tell();

    private sealed class Story
    {
        private readonly ulong _seed;
        private readonly bool _namesMembers;
        private readonly SeededRandom _random;
        private readonly TestFlock _flock;
        private readonly List<string> _lines = [];
        private readonly Dictionary<ulong, ulong> _counters = [];
        private readonly Dictionary<Id128, Instant> _minted = [];
        private readonly Dictionary<NodeId, Instant> _shutOut = [];
        private readonly SortedSet<int> _hosts = [];
        private readonly SortedSet<int> _strangers = [];
        private readonly SortedSet<int> _revoked = [];
        private readonly Dictionary<int, byte[]> _files = [];
        private readonly Dictionary<int, NodeId> _ids = [];
        private byte[] _secret = [.. Enumerable.Repeat((byte)7, 32)];
        private bool _approves;
        private bool _isSealed;
        private Id128 _uuid;
        private int _next = 1;

        public Story(ulong seed, bool namesMembers = false)
        {
            (_seed, _namesMembers, _random) = (seed, namesMembers, new SeededRandom(Mix.One(seed ^ 0xc4a05)));
            _flock = new TestFlock(seed) { Loss = _random.Next(3) == 0 ? _random.NextDouble() * 0.1 : 0 };
            _flock.Sniffer = (node, _, bytes) =>
            {
                var header = FrameHeader.Read(bytes);
                if (_counters.TryGetValue(header.Salt, out var last) && header.Counter <= last)
                    throw new InvalidOperationException($"{node.Self.Name} used counter {header.Counter} twice.");
                _counters[header.Salt] = header.Counter;
            };
        }

        public void Tell()
        {
            for (var count = 3 + _random.Next(6); count > 0; count--)
                Start(_next++);
            Check(() => _flock.IsAtOne() && _flock.Living.All(node => node.Machine.Keys.Generation == 1), "at first");
            _isSealed = _random.Next(8) != 0;
            if (_isSealed)
            {
                Assert.Null(_flock.Seal(_flock.Nodes[0], (uint)_hosts.Count));
                Check(() => _flock.Living.All(node => node.Machine.Sealing.Uuid != 0), "sealing");
                _uuid = _flock.Nodes[0].Machine.Sealing.Uuid;
                if (_random.Next(2) == 0)
                {
                    _approves = true;
                    if (_namesMembers)
                        SealedFlock.Approve(_flock, _flock.Nodes[0], [.. _hosts.Select(IdOf)]);
                    else
                        Place("approve mode", OrderKind.Admission, [1]);
                    Run(TimeSpan.FromSeconds(60));
                }
            }
            for (var round = 0; round < 3; round++)
            {
                for (var scenes = 3 + _random.Next(8); scenes > 0; scenes--)
                {
                    Scene();
                    Run(_random.Next(4) == 0 ? _random.Next(TimeSpan.FromSeconds(90)) : _random.Next(4) == 0 ? _random.Next(TimeSpan.FromSeconds(8)) : _random.Next(TimeSpan.FromSeconds(1)));
                }
                Calm(round);
                if (_random.Next(3) == 0)
                    ReplaceSecret();
            }
        }

        private void Scene()
        {
            var living = _flock.Living.Where(node => !node.IsFrozen).ToList();
            if (living.Count == 0)
                return;
            var chosen = living[_random.Next(living.Count)];
            var host = HostOf(chosen);
            switch (_random.Next(16))
            {
                case 0 when living.Count > 1:
                    Say($"{host} dies");
                    chosen.IsDead = true;
                    break;
                case 1:
                    Say($"{host} restarts");
                    chosen.IsDead = true;
                    Start(host);
                    break;
                case 2:
                    Say("a split");
                    foreach (var node in _flock.Living)
                        node.Island = _random.Next(2);
                    Say(string.Join(' ', _flock.Living.Select(node => $"{HostOf(node)}:{node.Island}")));
                    break;
                case 3:
                    Say("healed");
                    foreach (var node in _flock.Living)
                        node.Island = 0;
                    break;
                case 4 when living.Count > 1:
                    Say($"{host} freezes");
                    chosen.IsFrozen = true;
                    break;
                case 5:
                    Say("all thaw");
                    foreach (var node in _flock.Living)
                        node.IsFrozen = false;
                    break;
                case 6 or 7:
                    Place($"rotate at {host}", OrderKind.RotateKeys, _random.Next(3) == 0 ? OrderNodes.Write([living[_random.Next(living.Count)].Id]) : [], chosen);
                    break;
                case 8 or 9 when _isSealed && _flock.Living.All(node => node.Island == 0) && _revoked.Count < 2 && _hosts.Count - _revoked.Count > 4:
                    var thief = _hosts.Where(it => !_revoked.Contains(it)).ElementAt(_random.Next(_hosts.Count - _revoked.Count));
                    if (Place($"revoke {thief} at {host}", OrderKind.Revoke, OrderNodes.Write([IdOf(thief)]), chosen))
                        _revoked.Add(thief);
                    break;
                case 10 when _revoked.Count > 0 && _flock.Living.All(node => node.Island == 0) && _random.Next(2) == 0:
                    var back = _revoked.ElementAt(_random.Next(_revoked.Count));
                    if (Place($"approve {back} at {host}", OrderKind.Approve, OrderNodes.Write([IdOf(back)]), chosen))
                    {
                        _revoked.Remove(back);
                        // Its flock file may have been replaced since.
                        foreach (var node in _flock.Living.Where(node => HostOf(node) == back).ToList())
                            node.IsDead = true;
                        _files.Remove(back);
                        Start(back);
                        _shutOut.Remove(IdOf(back));
                    }
                    break;
                case 11 when _approves && _strangers.Count < 3:
                    Say($"stranger {100 + _next} comes");
                    _strangers.Add(100 + _next);
                    Start(100 + _next++);
                    break;
                case 12 when _strangers.Count > 0:
                    var guest = _strangers.ElementAt(_random.Next(_strangers.Count));
                    if (Place($"approve stranger {guest} at {host}", OrderKind.Approve, OrderNodes.Write([IdOf(guest)]), chosen))
                    {
                        _strangers.Remove(guest);
                        _hosts.Add(guest);
                        // Who is let in is given the flock file of today.
                        _files.Remove(guest);
                    }
                    break;
                case 13 when !_approves && _hosts.Count < 12:
                    Say($"{_next} comes");
                    Start(_next++);
                    break;
                case 14 when _flock.Living.Count() > 1:
                    Say($"{host} leaves");
                    _flock.Leave(chosen);
                    break;
                default:
                    Say("nothing");
                    break;
            }
        }

        private void Calm(int round)
        {
            _flock.Loss = 0;
            foreach (var node in _flock.Living)
                (node.Island, node.IsFrozen) = (0, false);
            foreach (var host in _hosts.Where(host => !_flock.Living.Any(node => HostOf(node) == host)).ToList())
                Start(host);
            Say("peace");
            // Where most voters are shut out or gone, only the operator can say who votes.
            if (!_flock.RunUntil(() => Watch() && IsWhole(), Patience))
            {
                foreach (var node in _flock.Living.Where(node => _hosts.Contains(HostOf(node)) && !_revoked.Contains(HostOf(node))).ToList())
                {
                    // Where all are gone who were members when approval began, whoever is left does not know who was, unless they were named.
                    var waiting = node.Machine.Keys.Pending.Select(pending => pending.Id).Where(id => _hosts.Any(host => IdOf(host) == id)).ToList();
                    if (waiting.Count > 0 && _approves && _namesMembers)
                        Fail("members wait that were named or approved");
                    if (waiting.Count > 0)
                        Place($"approve {waiting.Count} that wait", OrderKind.Approve, OrderNodes.Write(waiting), node);
                    if (node.Machine.PlanRefounding(_flock.Now).Terms is { } terms && Place($"refound at {HostOf(node)}", OrderKind.Refound, terms.ToPayload(), node))
                        break;
                }
            }
            Check(IsWhole, $"round {round}");
            Say("whole");
        }

        private bool IsWhole()
        {
            var members = _flock.Living.Where(node => _hosts.Contains(HostOf(node)) && !_revoked.Contains(HostOf(node))).ToList();
            if (!_flock.IsAtOne(members) || members.Select(node => node.Machine.Orders.Digest).Distinct().Count() > 1)
                return false;
            var active = members[0].Machine.State.Gate.Ring.Active;
            if (active is null || members.Exists(node => node.Machine.State.Gate.Ring.Active?.Id != active.Id || node.Machine.Keys.Next != 0))
                return false;
            // The key in use is one that whoever was shut out does not have.
            return _flock.Living.Except(members).All(node => node.Machine.State.Gate.Ring.Find(active.Id) is null);
        }

        private void ReplaceSecret()
        {
            var node = _flock.Living.First(node => _hosts.Contains(HostOf(node)) && !_revoked.Contains(HostOf(node)));
            var secret = new byte[32];
            _random.Fill(secret);
            var before = node.Machine.Keys.Generation;
            if (!Place("replace the secret", OrderKind.ReplaceSecret, node.Machine.OfferSecret(_flock.Now, secret)!.Payload.ToArray(), node))
                return;
            Check(() => IsWhole() && node.Machine.Keys.Generation > before, "secret replaced");
            _secret = secret;
            // Who is kept out still has the old file.
            Run(_random.Next(TimeSpan.FromSeconds(90)));
            foreach (var other in _flock.Living.Where(it => _strangers.Contains(HostOf(it))).ToList())
            {
                other.IsDead = true;
                Start(HostOf(other));
            }
            if (_random.Next(2) != 0)
                return;
            Say("the power goes for all");
            foreach (var other in _flock.Living.ToList())
                other.IsDead = true;
            Run(TimeSpan.FromSeconds(3));
            foreach (var host in _hosts.ToList())
                Start(host);
            Check(IsWhole, "after the power went");
        }

        private TestNode Start(int host)
        {
            if (host < 100 || !_strangers.Contains(host))
                _hosts.Add(host);
            // Members may keep their flock file; some get the new one all the same.
            if (!_files.TryGetValue(host, out var file) || _strangers.Contains(host) || _random.Next(3) == 0)
                _files[host] = file = _secret;
            Say($"start {host}");
            return _flock.Start(host, secret: file);
        }

        private bool Place(string what, OrderKind kind, byte[] payload, TestNode? at = null)
        {
            at ??= _flock.Living.First(node => !node.IsFrozen);
            if (_revoked.Contains(HostOf(at)) || _strangers.Contains(HostOf(at)))
                return false;
            var problem = SealedFlock.TryPlace(_flock, at, kind, payload);
            Say($"{what}: {problem}");
            return problem is null;
        }

        private void Run(TimeSpan span) => _flock.RunUntil(() => !Watch(), span);

        // When each generation was first seen, and when a leader knew of each node that it is shut out.
        private bool Watch()
        {
            foreach (var node in _flock.Living)
            {
                var ring = node.Machine.State.Gate.Ring;
                for (var i = 0; i < ring.Count; i++)
                    _minted.TryAdd(ring[i].Id.Check, _flock.Now);
                if (!node.IsFrozen && node.Machine.Fence is { IsMine: true } && !_revoked.Contains(HostOf(node)))
                {
                    foreach (var host in _revoked)
                    {
                        if (node.Machine.State.Admission.IsRevoked(IdOf(host)))
                            _shutOut.TryAdd(IdOf(host), _flock.Now);
                    }
                }
            }
            foreach (var node in _flock.Living)
            {
                var ring = node.Machine.State.Gate.Ring;
                for (var i = 0; i < ring.Count; i++)
                {
                    if (_shutOut.TryGetValue(node.Id, out var since) && _revoked.Contains(HostOf(node)) && _minted[ring[i].Id.Check] > since + TimeSpan.FromMilliseconds(20))
                        Fail($"{HostOf(node)} is revoked since {since} and has generation {ring[i].Id.Number} of {_minted[ring[i].Id.Check]}");
                    if (_strangers.Contains(HostOf(node)) && ring[i].Id.Lineage == _uuid)
                        Fail($"{HostOf(node)} was never approved and has generation {ring[i].Id.Number}");
                }
            }
            return true;
        }

        private void Check(Func<bool> condition, string what)
        {
            if (!_flock.RunUntil(() => Watch() && condition(), Patience))
                Fail(what);
        }

        private void Fail(string what) => Assert.Fail(
            $"seed {_seed}: {what}\n{string.Join('\n', _lines)}\nrevoked {string.Join(' ', _revoked)} strangers {string.Join(' ', _strangers)} approves {_approves} sealed {_isSealed}\n{SealedFlock.Describe(_flock)}");

        private void Say(string what) => _lines.Add($"{_flock.Now} {what}");

        private NodeId IdOf(int host) => _ids.TryGetValue(host, out var id) ? id : _ids[host] = NodeId.FromPublicKey(_flock.Signers.For((ulong)host).PublicKey.Span);

        private static int HostOf(TestNode node) => TestFlock.HostOf(node.Address);
    }
}
