namespace Crux.Khan.Model;

/// <summary>What the lines <c>snapshot</c> and <c>before snapshot</c> say. None of it is part of a service's digest.</summary>
public sealed record SnapshotSettings
{
    /// <summary>That of a block without those lines.</summary>
    public static SnapshotSettings Default { get; } = new();

    /// <summary>Null for that of the backup target.</summary>
    public Schedule? Schedule { get; init; }

    /// <summary>How many snapshots of each instance stay; 0 for all.</summary>
    public int Keep { get; init; }

    /// <summary><c>snapshot never</c>: the data needs no backup, so nothing warns of its lack.</summary>
    public bool IsUnwanted { get; init; }

    /// <summary>How long the instance may be frozen. With zero it is not frozen.</summary>
    /// <remarks>The default is short, because nobody has asked for that snapshot.</remarks>
    public TimeSpan FreezeLimit { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Runs inside the instance before each snapshot; empty for none.</summary>
    public IReadOnlyList<string> Command { get; init; } = [];

    /// <summary>How long <see cref="Command"/> may take.</summary>
    public TimeSpan CommandLimit { get; init; } = TimeSpan.FromMinutes(30);
}
