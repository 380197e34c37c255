using Crux.Contracts.Instances;
using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the settings <c>image</c>, <c>volume</c>, <c>file</c>, <c>files</c> and <c>on change</c>.</summary>
internal sealed class ResourceParser(TokenReader tokens)
{
    private const int MaxOfAKind = 32,
        MaxPathLength = 200,
        DigestDigits = 64;

    private readonly ValueParser _values = new(tokens);

    public string Image()
    {
        const string Example = "image \"registry.example/db:17\"";
        if (tokens.AtLineEnd || tokens.Next.Is("}"))
            return "";
        var (token, image) = (tokens.Next, _values.PlainString("an image in quotes", Example));
        if (image is ['.' or '/', ..])
            return image;
        if (
            image.Length == 0
            || !char.IsAsciiLetterOrDigit(image[0])
            || !image.All(c => char.IsAsciiLetterOrDigit(c) || "._-/:@".Contains(c, StringComparison.Ordinal))
        )
            throw new SyntaxException(
                token,
                $"{token.Quoted} is not an image.",
                $"Write a reference, or a path that starts with ./ or /: {Example}"
            );
        if (
            image.Split('@', 2) is [_, var digest]
            && !(digest.Split(':') is ["sha256", { Length: DigestDigits } hex] && hex.All(char.IsAsciiHexDigitLower))
        )
            throw new SyntaxException(
                token,
                "The image's digest is malformed.",
                $"After the @, write sha256: and {DigestDigits} lower-case hexadecimal digits."
            );
        return image;
    }

    public ProgramSettings Volume(ProgramSettings program)
    {
        const string Example = "volume data, or in a container: volume data at \"/var/lib/db\"";
        var name = VolumeName(Example);
        var isShared = TakeOwner(name, program);
        var path = VolumePath(name, program, Example);
        var isReadOnly = tokens.TryTake("read-only");
        if (isReadOnly && !isShared)
        {
            var container = program.Container with
            {
                ReadOnlyVolumes = [.. program.Container.ReadOnlyVolumes, name.Text],
            };
            program = program with { Container = container with { Words = [.. container.Words, "read-only"] } };
        }
        if (path.Length > 0 && tokens.TryTake("from"))
            program = FromImage(name, program);
        program = WithCopies(name, isShared, program);
        return isShared
            ? program with
            {
                SharedVolumes = [.. program.SharedVolumes, new(name.Text, path, isReadOnly)],
            }
            : program with
            {
                Volumes = [.. program.Volumes, (name.Text, path)],
            };
    }

    /// <summary>Reads a <c>mount</c> line that names a volume of the list.</summary>
    public ProgramSettings Mount(ProgramSettings program)
    {
        const string Example = "mount uploads at \"/srv/media\" shared";
        var name = VolumeName(Example);
        var mount = new VolumeMount(new(name.Text), VolumePath(name, program, Example));
        while (tokens.Next.Kind == TokenKind.Word)
        {
            if (tokens.TryTake("read-only"))
                mount = mount with { IsReadOnly = true };
            else if (tokens.TryTake("shared"))
                mount = mount with { IsShared = true };
            else if (mount.Path.Length > 0 && tokens.TryTake("from"))
                program = FromImage(name, program);
            else if (new CopiesParser(tokens).IsNext)
                throw new SyntaxException(
                    tokens.Next,
                    $"{tokens.Next.Quoted} belongs to the volume, not to one of its mounts.",
                    $"Put it on the statement outside all blocks: volume {name.Text} copies 2 size 50GiB"
                );
            else if (tokens.Next.Is("at"))
                throw new SyntaxException(
                    tokens.Next,
                    "The path comes right after the name.",
                    $"For example: {Example}"
                );
            else
                throw tokens.Unexpected(
                    "'at', 'read-only', 'shared', 'from image' or the end of the line",
                    Example,
                    "at",
                    "read-only",
                    "shared"
                );
        }
        return program with { NamedVolumes = [.. program.NamedVolumes, mount] };
    }

    public Token VolumeName(string example)
    {
        var name = tokens.Expect(TokenKind.Word, "a name for the volume", example);
        return NameRules.Holds(name.Text) && !name.Text.Contains('.', StringComparison.Ordinal)
            ? name
            : throw new SyntaxException(
                name,
                $"{name.Quoted} can't be the name of a volume.",
                $"Use up to {NameRules.MaxLength} letters, digits, '-' and '_', with a letter first."
            );
    }

