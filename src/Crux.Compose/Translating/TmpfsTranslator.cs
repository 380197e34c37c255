using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Translates file systems in memory, with their options.</summary>
internal static class TmpfsTranslator
{
    private const string SharedMemory = "/dev/shm";

    /// <summary>Options without a value that forbid nothing more than Crux does anyway.</summary>
    private static readonly string[] Harmless =
    [
        "",
        "defaults",
        "nosuid",
        "suid",
        "nodev",
        "dev",
        "atime",
        "noatime",
        "relatime",
        "strictatime",
        "nodiratime",
        "sync",
        "async",
    ];

    public static void Translate(Statement statement)
    {
        statement.WithEach("tmpfs", item =>
        {
            var parts = item.AsPlain("tmpfs").Split(':', 2);
            Add(statement, item, parts[0], Parse(item.With(parts is [_, var options] ? options : "")));
        });
        statement.With("shm_size", size => Add(statement, size, SharedMemory, new() { Size = size }));
    }

    /// <summary>For an entry of <c>volumes</c>: one of the type tmpfs, or a volume that is declared as one.</summary>
    public static void Translate(VolumeUse use)
    {
        var given = use.At.Take("tmpfs");
        // Only a volume lets programs run unless it says otherwise.
        var options = use.MountOptions is { } declared
            ? Parse(declared.With($"exec,{declared.AsPlain("o")}"))
            : new() { Size = given?.Take("size"), Mode = given?.Take("mode") };
        Add(use.Service, use.At, use.Target, use.IsReadOnly ? options with { IsReadOnly = true } : options);
    }

    private static Options Parse(Node list)
    {
        var options = new Options();
        foreach (var option in list.Text!.Split(',').Where(option => !Harmless.Contains(option)))
        {
            options = option.Split('=', 2) switch
            {
                ["size", var size] => options with { Size = list.With(size) },
                ["mode", var mode] => options with { Mode = list.With(mode) },
                ["uid", var user] => options with { User = list.With(user) },
                ["gid", var group] => options with { Group = list.With(group) },
                ["ro" or "rw"] => options with { IsReadOnly = option == "ro" },
                ["exec" or "noexec"] => options with { MayRunPrograms = option == "exec" },
                _ => throw new ComposeException(
                    list.Place,
                    "tmpfs",
                    $"Crux has no option '{option}' for a tmpfs. Remove it."
                ),
            };
        }
        return options;
    }

    private static void Add(Statement statement, Node at, string path, Options options)
    {
        var size =
            options.Size is { } given && Units.Bytes(given, "size") is > 0 and var bytes
                ? $" {Units.SizeText(bytes)}"
                : "";
        var mode = Permissions.ModeText(options.Mode, Permissions.MaxDirectoryMode);
        var owner = Permissions.OwnerText(options.User, options.Group);
        if (path != SharedMemory)
        {
            var flags = (options.MayRunPrograms is true ? "" : " noexec") + (options.IsReadOnly ? " read-only" : "");
            statement.Add(at, $"tmpfs {KhanText.Quote(path)}{size}{mode}{owner}{flags}");
            return;
        }
        if (
            mode is not ("" or " mode 1777")
            || owner.Length > 0
            || options.IsReadOnly
            || options.MayRunPrograms is true
        )
            throw new ComposeException(
                at.Place,
                "tmpfs",
                $"Of the options of {SharedMemory}, Crux can set only the size. Remove the others."
            );
        if (size.Length > 0)
            statement.Add(at, $"shm{size}");
    }

    /// <summary>Null means that it is not given.</summary>
    private sealed record Options
    {
        public Node? Size { get; init; }

        public Node? Mode { get; init; }

        public Node? User { get; init; }

        public Node? Group { get; init; }

        public bool IsReadOnly { get; init; }

        /// <summary>By default Docker forbids that.</summary>
        public bool? MayRunPrograms { get; init; }
    }
}
