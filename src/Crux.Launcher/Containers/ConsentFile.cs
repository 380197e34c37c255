using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>The file in which a machine's administrator allows mounts, devices, capabilities and published ports.</summary>
/// <remarks>Thread-safe. It counts only if nobody else can change it, so the node can't widen what its launcher allows.</remarks>
/// <param name="path">Null or empty for <see cref="DefaultPath"/>, which may be missing.</param>
public sealed class ConsentFile(string? path)
{
    public const string DefaultPath = "/etc/crux/consent";

    private const int MaxBytes = 64 * 1024;
    private const UnixFileMode OthersWrite = UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;

    private volatile Consent? _last;

    public string Location { get; } = string.IsNullOrEmpty(path) ? DefaultPath : Path.GetFullPath(path);

    /// <summary>What it said at the last <see cref="Refresh"/>, and what the machine's firewall allowed then.</summary>
    public Consent Last => _last ??= ReadWithFirewall();

    /// <summary>Returns whether <see cref="Last"/> has changed.</summary>
    public bool Refresh() => Last is var before && !(_last = ReadWithFirewall()).Equals(before);

    public Consent Read()
    {
        if (string.IsNullOrEmpty(path) && !File.Exists(Location))
            return new();
        try
        {
            // Whoever could replace a link on the way could choose the file, so the path as written must be safe too.
            var real = Libc.RealPath(Location) ?? throw new IOException("It does not exist.");
            if ((FindChangeable(Location) ?? FindChangeable(real)) is { } open)
                throw new IOException($"Another user can change {open}. Give it to root, and run 'chmod go-w' on it.");
            return new FileInfo(real).Length <= MaxBytes
                ? ConsentRules.Parse(File.ReadAllText(real), Location)
                : throw new IOException($"It is larger than {MaxBytes / 1024} KiB.");
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return new() { Problem = $"The consent file {Location} is ignored. {problem.Message}" };
        }
    }

    private Consent ReadWithFirewall()
    {
        var consent = Read();
        if (!MachineFirewall.DropsByDefault())
            consent.Grants.Add(PortConsent.All);
        return consent;
    }

    private static string? FindChangeable(string file)
    {
        for (var place = file; place is not null; place = Path.GetDirectoryName(place))
        {
            var (owner, mode) = (Libc.OwnerOf(place), File.GetUnixFileMode(place));
            var isShared = (mode & OthersWrite) != 0 && (place == file || !mode.HasFlag(UnixFileMode.StickyBit));
            if (isShared || (owner != 0 && owner != Libc.EffectiveUser()))
                return place;
        }
        return null;
    }
}