    /// <param name="values">Notes the ports and volumes that the line's own text names.</param>
    public FileLine File(ProgramSettings program, ValueParser values)
    {
        const string Example = "file \"nginx.conf\" from \"nginx.conf.in\"";
        var path = Target(program, Example, isFolder: false);
        var line = tokens.TryTake("=")
            ? new FileLine(path, "", null)
            {
                Text = values.Template(
                    "the file's text in quotes",
                    "file \"key\" = \"${secret.key}\"",
                    mayBeSecret: true
                ),
            }
            : new FileLine(path, Source("A template", Example), null) { IsVerbatim = tokens.TryTake("verbatim") };
        if (tokens.TryTake("mode"))
            line = line with { Mode = Mode() };
        if (!tokens.TryTake("owner"))
            return line;
        return line with { Owner = new RightsParser(tokens).Owner(), IsReadable = tokens.TryTake("readable") };
    }

    public ProgramSettings Folder(ProgramSettings program)
    {
        const string Example = "files \"conf.d\" from \"conf.d\"";
        var path = Target(program, Example, isFolder: true);
        var source = Source("The folder", Example);
        if (tokens.Next.Is("mode"))
            throw new SyntaxException(
                tokens.Next,
                "'files' has no 'mode'.",
                "Remove it. Give a file that needs a mode a 'file' line."
            );
        program = program with { Folders = [.. program.Folders, (path, source)] };
        var word = tokens.Next;
        if (!tokens.TryTake("private"))
            return program;
        return path[0] == '/'
            ? program with
            {
                PrivateSources = [.. program.PrivateSources, source],
            }
            : throw new SyntaxException(
                word,
                "Only a container can have a private folder, and at an absolute path.",
                "For example: files \"/srv/site\" from \"site\" private"
            );
    }

    public int? OnChange()
    {
        const string Example = "on change signal HUP";
        tokens.Expect("change", Example);
        if (tokens.TryTake("restart"))
            return null;
        if (tokens.TryTake("ignore"))
            return 0;
        if (!tokens.TryTake("signal"))
            throw tokens.Unexpected("'signal', 'restart' or 'ignore'", Example, "signal", "restart", "ignore");
        return Signal(Example);
    }

    public int Signal(string example)
    {
        var number = SignalNames.NumberOf(tokens.Next.Text);
        if (number is 0 or SignalNames.Kill or SignalNames.Stop)
            throw tokens.Unexpected("a signal that a program can handle, such as HUP, INT, TERM, USR1 or 37", example);
        tokens.Take();
        return number;
    }

    private static void DemandNew<T>(Token at, string setting, IReadOnlyList<T> earlier, Func<T, bool> conflicts)
    {
        if (earlier.Any(conflicts))
            throw new SyntaxException(
                at,
                $"{at.Quoted} conflicts with an earlier '{setting}' line.",
                "Change or remove one of them."
            );
        if (earlier.Count == MaxOfAKind)
            throw new SyntaxException(at, $"A block has at most {MaxOfAKind} '{setting}' lines.", "Remove some.");
    }

    // Empty without 'at'.
    private string VolumePath(Token name, ProgramSettings program, string example)
    {
        var (token, path) = (tokens.AfterNext, tokens.TryTake("at") ? Path(example) : "");
        if (path is [not '/', ..])
            throw new SyntaxException(token, $"{token.Quoted} is not an absolute path.", $"For example: {example}");
        DemandNew(name, "volume", [.. program.AllVolumes], it =>
            it.Name == name.Text || (path.Length > 0 && it.Path == path)
        );
        return path;
    }

    // The words are no part of the container's settings, so they replace no instance.
    private ProgramSettings WithCopies(Token name, bool isShared, ProgramSettings program)
    {
        var copies = new CopiesParser(tokens);
        if (!copies.IsNext)
            return program;
        if (isShared)
            throw new SyntaxException(
                tokens.Next,
                $"{tokens.Next.Quoted} belongs to the service that owns the volume.",
                $"Move it to the line 'volume {name.Text}' of {HordeNames.LocalOf(program.Beside!)}."
            );
        var bytes = copies.Read();
        if (tokens.Next.Is("at") || tokens.Next.Is("read-only") || tokens.Next.Is("from"))
            throw new SyntaxException(
                tokens.Next,
                "'copies' and 'size' come last on the line.",
                $"For example: volume {name.Text} at \"/var/lib/db\" from image copies 2 size 50GiB"
            );
        return bytes == 0
            ? program
            : program with
            {
                ReplicatedVolumes = [.. program.ReplicatedVolumes, (name.Text, bytes)],
            };
    }

