namespace Crux.Khan.Syntax;

/// <summary>Finds the word that was probably meant.</summary>
public static class Spelling
{
    /// <summary>The closest of <paramref name="words"/>, if it is close enough to be a typing mistake.</summary>
    public static string? Closest(string typed, IEnumerable<string> words)
    {
        var allowed = typed.Length <= 4 ? 1 : 2;
        return words
            .Where(word => Math.Abs(word.Length - typed.Length) <= allowed && word.Length <= NameRules.MaxLength)
            .Select(word => (Word: word, Distance: Distance(typed.ToLowerInvariant(), word.ToLowerInvariant())))
            .Where(it => it.Distance <= allowed)
            .OrderBy(it => it.Distance)
            .Select(it => it.Word)
            .FirstOrDefault();
    }

    // Edit distance in which swapping two neighbours counts as one edit.
    private static int Distance(string a, string b)
    {
        int[] twoBack = [],
            previous = [.. Enumerable.Range(0, b.Length + 1)];
        for (var i = 1; i <= a.Length; i++)
        {
            var row = new int[b.Length + 1];
            row[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                row[j] = Math.Min(
                    Math.Min(previous[j], row[j - 1]) + 1,
                    previous[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)
                );
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                    row[j] = Math.Min(row[j], twoBack[j - 2] + 1);
            }
            (twoBack, previous) = (previous, row);
        }
        return previous[b.Length];
    }
}
