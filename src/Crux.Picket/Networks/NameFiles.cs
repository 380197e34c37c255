using Crux.Picket.Launching;

namespace Crux.Picket.Networks;

/// <summary>The files with which a program in a private network resolves names.</summary>
internal static class NameFiles
{
    public const string Hosts = "/etc/hosts", Resolver = "/etc/resolv.conf";

    /// <summary>Each file in the instance's folder, with the path at which the program sees it.</summary>
    public static (string Source, string Target)[] Of(InstanceFolder folder) =>
        [(Path.Combine(folder.Root, "hosts"), Hosts), (Path.Combine(folder.Root, "resolv.conf"), Resolver)];

    /// <summary>Writes both from the machine's files of today. No process of the instance may be running.</summary>
    public static void Write(InstanceFolder folder, InstanceSpec spec, PrivateNetwork network)
    {
        var hostName = spec.Image ? NetworkLayout.HostNameOf(spec) : System.Net.Dns.GetHostName();
        foreach (var (source, target) in Of(folder))
        {
            var machine = ReadLines(target);
            var text = target == Hosts
                ? NetworkLayout.Hosts(network.Owner, hostName, $"{network.Address}", machine)
                : NetworkLayout.ResolverSettings(machine);
            // A restart must not need disk space.
            if (!File.Exists(source) || File.ReadAllText(source) != text)
                File.WriteAllText(source, text);
        }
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
}
