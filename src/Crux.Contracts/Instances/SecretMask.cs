using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;

namespace Crux.Contracts.Instances;

/// <summary>Finds an instance's secrets in what it has printed, and hides them.</summary>
/// <remarks>Thread-safe. No term has a line end, so each line of an output can be masked by itself.</remarks>
public sealed partial class SecretMask
{
    public const string Mark = "[secret]";

    /// <summary>A shorter value, such as "1" or "UTC", is in every text.</summary>
    private const int ShortestValue = 4;

    /// <summary>The same for a line of a key or of a file, such as a closing bracket.</summary>
    private const int ShortestLine = 8;

    private readonly SearchValues<string> _search;
    private readonly ILookup<string, string> _byStart;

    /// <param name="terms">As <see cref="Terms"/> gives them.</param>
    public SecretMask(IEnumerable<string> terms)
    {
        Terms = [.. terms.Where(term => term.Length >= ShortestValue).Distinct()];
        _search = SearchValues.Create([.. Terms], StringComparison.Ordinal);
        _byStart = Terms.ToLookup(term => term[..ShortestValue]);
    }

    /// <summary>The texts that it hides.</summary>
    public IReadOnlyList<string> Terms { get; }

    [GeneratedRegex(@"://[^/:@\s]*:(?<it>[^/\s]+)@|(?i:password|pwd)[""']? *[=:] *[""']?(?<it>[^\s;&""']+)")]
    private static partial Regex Password { get; }

    /// <summary>The mask of a spec whose secrets have been filled in.</summary>
    public static SecretMask Of(InstanceSpec spec) =>
        new(
            spec.Templates.SelectMany(template => template.Parts)
                .Where(part => part.IsSecret)
                .SelectMany(part => TermsOf(part.Literal))
        );

    /// <summary>The terms that the text contains.</summary>
    public HashSet<string> FindIn(string text) => [.. MatchesIn(text).Select(match => match.Term)];

    public string Apply(string text)
    {
        var masked = new StringBuilder();
        var end = 0;
        foreach (var (start, term) in MatchesIn(text))
        {
            // Secrets that overlap share one mark, so that no part of either is left.
            if (start >= end)
                masked.Append(text, end, start - end).Append(Mark);
            end = Math.Max(end, start + term.Length);
        }
        return masked.Append(text, end, text.Length - end).ToString();
    }

    // The forms in which programs print a value: whole, within a URL, or only the password of a URL or a connection string.
    private static IEnumerable<string> TermsOf(string secret)
    {
        var lines = secret.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var passwords = Password.Matches(secret).Select(match => match.Groups["it"].Value).ToList();
        IEnumerable<string> whole = lines is [var only]
            ? [only, Uri.EscapeDataString(only)]
            : lines.Where(line => line.Length >= ShortestLine);
        return [.. whole, .. passwords, .. passwords.Select(Uri.UnescapeDataString)];
    }

    private IEnumerable<(int Start, string Term)> MatchesIn(string text)
    {
        for (var start = 0; text.AsSpan(start).IndexOfAny(_search) is >= 0 and var distance; start++)
        {
            start += distance;
            foreach (var term in _byStart[text.Substring(start, ShortestValue)])
            {
                if (text.AsSpan(start).StartsWith(term, StringComparison.Ordinal))
                    yield return (start, term);
            }
        }
    }
}
