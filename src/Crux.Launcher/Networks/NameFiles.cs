using System.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Networks;

/// <summary>The files with which a program in a private network resolves names.</summary>
public static class NameFiles
{
    public const string Hosts = "/etc/hosts",
        Resolver = "/etc/resolv.conf";

    /// <summary>Each file in the instance's folder, with the path at which the program sees it.</summary>
    public static (string Source, string Target)[] Of(InstanceFolder folder) =>
        [(Path.Combine(folder.Root, "hosts"), Hosts), (Path.Combine(folder.Root, "resolv.conf"), Resolver)];

    /// <summary>Writes both from the machine's files of today. No process of the instance may be running.</summary>
    public static void Write(InstanceFolder folder, InstanceSpec spec, PrivateNetwork network)
    {
        foreach (var (source, target) in Of(folder))
        {
            var text = target == Hosts ? HostsOf(spec, network) : NetworkLayout.ResolverSettings(ReadLines(target));
            // A restart must not need disk space.
            if (!File.Exists(source) || File.ReadAllText(source) != text)
                File.WriteAllText(source, text);
        }
    }

    /// <summary>Puts the network's present names into the hosts file of an instance that may be running.</summary>
    public static void Refresh(InstanceFolder folder, InstanceSpec spec, PrivateNetwork network)
    {
        var path = Of(folder).First(file => file.Target == Hosts).Source;
        if (!File.Exists(path))
            return;
        // The file is mounted, so a rename would not reach the program. It is not truncated, so that no lookup finds it empty.
        var (old, text) = (File.ReadAllBytes(path), Encoding.UTF8.GetBytes(HostsOf(spec, network)));
        byte[] padded = [.. text, .. Enumerable.Repeat((byte)'\n', Math.Max(0, old.Length - text.Length))];
        if (padded.SequenceEqual(old))
            return;
        using var file = Libc.Open(path, Libc.WriteOnly);
        RandomAccess.Write(file, padded, 0);
    }

    /// <summary>No lines if the file is missing, or is a link that leads nowhere.</summary>
    public static string[] ReadLines(string path)
    {
        try
        {
            return File.ReadAllLines(path);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static string HostsOf(InstanceSpec spec, PrivateNetwork network)
    {
        var hostName = spec.Image ? NetworkLayout.HostNameOf(spec) : System.Net.Dns.GetHostName();
        return NetworkLayout.Hosts(network.Owner, hostName, $"{network.Address}", ReadLines(Hosts));
    }
}
