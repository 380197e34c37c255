using System.Text;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Networks;

/// <summary>Runs the program nft in the calling thread's network namespace.</summary>
internal static class Nft
{
    private const string Program = "nft";

    public static bool IsInstalled => Spawner.FindTool(Program) is not null;

    /// <summary>Applies a script as one transaction.</summary>
    /// <exception cref="IOException">It fails.</exception>
    public static void Apply(string script)
    {
        if (Run(["-f", "-"], script) is (false, var output))
            throw new IOException($"nft refuses Crux's firewall rules: {output.Split('\n')[0]}");
    }

    /// <summary>The output of <c>nft list</c>; null if it fails.</summary>
    public static string? List(params string[] what) =>
        Run(["list", .. what], "") is (true, var output) ? output : null;

    /// <summary>All tables, without the elements of their sets; null if that fails.</summary>
    public static string? ListRuleset() =>
        Run(["--terse", "list", "ruleset"], "") is (true, var output) ? output : null;

    /// <summary>The table "filter" of the iptables that don't use nftables; null if it can't be read.</summary>
    public static string? ListLegacyFilter()
    {
        var path = Spawner.FindTool("iptables-legacy-save") ?? Spawner.FindTool("iptables-save");
        return path is not null && Run(path, ["-t", "filter"], "") is (true, var output) ? output : null;
    }

    /// <summary>Changes with every transaction of any program. It is much cheaper than a listing.</summary>
    public static uint ReadGeneration()
    {
        const ushort GetGeneration = (10 << 8) | 16,
            Id = 1,
            HeadBytes = 4;
        using var kernel = new Netlink(Netlink.Netfilter);
        var generation = 0u;
        kernel.Ask(new NetlinkMessage(GetGeneration, 0, new byte[HeadBytes]), "read the firewall's generation", reply =>
            generation = BitConverter.ToUInt32(NetlinkMessage.Find(reply[HeadBytes..], Id))
        );
        return generation;
    }

    private static (bool Succeeded, string Output) Run(string[] arguments, string script)
    {
        var path = Spawner.FindTool(Program)
            ?? throw new IOException("The program nft is missing. Run 'apt-get install nftables'.");
        return Run(path, arguments, script);
    }

    private static (bool Succeeded, string Output) Run(string path, string[] arguments, string script)
    {
        var (input, output) = (Libc.CreatePipe(), Libc.CreatePipe());
        using SafeFileHandle inReader = input.Reader,
            inWriter = input.Writer,
            outReader = output.Reader,
            outWriter = output.Writer;
        var pid = Spawner.Start([path, .. arguments], [], new(outWriter, Input: inReader));
        inReader.Dispose();
        outWriter.Dispose();
        string text;
        int status;
        try
        {
            // nft reads all of its input before it writes.
            using (var stream = new FileStream(inWriter, FileAccess.Write, bufferSize: 0))
                stream.Write(Encoding.ASCII.GetBytes(script));
            using var reader = new StreamReader(new FileStream(outReader, FileAccess.Read, bufferSize: 0));
            text = reader.ReadToEnd();
        }
        finally
        {
            Libc.WaitPid(pid, out status, 0);
        }
        return (status == 0, text);
    }
}
