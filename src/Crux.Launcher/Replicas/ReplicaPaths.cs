using System.Security.Cryptography;
using System.Text;
using Crux.Linux;

namespace Crux.Launcher.Replicas;

/// <summary>Where the files of one copy are. See docs/reference/formats.md.</summary>
/// <param name="Launcher">The launcher's folder.</param>
/// <param name="Owner">"API.INDEX".</param>
internal sealed record ReplicaPaths(string Launcher, string Owner)
{
    /// <summary>On the node's disk.</summary>
    public string Folder => Path.Combine(AllIn(Launcher), Owner);

    /// <summary>What <see cref="Folder"/> is called until it is complete.</summary>
    public string Creating => Folder + "@new";

    /// <summary>What <see cref="Folder"/> is called while its export is put into use.</summary>
    public string Leaving => Folder + "@leaving";

    public string Record => Path.Combine(Folder, Names.Record);

    /// <summary>The files of the last pass of an import or an export.</summary>
    public string Listing => Path.Combine(Folder, "listing");

    /// <summary>Where the file system is mounted.</summary>
    public string Root => Path.Combine(Folder, "mount");

    /// <summary>What appears as the owner's folder. A file system has content if this exists.</summary>
    public string Content => Path.Combine(Root, "content-v1");

    /// <summary>What becomes <see cref="Content"/> by a rename.</summary>
    public string NextContent => Path.Combine(Root, "next");

    public string Trash => Path.Combine(Root, "trash");

    /// <summary>DRBD's name for the copy. An owner may be too long for one.</summary>
    public string Resource => $"crux-{TagOf($"{Launcher}\n{Owner}", bytes: 8)}";

    /// <summary>What must not outlive a reboot.</summary>
    public string Run => Path.Combine(RunOf(Launcher), Owner);

    public string State => Path.Combine(Run, "state");

    public string Permit => Path.Combine(Run, "permit");

    public string Config => Path.Combine(Run, "drbd.conf");

    public string Handler => Path.Combine(Run, "fence-peer");

    public static string AllIn(string launcher) => Path.Combine(launcher, "volumes", ".copies-v1");

    /// <summary>Its name changes with each boot, in case <c>/run</c> is no tmpfs.</summary>
    public static string RunOf(string launcher) =>
        $"/run/crux-copies/{TagOf($"{launcher}\n{ProcessStat.BootId}", bytes: 8)}";

    public static string TagOf(string text, int bytes) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, bytes);

    /// <summary>What a copy's folder holds.</summary>
    public static class Names
    {
        public const string Record = "copy",
            Data = "data",
            Metadata = "metadata";

        /// <summary>A plain folder that is being filled, and the same once it is complete.</summary>
        public const string Export = "export",
            Exported = "exported";
    }
}
