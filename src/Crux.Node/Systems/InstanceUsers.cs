using System.Collections.Concurrent;
using System.Globalization;
using Crux.Node.Security;

namespace Crux.Node.Systems;

/// <summary>The uids that instances run as, and the one name that each may use on this node.</summary>
/// <remarks>Thread-safe. A uid of the reserved range has no operator role, and no name until it is granted one.</remarks>
public sealed class InstanceUsers
{
    /// <summary>The range begins with single uids. The rest is blocks, each for one container or for the volumes of one instance.</summary>
    public const uint BlockSize = 1 << 16, Singles = 64 * BlockSize;

    // Above the default ranges of sssd and of container runtimes, and below 2^31.
    private static readonly (uint First, uint Count) Wide = (0x7800_0000, 0x07FE_0000);

    // For user namespaces with 65,536 ids. systemd leaves these unassigned.
    private static readonly (uint First, uint Count) Narrow = (60_706, 478);

    private static readonly Lazy<(uint First, uint Count)> Mapped = new(FindRange);

    private readonly ConcurrentDictionary<uint, string> _names = new();
    private readonly ConcurrentDictionary<uint, bool> _confined = new();

    /// <summary>The reserved uids. The count is 0 in a user namespace that maps none of them.</summary>
    public static (uint First, uint Count) Range => Mapped.Value;

    /// <summary>Whether <paramref name="user"/> is reserved for instances.</summary>
    public static bool IsInstance(uint user) => user >= Narrow.First && user != Posix.EffectiveUser && user - Range.First < Range.Count;

    /// <summary>Whether <paramref name="user"/> is in one of the blocks.</summary>
    public static bool IsInBlock(uint user) => user - Range.First >= Singles && user - Range.First < Range.Count;

    /// <summary>The uid that names the instance to which <paramref name="user"/> belongs: the first of its block, or itself.</summary>
    public static uint OwnerOf(uint user) => IsInBlock(user) ? user - (user % BlockSize) : user;

    /// <summary>Lets <paramref name="user"/> use <paramref name="instance"/> as its name.</summary>
    /// <param name="isConfined">Whether it needs a rule to call a service outside its horde.</param>
    public void Grant(uint user, string instance, bool isConfined = false)
    {
        // First, so that it never has the name without the limit.
        _confined[user] = isConfined;
        _names[user] = instance;
    }

    /// <summary>Takes the name of <paramref name="user"/> away.</summary>
    public void Revoke(uint user)
    {
        _names.TryRemove(user, out _);
        _confined.TryRemove(user, out _);
    }

    internal bool IsConfined(uint user) => _confined.TryGetValue(user, out var own) ? own : _confined.GetValueOrDefault(OwnerOf(user));

    internal string? HordeOf(uint user) => _names.TryGetValue(user, out var own) || _names.TryGetValue(OwnerOf(user), out own) ? HordeNames.HordeOf(own) : null;

    internal string? FindProblem(uint user, string name)
    {
        if (!_names.TryGetValue(user, out var own) && !_names.TryGetValue(OwnerOf(user), out own))
            return $"User {user} is reserved for instances, and this node runs no instance as that user.";
        return own == name || (InstanceName.TryParse(name, out var parsed, out _) && parsed.ToString() == own)
            ? null
            : $"This process was started as '{own}' and may not use the name '{name}'. Publish and run it under the name that it registers.";
    }

    private static (uint First, uint Count) FindRange()
    {
        const string Map = "/proc/self/uid_map";
        if (!File.Exists(Map))
            return Wide;
        var mapped = File.ReadAllLines(Map)
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(field => long.Parse(field, CultureInfo.InvariantCulture)).ToArray())
            .ToList();
        return new[] { Wide, Narrow }.FirstOrDefault(range => mapped.Any(line => line[0] <= range.First && range.First + range.Count <= line[0] + line[2]));
    }
}
