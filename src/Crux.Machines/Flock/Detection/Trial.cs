namespace Crux.Machines.Flock.Detection;

/// <summary>
/// What is lost to and from a member that is not silent. With each answer it tells how many probes have come: so the loss on the way there is known,
/// and how many answers it has sent.
/// </summary>
/// <param name="each">The time that each probe stands for: a turn, shared among its probes.</param>
internal sealed class Trial(TimeSpan each)
{
    /// <summary>A verdict needs so long: it is the span of which a member that is well misses 40 % at most.</summary>
    public static readonly TimeSpan Length = TimeSpan.FromSeconds(4);

    /// <summary>One that is not decided by then ends.</summary>
    public static readonly TimeSpan MaxLength = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Who missed so much of it, on either way, is sick: half as much again as one that is well may miss, which 80 % loss takes 3 s for. Of a longer span it is
    /// the same part.
    /// </summary>
    public static readonly TimeSpan MostMissed = TimeSpan.FromSeconds(2.4);

    /// <summary>From this part of <see cref="EarlyProbes"/> on, each way, it is well, and need not be asked for longer.</summary>
    public const double Well = 0.5;

    /// <inheritdoc cref="Well"/>
    public const int EarlyProbes = 40;

    /// <summary>Where the controls answer no more than this part, nobody is found deaf: probes may be lost as they leave this node. 40 % loss each way leaves 36 %.</summary>
    public const double LeastEcho = 0.3;

    private Answer? _first;
    private Answer _last;
    private uint _answers;

    // The most probes that did not arrive between two answers.
    private long _outage;

    /// <summary>When it last answered.</summary>
    public Instant? AnsweredAt => _first is null ? null : _last.At;

    /// <summary>How many turns this node had heard when it did.</summary>
    public long EarsAt { get; private set; }

    /// <summary>Another member is on trial that hears well by its own word. Where no controls are left, that is the only sign that probes may be lost as they leave this node.</summary>
    public bool IsDisputed { get; set; }

    public TrialFinding Finding
    {
        get
        {
            if (_first is not { } first)
                return TrialFinding.Open;
            var span = _last.At - first.At;
            if (IsTooMuch(Probes - Heard, span) && (Controls.Part is { } echo ? echo > LeastEcho : !IsDisputed))
                return TrialFinding.Deaf;
            // Nothing is known of the way back while the way there is out: one outage of each would else count as a single long one.
            if (IsTooMuch((Probes - _outage) * MissingPart, span))
                return TrialFinding.Mute;
            var isPlainlyWell = Probes >= EarlyProbes && Heard >= Well * Probes && !SeemsMute;
            return isPlainlyWell || span >= Length ? TrialFinding.Cleared : TrialFinding.Open;
        }
    }

    public bool FindsSick => Finding is TrialFinding.Deaf or TrialFinding.Mute;

    /// <summary>So many of its answers are missing that it is not cleared early.</summary>
    public bool SeemsMute => Probes >= EarlyProbes && Probes * MissingPart > (1 - Well) * Probes;

    // The part of its answers lost on the way back; but as large a part as the controls left unanswered may have been lost at this node's door.
    private double MissingPart => Heard == 0 ? 0 : Controls.LeastPart - ((double)_answers / Heard);

    private Echo Controls => _first is { } first ? _last.Controls.Since(first.Controls) : default;

    private uint Probes => _first is { } first ? _last.Number - first.Number : 0;

    private uint Heard => _first is { } first ? (ushort)(_last.Heard - first.Heard) : 0u;

    public void OnAnswer(uint number, ushort heard, Instant now, long ears, Echo controls)
    {
        EarsAt = ears;
        _answers++;
        if (_first is not null && number <= _last.Number)
            return;
        _outage = Math.Max(_outage, (long)(number - _last.Number) - (ushort)(heard - _last.Heard));
        _last = new(number, heard, now, controls);
        // The first; or it has forgotten, and counts anew.
        if (_first is null || Heard > Probes)
            (_first, _answers, _outage) = (_last, 0, 0);
    }

    // Counted and not taken as a part of the span: while this node is deaf itself it asks seldom, and just then the subject may be well.
    private bool IsTooMuch(double lost, TimeSpan span) => each * lost is var missed && missed >= MostMissed && missed >= span * (MostMissed / Length);

    private readonly record struct Answer(uint Number, ushort Heard, Instant At, Echo Controls);
}
