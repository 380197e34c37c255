using System.Collections.Concurrent;
using Crux.Linux;

namespace Crux.Node.Systems;

/// <summary>The uids that instances run as, and the one name that each may use on this node.</summary>
/// <remarks>Thread-safe. A uid of the reserved range has no operator role, and no name until it is granted one.</remarks>
public sealed class InstanceUsers
{
    private readonly ConcurrentDictionary<uint, string> _names = new();
    private readonly ConcurrentDictionary<uint, bool> _confined = new();
    private readonly ConcurrentDictionary<uint, bool> _oneOff = new();

    /// <summary>Lets <paramref name="user"/> use <paramref name="instance"/> as its name.</summary>
    /// <param name="isConfined">Whether it needs a rule to call a service outside its horde.</param>
    /// <param name="isOneOff">Whether it may only call and read under that name, and not serve.</param>
    public void Grant(uint user, string instance, bool isConfined = false, bool isOneOff = false)
    {
        // First, so that it never has the name without the limit.
        _confined[user] = isConfined;
        _oneOff[user] = isOneOff;
        _names[user] = instance;
    }

    /// <summary>Takes the name of <paramref name="user"/> away.</summary>
    public void Revoke(uint user)
    {
        _names.TryRemove(user, out _);
        _confined.TryRemove(user, out _);
        _oneOff.TryRemove(user, out _);
    }

    internal bool IsOneOff(uint user) =>
        _oneOff.TryGetValue(user, out var own) ? own : _oneOff.GetValueOrDefault(ReservedUsers.OwnerOf(user));

    internal bool IsConfined(uint user) =>
        _confined.TryGetValue(user, out var own) ? own : _confined.GetValueOrDefault(ReservedUsers.OwnerOf(user));

    internal string? HordeOf(uint user) =>
        _names.TryGetValue(user, out var own) || _names.TryGetValue(ReservedUsers.OwnerOf(user), out own)
            ? HordeNames.HordeOf(own)
            : null;

    internal string? FindProblem(uint user, string name)
    {
        if (!_names.TryGetValue(user, out var own) && !_names.TryGetValue(ReservedUsers.OwnerOf(user), out own))
            return $"User {user} is reserved for instances, and this node runs no instance as that user.";
        return own == name || (InstanceName.TryParse(name, out var parsed, out _) && parsed.ToString() == own)
            ? null
            : $"This process was started as '{own}' and may not use the name '{name}'. Publish and run it under the name that it registers.";
    }
}
