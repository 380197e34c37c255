using Crux.Contracts.Instances;
using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the settings of one block that only a container can have.</summary>
public sealed class ContainerParser(TokenReader tokens)
{
    private const int MaxOfAKind = 32,
        MaxUserNameLength = 32,
        MaxId = 65_535;
    private const long MinSizeBytes = 4096;

    public static readonly string[] Settings =
    [
        "user",
        "workdir",
        "tmpfs",
        "shm",
        "init",
        "seccomp",
        "mount",
        "device",
        "capability",
        "file-capabilities",
        "read-only",
        "drop-capabilities",
        "folder",
        "file-links",
        "timezone",
        .. DockerParser.Settings,
    ];

    /// <summary>The settings that a block may have several times.</summary>
    public static readonly string[] Repeatable =
    [
        "tmpfs",
        "mount",
        "device",
        "capability",
        "folder",
        "ulimit",
        "timezone",
        .. DockerParser.Repeatable,
    ];

    private readonly ValueParser _values = new(tokens);
    private readonly ResourceParser _resources = new(tokens);
    private readonly RightsParser _rights = new(tokens);
    private readonly DockerParser _docker = new(tokens);
    private readonly List<(Token At, string Path)> _targets = [];
    private Token? _fileLinks;

    /// <summary>Whether this class reads the line whose first word has just been taken.</summary>
    public bool Reads(string setting) =>
        Settings.Contains(setting) || (setting == "check" && (tokens.Next.Is("image") || tokens.Next.Is("none")));

    public ProgramSettings Read(Token word, ProgramSettings program)
    {
        var before = program.Container;
        if (before.Words.Count(word.Is) == MaxOfAKind)
            throw new SyntaxException(word, $"A block has at most {MaxOfAKind} {word.Quoted} lines.", "Remove some.");
        var words = (word.Is("check") ? $"check {tokens.Next.Text}" : word.Text).ToLowerInvariant();
        var after = words switch
        {
            "user" => before with { User = User() },
            "workdir" => before with { Directory = Directory() },
            "tmpfs" => before with { Tmpfs = [.. before.Tmpfs, Tmpfs()] },
            "shm" => before with { SharedMemoryBytes = Size("shm 1GiB") },
            "init" => before with { HasInit = Switch(word) },
            "seccomp" => before with { HasSeccomp = Switch(word) },
            "file-capabilities" => before with { HasFileCapabilities = Switch(word) },
            "mount" => before with { Mounts = [.. before.Mounts, Mount()] },
            "device" => before with { Devices = [.. before.Devices, Device()] },
            "capability" => before with { Capabilities = [.. before.Capabilities, Capability(before)] },
            "read-only" => before with { IsReadOnly = true },
            "drop-capabilities" => before with
            {
                DroppedCapabilities = _rights.DroppedCapabilities(before.IsLikeDocker),
            },
            "folder" => before with
            {
                FileFolders = [.. before.FileFolders, Target(tokens.Next, Absolute("folder \"/etc/app\""))],
            },
            "file-links" => before with { HasFileLinks = FileLinks(word) },
            "timezone" => before with { TimeZones = [.. before.TimeZones, TimeZone()] },
            _ when DockerParser.Settings.Contains(words) => _docker.Read(word, before),
            _ => ImageCheck(before),
        };
        return program with { Container = after with { Words = [.. before.Words, words] } };
    }

    /// <summary>Reports what only the whole block shows.</summary>
    public void Check(ProgramSettings program)
    {
        _docker.Check(program);
        foreach (var (at, path) in _targets)
        {
            if (
                program.AllVolumes.Any(volume => volume.Path == path)
                || program.Folders.Any(folder => folder.Path == path)
            )
                tokens.Report(
                    at,
                    $"A volume or a folder is at {at.Quoted} too.",
                    "Change or remove one of the two lines."
                );
            if (program.Files.FirstOrDefault(file => Hides(program.Container, path, file.Path))?.Path is { } hidden)
                tokens.Report(at, $"{at.Quoted} would hide the file {hidden}.", "Put the file somewhere else.");
        }
        if (_fileLinks is { } line && program is { Container.HasFileLinks: false, ChangeSignal: not null })
            tokens.Report(
                line,
                "Without links, the program would not see a changed file.",
                "Remove this line, or the one with 'on change'."
            );
    }

    // A file can be in a 'folder', and can be mounted into a tmpfs.
    private static bool Hides(ContainerSettings container, string target, string file)
    {
        var holdsFiles =
            container.FileFolders.Contains(target)
            || (container.HasFileLinks is false && container.Tmpfs.Any(it => it.Path == target));
        return IsWithin(file, target) && (file == target || !holdsFiles);
    }

    private static bool IsWithin(string inner, string outer) =>
        $"{inner}/".StartsWith($"{outer}/", StringComparison.Ordinal);

    internal static bool IsUserName(string name) =>
        name.Length is > 0 and <= MaxUserNameLength
        && name[0] != '-'
        && (
            name.All(char.IsAsciiDigit)
                ? int.TryParse(name, provider: null, out var id) && id <= MaxId
                : name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.')
        );

    private string User()
    {
        const string Example = "user \"1000:1000\"";
        var (token, user) = (tokens.Next, _values.PlainString("a user in quotes", Example));
        var advice = $"Write USER or USER:GROUP, each a name in the image or a number up to {MaxId}: {Example}";
        return user.Split(':', 2).All(IsUserName)
            ? user
            : throw new SyntaxException(token, $"{token.Quoted} is not a user.", advice);
    }

    private string Directory()
    {
        const string Example = "workdir \"/srv\"";
        return tokens.Next.Text == "\"/\"" ? _values.PlainString("a path in quotes", Example) : Absolute(Example);
    }

