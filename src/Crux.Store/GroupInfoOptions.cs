namespace Crux.Store;

/// <summary>The timing of group info. The defaults suit production; tests shorten them.</summary>
public sealed record GroupInfoOptions
{
    /// <summary>Time between two heartbeats of the leader. Default 500 ms.</summary>
    public TimeSpan HeartbeatPeriod { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>A follower starts an election after one to two times this much silence. Default 1.5 s.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(1500);

    /// <summary>A keeper that is silent for this long is replaced. Default 60 s.</summary>
    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>How long a call retries before it throws. Default 8 s.</summary>
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromSeconds(8);

    /// <summary>The log is compacted when it has grown by this much, and by at least the size of its snapshot. Default 4 MiB.</summary>
    public int CompactAfterBytes { get; init; } = 4 << 20;

    /// <summary>How many revisions a watch can go back. Default 4,096.</summary>
    public int HistoryRevisions { get; init; } = 4096;

    /// <summary>How often a keeper verifies its log file. Default 1 h.</summary>
    public TimeSpan VerifyPeriod { get; init; } = TimeSpan.FromHours(1);

    /// <summary>A Raft message is closed when it holds this much of entries or of a snapshot.</summary>
    internal int MessageBytes { get; init; } = 1 << 20;

    /// <summary>In a flock with more nodes, only the leader connects to etcd, and the others call it through that.</summary>
    internal int MaxEtcdClients { get; init; } = 100;

    /// <summary>A learner that comes no closer to catching up for this long is removed, and another node is tried.</summary>
    internal TimeSpan GiveUpAfter { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Starts and elections take a moment, so a silence shorter than this gives no warning.</summary>
    internal TimeSpan WarnAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How many results are remembered for retried writes.</summary>
    internal const int Receipts = 8192;
}
