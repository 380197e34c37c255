using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Picket;

namespace Crux.Hollow.Nodes;

/// <summary>The phases of one instance that has no process. How long each takes follows from its id.</summary>
internal sealed class HollowInstance
{
    private const int MinDelayMs = 100,
        MaxDelayMs = 1_000,
        FirstPort = 20_000;

    private readonly InstanceSpec _spec;
    private readonly int _number;
    private readonly TimeSpan _delay;
    private Instant _phaseEnds = Instant.Never,
        _leaseEnds;

    /// <param name="number">Unique on its node. It stands in for the pid, the uid and the port.</param>
    public HollowInstance(InstanceSpec spec, string node, int number, Instant leaseEnds, Instant now)
    {
        _spec = spec;
        _number = number;
        _leaseEnds = leaseEnds;
        Hash = BinaryPrimitives.ReadUInt32LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{node} {spec.Id}")));
        _delay = TimeSpan.FromMilliseconds(MinDelayMs + (Hash % (MaxDelayMs - MinDelayMs)));
        Tracked = Describe(InstancePhase.NoLease);
        Advance(now);
    }

    /// <summary>Of its node and its id.</summary>
    public uint Hash { get; }

    public TrackedInstance Tracked { get; private set; }

    public InstancePhase Phase => Tracked.Status.Phase;

    public int Lapses { get; private set; }

    /// <summary>When <see cref="Advance"/> has something to do.</summary>
    public Instant Due => NeedsLease ? Instant.Min(_phaseEnds, _leaseEnds) : _phaseEnds;

    private bool NeedsLease => _spec.Exclusive && Phase is InstancePhase.Starting or InstancePhase.Serving;

    public void ExtendLease(Instant until) => _leaseEnds = Instant.Max(_leaseEnds, until);

    public void Stop(Instant now) => Enter(InstancePhase.Stopping, now + _delay);

    /// <summary>Returns whether the phase has changed.</summary>
    public bool Advance(Instant now)
    {
        var before = Phase;
        if (NeedsLease && now >= _leaseEnds)
        {
            Lapses++;
            Enter(InstancePhase.NoLease, Instant.Never);
        }
        else if (Phase == InstancePhase.NoLease && (!_spec.Exclusive || now < _leaseEnds))
        {
            Enter(InstancePhase.Starting, now + _delay);
        }
        else if (now >= _phaseEnds)
        {
            Enter(Phase == InstancePhase.Starting ? InstancePhase.Serving : InstancePhase.Stopped, Instant.Never);
        }
        return Phase != before;
    }

    private void Enter(InstancePhase phase, Instant until)
    {
        _phaseEnds = until;
        Tracked = Describe(phase);
    }

    private TrackedInstance Describe(InstancePhase phase)
    {
        var status = new InstanceStatus
        {
            Id = _spec.Id,
            Instance = _spec.Instance,
            Index = _spec.Index,
            Phase = phase,
            Pid = phase is InstancePhase.NoLease or InstancePhase.Stopped ? 0 : _number,
            Ports = { _spec.Ports.ToDictionary(port => port.Name, _ => FirstPort + _number) },
            StartedUnixMs = Tracked?.Status.StartedUnixMs ?? DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            FilesDigest = _spec.FilesDigest,
        };
        var state = new InstanceState
        {
            Phase = phase,
            Pid = status.Pid,
            User = (uint)_number,
            Runs = 1,
            Ports = { status.Ports },
        };
        return new TrackedInstance(new InstanceView { Spec = _spec, State = state }, status, RegistersItself: false);
    }
}
