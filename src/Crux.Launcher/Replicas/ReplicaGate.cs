using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Replicas;

/// <summary>Decides which processes may have a replicated folder, and knows those that have one.</summary>
/// <remarks>
/// Thread-safe. It never waits for a copy's disk or for an instance's lock, so it works while a copy is frozen.
/// A process is admitted before it runs its program. So either it is refused, or the next pause or eviction reaches it.
/// </remarks>
public sealed class ReplicaGate(VolumeStore volumes)
{
    /// <summary>For so long after its start, a program may still be setting up its folder.</summary>
    private const int SetupMs = 120_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _admittedAtMs = [];
    private readonly Dictionary<string, FolderAccess> _access = [];
    private readonly Dictionary<IFolderUser, string[]> _users = [];
    private readonly HashSet<string> _frozen = [];
    private readonly HashSet<IFolderUser> _paused = [];
    private IReadOnlyList<string> _doubted = [];

    /// <summary>Those of which the node has a copy.</summary>
    public List<string> Owners
    {
        get
        {
            lock (_gate)
                return [.. _access.Keys];
        }
    }

    public bool HasCopy(string owner)
    {
        lock (_gate)
            return _access.ContainsKey(owner);
    }

    /// <summary>Whether the owner's copy is ready and not frozen.</summary>
    public bool IsReadable(string owner)
    {
        lock (_gate)
            return IsOpen(owner) && !_frozen.Contains(owner);
    }

    /// <summary>Whether an instance's next process must wait, because it would be refused.</summary>
    public bool Holds(InstanceSpec spec) => FindRefusal(spec.VolumeOwners, spec.ReplicatedOwners) is not null;

    /// <exception cref="InstanceRefusedException">The instance can't have one of its folders now.</exception>
    public void Demand(InstanceSpec spec) => Demand(spec.VolumeOwners, spec.ReplicatedOwners);

    /// <param name="replicated">Those that must be on a copy.</param>
    /// <exception cref="InstanceRefusedException">One of the folders can't be used now.</exception>
    public void Demand(IEnumerable<string> owners, IEnumerable<string> replicated)
    {
        if (FindRefusal(owners, replicated) is { } refusal)
            throw new InstanceRefusedException(refusal);
    }

    /// <summary>As <see cref="Demand(InstanceSpec)"/>. Call <see cref="Release"/> when the processes have ended.</summary>
    public void Admit(IFolderUser user, IEnumerable<string> owners, IEnumerable<string> replicated)
    {
        lock (_gate)
        {
            Demand(owners, replicated);
            if (owners.Where(IsOpen).ToArray() is not [_, ..] open)
                return;
            _users[user] = open;
            foreach (var owner in user is FolderProgram ? [] : open)
                _admittedAtMs[owner] = Libc.BootMs;
        }
    }

    /// <summary>Call it before a further process joins a user. Its start would wait for the frozen disk.</summary>
    /// <exception cref="InstanceRefusedException">The user is paused.</exception>
    public void DemandRunning(IFolderUser user)
    {
        lock (_gate)
        {
            if (_paused.Contains(user))
                throw new InstanceRefusedException(
                    "the instance is paused, because its volume has lost its other copy"
                );
        }
    }

    /// <summary>Takes over the processes of an earlier launcher, which may have paused them.</summary>
    public void Adopt(IFolderUser user, InstanceSpec spec)
    {
        lock (_gate)
        {
            if (spec.VolumeOwners.Where(volumes.IsMounted).ToArray() is not [_, ..] mounted)
                return;
            _users[user] = mounted;
            _paused.Add(user);
        }
    }

    public void Release(IFolderUser user)
    {
        lock (_gate)
        {
            _users.Remove(user);
            _paused.Remove(user);
        }
    }

    /// <param name="access">Null if the node has no copy.</param>
    internal void Set(string owner, FolderAccess? access)
    {
        lock (_gate)
        {
            if (access is { } value)
                _access[owner] = value;
            else
                _access.Remove(owner);
            if (access is null or FolderAccess.Closed)
                _admittedAtMs.Remove(owner);
        }
    }

    /// <summary>Whether an instance has started on the folder a short time ago.</summary>
    internal bool HasNewUser(string owner)
    {
        lock (_gate)
            return _admittedAtMs.TryGetValue(owner, out var atMs) && Libc.BootMs < atMs + SetupMs;
    }

    /// <summary>Pauses the users of these folders and of the doubted ones, and lets all others go on.</summary>
    internal void Pause(IEnumerable<string> frozen)
    {
        lock (_gate)
        {
            _frozen.Clear();
            _frozen.UnionWith(frozen);
            PauseUsers();
        }
    }

    /// <summary>The same for the folders that may have lost their place while the machine stood still.</summary>
    internal void Doubt(IReadOnlyList<string> owners)
    {
        lock (_gate)
        {
            _doubted = owners;
            PauseUsers();
        }
    }

    /// <summary>Evicts a folder's users, and returns whether it had any.</summary>
    internal bool Evict(string owner, Func<IFolderUser, bool>? only = null)
    {
        lock (_gate)
        {
            var users = _users.Where(it => it.Value.Contains(owner)).Select(it => it.Key).ToList();
            foreach (var user in users.Where(only ?? (_ => true)))
                user.Evict();
            return users.Count > 0;
        }
    }

    private void PauseUsers()
    {
        foreach (var (user, owners) in _users)
        {
            if (_frozen.Overlaps(owners) || _doubted.Any(owners.Contains))
            {
                _paused.Add(user);
                user.SetPaused(true);
            }
            else if (_paused.Remove(user))
            {
                user.SetPaused(false);
            }
        }
    }

    private bool IsOpen(string owner) => _access.GetValueOrDefault(owner) != FolderAccess.Closed;

    private string? FindRefusal(IEnumerable<string> owners, IEnumerable<string> replicated)
    {
        lock (_gate)
        {
            // Without a plain folder, a start would create an empty one in the place of the data.
            var closed = owners.Where(owner =>
                _access.ContainsKey(owner) && !IsOpen(owner) && !volumes.HasPlain(owner)
            );
            if (replicated.Where(owner => !IsOpen(owner)).Concat(closed).FirstOrDefault() is { } unready)
                return $"This node's copy of {unready} is not ready. See 'crux volume ls'.";
            if (owners.FirstOrDefault(owner => _access.GetValueOrDefault(owner) == FolderAccess.Sealed) is { } leaving)
                return $"The volumes of {leaving} are giving up their second copy.";
            return owners.FirstOrDefault(owner => IsOpen(owner) && _frozen.Contains(owner)) is { } frozen
                ? $"This node's copy of {frozen} has lost the other, and waits for the flock's decision."
                : null;
        }
    }
}
