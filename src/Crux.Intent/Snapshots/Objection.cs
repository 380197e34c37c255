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

    /// <summary>Lets an earlier image open storage that a later one has written.</summary>
    public const string OlderImage = "--older-image";

    /// <summary>Lets a rollback bring back a secret that was replaced since.</summary>
    public const string OldSecrets = "--old-secrets";

    /// <summary>Lets a rollback open a route or a port that was guarded or closed since.</summary>
    public const string Reopen = "--reopen";

    private const int MaxNamed = 10;

    /// <summary>For a service that would go back to an image which may not read its data any more.</summary>
    public static Objection OfOlderImage(string service)
    {
        var name = HordeNames.LocalOf(service);
        var text =
            $"{name} would start an older image on storage that a newer one has had, and may have converted. "
            + $"If the older one can read it, or you have restored a snapshot, add {OlderImage}.";
        return new(name, text, OlderImage);
    }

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
