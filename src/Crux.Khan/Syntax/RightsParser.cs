using System.Globalization;
using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the parts of lines that say who may do what in a container: capabilities, owners, and the options of a tmpfs.</summary>
internal sealed class RightsParser(TokenReader tokens)
{
    private const int MaxId = 65_535;

    public static readonly string[] TmpfsOptions = ["mode", "owner", "noexec", "read-only"];

    /// <summary>Returns its name without the prefix.</summary>
    public string Capability(string example) =>
        CapabilityNames.All.FirstOrDefault(name => tokens.TryTake(name) || tokens.TryTake($"CAP_{name}"))
        ?? throw tokens.Unexpected("the name of a capability", example, [.. CapabilityNames.All]);

    /// <summary>Reads the rest of a <c>drop-capabilities</c> line, and returns which of the default ones it drops.</summary>
    /// <remarks>It drops Docker's further ones too, because <c>like docker</c> may come on a later line.</remarks>
    public List<string> DroppedCapabilities(bool isLikeDocker)
    {
        if (!tokens.TryTake("all"))
            return [.. CapabilityNames.OfDocker.Intersect(Capabilities())];
        if (!tokens.TryTake("except"))
            return [.. CapabilityNames.OfDocker];
        var first = tokens.Next;
        var kept = Capabilities();
        return
            kept.Except(isLikeDocker ? CapabilityNames.OfDocker : CapabilityNames.Default).FirstOrDefault() is { } other
            ? throw new SyntaxException(
                first,
                $"A container has no {other} that it could keep.",
                $"Add a line: capability {other}"
            )
            : [.. CapabilityNames.OfDocker.Except(kept)];
    }

    /// <summary>Reads what follows the word <c>owner</c>.</summary>
    public FileOwner Owner()
    {
        const string Example = "owner \"1000:1000\"";
        var token = tokens.Next;
        var text = new ValueParser(tokens).PlainString("a uid and a gid in quotes", Example);
        return text.Split(':').Select(IdOf).ToList() is [{ } user, { } group]
            ? new(user, group)
            : throw new SyntaxException(
                token,
                $"{token.Quoted} is not an owner.",
                $"Write two numbers up to {MaxId}: {Example}"
            );
    }

    /// <summary>Reads what follows the path and the size.</summary>
    public TmpfsLine WithOptions(TmpfsLine tmpfs)
    {
        const string Example = "tmpfs \"/tmp\" 256MiB mode 0700 owner \"1000:1000\" noexec";
        HashSet<string> seen = [];
        while (tokens.Next is { Kind: TokenKind.Word } word)
        {
            var option = Array.Find(TmpfsOptions, tokens.TryTake)
                ?? throw tokens.Unexpected(
                    "'mode', 'owner', 'noexec', 'read-only' or the end of the line",
                    Example,
                    TmpfsOptions
                );
            if (!seen.Add(option))
                throw new SyntaxException(word, $"The line already has {word.Quoted}.", "Remove one of the two.");
            tmpfs = option switch
            {
                "mode" => tmpfs with { Mode = DirectoryMode() },
                "owner" => tmpfs with { Owner = Owner() },
                "noexec" => tmpfs with { IsNoExec = true },
                _ => tmpfs with { IsReadOnly = true },
            };
        }
        return tmpfs;
    }

    private static int? IdOf(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id <= MaxId ? id : null;

    private List<string> Capabilities()
    {
        const string Example = "drop-capabilities all except CHOWN, SETUID";
        List<string> names = [Capability(Example)];
        while (tokens.TryTake(","))
            names.Add(Capability(Example));
        return names;
    }

    private int DirectoryMode()
    {
        var number = tokens.Expect(TokenKind.Number, "an octal mode", "mode 0700");
        return number.Text.Length is 3 or 4 && number.Text.All(digit => digit is >= '0' and <= '7')
            ? Convert.ToInt32(number.Text, 8)
            : throw new SyntaxException(
                number,
                $"{number.Quoted} is not a mode.",
                "Write three or four octal digits, such as 0700 or 1777."
            );
    }
}
