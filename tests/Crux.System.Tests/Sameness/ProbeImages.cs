using System.Formats.Tar;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Sameness;

/// <summary>Builds the images of <c>compose.yaml</c>. They have the same odd layers, and differ in their settings.</summary>
internal static class ProbeImages
{
    public static readonly Dictionary<string, string> Settings = new()
    {
        ["probe"] = """{"Entrypoint":["/bin/calls","start"]}""",
        ["life"] = """{"Cmd":["/life"],"Volumes":{"/of-image":{}},"StopSignal":"SIGUSR2"}""",
        ["settings"] = """
            {"User":"app","WorkingDir":"/owned","Entrypoint":["/bin/calls","start"],"Cmd":["from","the image"],
             "Env":["PATH=/bin:/opt/bin","KEPT=of the image","REPLACED=of the image","REMOVED=of the image"],
             "Volumes":{"/of-image":{}},"ExposedPorts":{"80/tcp":{}},"Healthcheck":{"Test":["CMD-SHELL","true"]}}
            """,
    };

    public static string Sources => Path.Combine(Programs.Root, "tests/Crux.System.Tests/Sameness");

    /// <summary>Writes an OCI layout for each image into the lab's folder, which must have <c>calls</c> and <c>peer</c>.</summary>
    public static void Build(LabDirectory lab)
    {
        string[][] layers =
        [
            [
                $"bin/calls < {lab.In("calls")}",
                $"bin/peer < {lab.In("peer")}",
                $"bin/peers < {Sources}/peers.sh",
                $"probe < {Sources}/probe.sh",
                $"life < {Sources}/life.sh",
                "etc/group = root:x:0:\napp:x:71:\nextra:x:72:\nsecond:x:73:app",
                "odd/removed = lower",
                "odd/opaque/lower = lower",
                "odd/was-folder/lower = lower",
                "odd/was-file = lower",
                "odd/real/lower = lower",
                "odd/linked -> real",
            ],
            ["odd/.wh.removed", "odd/opaque/", "odd/opaque/.wh..wh..opq", "odd/opaque/upper = upper"],
        ];
        var top = OddLayer(File.ReadAllBytes(lab.In("calls")));
        foreach (var (name, settings) in Settings)
            _ = new TestImage(lab.In(name), settings, layers, topLayer: top);
    }

    private static byte[] OddLayer(byte[] program)
    {
        // Revision 2, effective, with NET_BIND_SERVICE and NET_RAW permitted.
        var capabilities = "\u0001\0\0\u0002\0\u0024" + new string('\0', 14);
        using var tar = new MemoryStream();
        using (var writer = new TarWriter(tar))
        {
            Add(TarEntryType.Directory, "tmp", "1777");
            Add(TarEntryType.Directory, "open", "777");
            Add(TarEntryType.Directory, "owned", "750", user: 70);
            Add(TarEntryType.Directory, "of-image", "700", user: 70);
            Add(TarEntryType.Directory, "hidden", "755");
            Add(TarEntryType.RegularFile, "hidden/file", "644");
            foreach (var top in new[] { "odd", "filled" })
            {
                Add(TarEntryType.Directory, top, "775");
                Add(TarEntryType.RegularFile, $"{top}/setuid", "4755", content: program);
                Add(TarEntryType.RegularFile, $"{top}/setgid", "2755", user: 70);
                Add(
                    TarEntryType.RegularFile,
                    $"{top}/capable",
                    "755",
                    content: program,
                    attribute: ("security.capability", capabilities)
                );
                Add(TarEntryType.RegularFile, $"{top}/noted", "600", user: 70, attribute: ("user.note", "pear"));
                Add(TarEntryType.RegularFile, $"{top}/sp ace é", "0");
                Add(TarEntryType.HardLink, $"{top}/hard", "2755", user: 70, target: $"{top}/setgid");
                Add(TarEntryType.SymbolicLink, $"{top}/dangling", "777", user: 70, target: "/nowhere");
                Add(TarEntryType.Fifo, $"{top}/pipe", "620", user: 70);
                Add(TarEntryType.Directory, $"{top}/shared", "3777", user: 70);
                Add(TarEntryType.RegularFile, $"{top}/shared/file", "644");
            }
            Add(TarEntryType.RegularFile, "odd/far", "644", user: 100_000);
            Add(TarEntryType.CharacterDevice, "odd/device", "666");
            Add(TarEntryType.RegularFile, "odd/was-folder", "644");
            Add(TarEntryType.Directory, "odd/was-file", "755");
            Add(TarEntryType.Directory, "odd/opaque", "755");
            Add(TarEntryType.Directory, "odd/real", "755");
            Add(TarEntryType.Directory, "odd/linked", "755");

            void Add(
                TarEntryType type,
                string name,
                string mode,
                int user = 0,
                byte[]? content = null,
                string? target = null,
                (string Name, string Value)? attribute = null
            )
            {
                Dictionary<string, string> records = attribute is var (key, value)
                    ? new() { [$"SCHILY.xattr.{key}"] = value }
                    : [];
                var entry = new PaxTarEntry(type, name, records)
                {
                    Mode = (UnixFileMode)Convert.ToInt32(mode, 8),
                    Uid = user,
                    Gid = user,
                    ModificationTime = DateTimeOffset.FromUnixTimeSeconds(1_600_000_000),
                };
                if (content is not null)
                    entry.DataStream = new MemoryStream(content);
                if (target is not null)
                    entry.LinkName = target;
                if (type == TarEntryType.CharacterDevice)
                    (entry.DeviceMajor, entry.DeviceMinor) = (1, 3);
                writer.WriteEntry(entry);
            }
        }
        return tar.ToArray();
    }
}