    private ProgramSettings FromImage(Token name, ProgramSettings program)
    {
        tokens.Expect("image", "volume data at \"/var/lib/db\" from image");
        var container = program.Container with { FilledVolumes = [.. program.Container.FilledVolumes, name.Text] };
        return program with { Container = container with { Words = [.. container.Words, "from image"] } };
    }

    // Reads 'of SERVICE'. A volume of its own would tie a sidecar to a node that its main service may leave.
    private bool TakeOwner(Token volume, ProgramSettings program)
    {
        var main = program.Beside is null ? "SERVICE" : HordeNames.LocalOf(program.Beside);
        var example = $"volume {volume.Text} of {main}";
        if (!tokens.TryTake("of"))
        {
            return program.Beside is null
                ? false
                : throw new SyntaxException(
                    volume,
                    "A sidecar has no volume of its own.",
                    $"Declare it on {main}, and write: {example}"
                );
        }
        var owner = tokens.Next;
        if (_values.ServiceName(example).Api == program.Beside)
            return true;
        throw new SyntaxException(
            owner,
            $"Only a sidecar of {owner.Quoted} can use its volumes.",
            $"Write 'beside {owner.Text}' in the 'run' line."
        );
    }

    private string Source(string what, string example)
    {
        tokens.Expect("from", example);
        var (from, source) = (tokens.Next, Path(example));
        return source[0] != '/'
            ? source
            : throw new SyntaxException(
                from,
                $"{what} must be in the list's folder or below it.",
                $"Write a relative path: {example}"
            );
    }

    private string Target(ProgramSettings program, string example, bool isFolder)
    {
        var (token, path) = (tokens.Next, Path(example));
        DemandNew(token, "file", program.Files, it => Overlaps(it.Path) && !(isFolder && IsMountedIn(path, it.Path)));
        DemandNew(token, "files", program.Folders, it =>
            Overlaps(it.Path) && !IsMountedIn(it.Path, path) && !(isFolder && IsMountedIn(path, it.Path))
        );
        return path;

        bool Overlaps(string other) => Contains(other, path) || Contains(path, other);

        // In a container, a file or a folder can be mounted inside a folder.
        static bool IsMountedIn(string outer, string inner) =>
            outer[0] == '/' && inner.StartsWith($"{outer}/", StringComparison.Ordinal);

        static bool Contains(string outer, string inner) =>
            $"{inner.TrimStart('/')}/".StartsWith($"{outer.TrimStart('/')}/", StringComparison.Ordinal);
    }

    private int Mode()
    {
        var number = tokens.Expect(TokenKind.Number, "an octal mode", "mode 0600");
        var digits = number.Text is ['0', _, _, _] ? number.Text[1..] : number.Text;
        if (digits.Length != 3 || digits.Any(digit => digit is < '0' or > '7'))
            throw new SyntaxException(
                number,
                $"{number.Quoted} is not a mode.",
                "Write one from 0400 to 0777 in octal, such as 0600."
            );
        return digits[0] >= '4'
            ? Convert.ToInt32(digits, 8)
            : throw new SyntaxException(
                number,
                "With this mode the program could not read its file.",
                "Write at least 0400."
            );
    }

    public string Path(string example)
    {
        var (token, path) = (tokens.Next, _values.PlainString("a path in quotes", example));
        var parts = path.Split('/').Where(part => part is not ("" or ".")).ToList();
        return parts.Count == 0 || parts.Contains("..") || path.Length > MaxPathLength || path.Any(char.IsControl)
            ? throw new SyntaxException(
                token,
                $"{token.Quoted} can't be used as a path here.",
                $"Write one of up to {MaxPathLength} characters, without '..'."
            )
            : (path[0] == '/' ? "/" : "") + string.Join('/', parts);
    }
}
