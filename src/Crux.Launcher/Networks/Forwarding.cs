using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Launcher.Networks;

/// <summary>Turns IPv4 forwarding on for single interfaces while private networks need it, and off again afterwards.</summary>
/// <remarks>Not thread-safe. The machine's own setting <c>ip_forward</c> is never changed.</remarks>
internal sealed class Forwarding(string folder)
{
    private const string Settings = "/proc/sys/net/ipv4/conf";

    private readonly string _path = Path.Combine(folder, "network1");
    private StoredNetwork? _stored;

    /// <summary>Whether the launcher has changed this network since the machine started, and not undone that.</summary>
    public bool IsInUse => _stored is not null;

    /// <summary>The interfaces that forward only because of Crux.</summary>
    public IReadOnlyList<string> Switched => [.. _stored?.Forwarding ?? []];

    /// <summary>Whether the operator or another program, such as Docker, has made the machine a router.</summary>
    public static bool IsWantedByOthers => IsOn("all");

    /// <summary>Whether any launcher has a private network on this machine.</summary>
    public static bool HasInstanceLinks => Interfaces().Any(Links.IsOwn);

    public static void Set(string name, string setting, bool isOn) =>
        Cgroup.TryWrite($"{Settings}/{name}/{setting}", isOn ? "1" : "0");

    /// <summary>Reads what an earlier launcher has changed.</summary>
    public void Load()
    {
        if (!File.Exists(_path))
            return;
        var (stored, fresh) = (StoredNetwork.Parser.ParseFrom(File.ReadAllBytes(_path)), Fresh());
        _stored =
            (stored.Version, stored.BootId, stored.Namespace) == (fresh.Version, fresh.BootId, fresh.Namespace)
                ? stored
                : null;
    }

    /// <summary>Records which interfaces <see cref="TurnOn"/> will change. Call it before any change of the network.</summary>
    public void Plan()
    {
        var off = Interfaces().Where(name => !Links.IsOwn(name) && !IsOn(name) && name.All(IsSafe));
        var next = Fresh();
        if (!IsWantedByOthers)
            next.Forwarding.AddRange(Switched.Intersect(Interfaces()).Union(off).Order(StringComparer.Ordinal));
        if (!next.Equals(_stored))
            DurableFile.Replace(_path, next.ToByteArray());
        _stored = next;

        // The name goes into a rule.
        static bool IsSafe(char c) => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '@' or '+';
    }

    /// <summary>Call it once the firewall keeps <see cref="Switched"/> from routing for others.</summary>
    public void TurnOn()
    {
        foreach (var name in Interfaces().Where(Links.IsOwn).Concat(Switched).Where(name => !IsOn(name)))
            Set(name, "forwarding", true);
    }

    public void TurnOff()
    {
        foreach (var name in IsWantedByOthers ? [] : Switched)
            Set(name, "forwarding", false);
    }

    /// <summary>Call it when all changes are undone.</summary>
    public void Forget()
    {
        File.Delete(_path);
        _stored = null;
    }

    private static IEnumerable<string> Interfaces() =>
        Directory
            .GetDirectories(Settings)
            .Select(path => Path.GetFileName(path))
            .Where(name => name is not ("all" or "default" or "lo"));

    private static bool IsOn(string name)
    {
        try
        {
            return !File.ReadAllText($"{Settings}/{name}/forwarding").StartsWith('0');
        }
        catch (IOException)
        {
            // It has just gone, and needs no change.
            return true;
        }
    }

    private static StoredNetwork Fresh()
    {
        using var own = NetworkNamespace.OfThisThread();
        return new()
        {
            Version = Wire.Version,
            BootId = ProcessStat.BootId,
            Namespace = NetworkNamespace.InodeOf(own),
        };
    }
}