    private TmpfsLine Tmpfs()
    {
        const string Example = "tmpfs \"/tmp\" 256MiB";
        var (token, path) = (tokens.Next, Absolute(Example));
        if (path == "/dev/shm")
            throw new SyntaxException(token, "Every container has /dev/shm.", "Set its size with: shm 1GiB");
        var hasSize = !tokens.AtLineEnd && !tokens.Next.Is("}") && tokens.Next.Kind != TokenKind.Word;
        return _rights.WithOptions(new(Target(token, path), hasSize ? Size(Example, RightsParser.TmpfsOptions) : 0));
    }

    private MountLine Mount()
    {
        var (source, target) = SourceAndTarget("mount \"/srv/films\" at \"/films\" read-only", isDevice: false);
        var mount = new MountLine(source, target, IsReadOnly: false);
        var first = tokens.Next;
        while (tokens.Next.Kind == TokenKind.Word)
        {
            if (tokens.TryTake("read-only"))
            {
                mount = mount with { IsReadOnly = true };
            }
            else if (tokens.TryTake("shared"))
            {
                mount = mount with { IsShared = true };
            }
            else if (tokens.TryTake("snapshot"))
            {
                mount = mount with { IsSaved = !tokens.TryTake("never") };
            }
            else
            {
                var example = $"mount \"{source}\" at \"{target}\" read-only";
                throw tokens.Unexpected(
                    "'at', 'read-only', 'shared', 'snapshot' or the end of the line",
                    example,
                    "read-only",
                    "shared",
                    "snapshot"
                );
            }
        }
        if (mount is { Source: ConsentRules.WholeMachine, IsReadOnly: false })
            throw new SyntaxException(first, "A container can only read the whole machine.", "Add 'read-only'.");
        if (mount is { IsSaved: true, IsStorage: false })
            throw new SyntaxException(
                first,
                "A mount that is read-only or shared can't have snapshots.",
                "Remove 'snapshot', and back it up where it is kept."
            );
        return mount;
    }

    private (string, string) Device() => SourceAndTarget("device \"/dev/dri\"", isDevice: true);

    private (string, string) TimeZone()
    {
        const string Example = "timezone \"/etc/localtime\"";
        var (token, mount) = (tokens.Next, SourceAndTarget(Example, isDevice: false));
        return ConsentRules.IsTimeZone(mount.Source)
            ? mount
            : throw new SyntaxException(
                token,
                $"{token.Quoted} is not a file with the node's time zone.",
                $"For example: {Example}"
            );
    }

    private (string Source, string Target) SourceAndTarget(string example, bool isDevice)
    {
        var isWhole = !isDevice && tokens.Next.Text == "\"/\"" && tokens.AfterNext.Is("at");
        var (token, source) = isWhole ? (tokens.Take(), ConsentRules.WholeMachine) : Place();
        if (source.Contains('"', StringComparison.Ordinal))
            throw new SyntaxException(
                token,
                "A node can't consent to a path with a quote in it.",
                "Rename it, or name the directory above."
            );
        var (at, target) = tokens.TryTake("at") ? Place() : (token, source);
        return (source, Target(at, target));

        (Token, string) Place()
        {
            var (place, path) = (tokens.Next, Absolute(example));
            return
                isDevice == path.StartsWith("/dev/", StringComparison.Ordinal)
                || (!isDevice && IsWithin(path, "/dev/shm"))
                ? (place, path)
                : throw new SyntaxException(
                    place,
                    isDevice ? $"{place.Quoted} is not below /dev." : "A device does not work through 'mount'.",
                    isDevice ? $"For example: {example}" : $"Write: device \"{path}\""
                );
        }
    }

    private string Target(Token at, string path)
    {
        if (path == "/dev" || IsWithin(path, "/proc") || IsWithin(path, "/sys") || IsWithin(path, "/crux"))
            throw new SyntaxException(
                at,
                $"{at.Quoted} belongs to the container's runtime.",
                "Choose another path in the container."
            );
        if (_targets.Exists(other => other.Path == path))
            throw new SyntaxException(
                at,
                $"{at.Quoted} conflicts with an earlier line.",
                "Change or remove one of them."
            );
        _targets.Add((at, path));
        return path;
    }

    private string Capability(ContainerSettings before)
    {
        var token = tokens.Next;
        var name = _rights.Capability("capability NET_ADMIN");
        return before.Capabilities.Contains(name)
            ? throw new SyntaxException(
                token,
                $"The block already has 'capability {name}'.",
                "Remove one of the two lines."
            )
            : name;
    }

    private ContainerSettings ImageCheck(ContainerSettings before)
    {
        var isWanted = tokens.Take().Is("image");
        return before with
        {
            HasImageCheck = isWanted,
            CheckTiming = isWanted ? new CheckTimingParser(tokens).Read() : default,
        };
    }

    private bool FileLinks(Token word)
    {
        _fileLinks = word;
        return Switch(word);
    }

    private bool Switch(Token word) =>
        tokens.TryTake("on")
        || (tokens.TryTake("off") ? false : throw tokens.Unexpected("'on' or 'off'", $"{word.Text} on", "on", "off"));

    private long Size(string example, params string[] before)
    {
        var number = tokens.Next;
        var bytes = number.Kind == TokenKind.Number ? _values.Size(before) : throw tokens.Unexpected("a size", example);
        // The kernel would take the size 0 for no limit.
        return bytes >= MinSizeBytes
            ? bytes
            : throw new SyntaxException(number, "No file fits into that.", "Write at least 4KiB.");
    }

    private string Absolute(string example)
    {
        var (token, path) = (tokens.Next, _resources.Path(example));
        return path[0] == '/'
            ? path
            : throw new SyntaxException(token, $"{token.Quoted} is not an absolute path.", $"For example: {example}");
    }
}
