namespace Crux.Intent.Snapshots;

/// <summary>A reason not to apply a list.</summary>
/// <param name="Service">The service that it concerns, without its horde; empty for the whole list.</param>
/// <param name="Text">What is wrong and what to do, in sentences.</param>
/// <param name="Flag">The option of <c>crux apply</c> that overrides it; empty if none does.</param>
public sealed record Objection(string Service, string Text, string Flag = "")
{
    /// <summary>Lets a list stop services that have storage, or all of its services.</summary>
    public const string RemoveOrphans = "--remove-orphans";

    /// <summary>Lets a service start on other data than it has.</summary>
    public const string SwitchVolumes = "--switch-volumes";

    /// <summary>Lets a service with storage take the image that its tag names now.</summary>
    public const string Pull = "--pull";

    private const int MaxNamed = 10;

    /// <summary>The refusal for the objections that these flags leave; null if they leave none.</summary>
    public static string? FindRefusal(IEnumerable<Objection> objections, ICollection<string> flags)
    {
        var texts = objections
            .Where(it => it.Flag.Length == 0 || !flags.Contains(it.Flag))
            .Select(it => it.Text)
            .Take(MaxNamed)
            .ToList();
        return texts.Count == 0 ? null : $"Nothing was changed. {string.Join(' ', texts)}";
    }
}
