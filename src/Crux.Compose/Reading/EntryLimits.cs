namespace Crux.Compose.Reading;

/// <summary>Limits the lists and maps of a service, so that the translators may compare each entry with the others.</summary>
internal static class EntryLimits
{
    /// <summary>A project with a longer list or map is refused. Khan has lower limits for most keys.</summary>
    public const int MaxEntries = 1_000;

    /// <summary>Checks a service as one file has written it, before its short forms are expanded.</summary>
    public static void CheckWritten(Node service) => Check(service, skipped: "");

    /// <summary>Checks a service with all its files. A range is by now one entry for each port, so its translator counts those.</summary>
    public static void CheckMerged(Node service) => Check(service, skipped: "ports");

    public static ComposeException TooMany(Place place, string key) =>
        ComposeException.TooLarge(
            place,
            $"'{key}' has more than {MaxEntries} entries, the limit of any list or map of a service. Remove some."
        );

    private static void Check(Node service, string skipped)
    {
        if (service.Fields?.Count > MaxEntries)
            throw ComposeException.TooLarge(service.Place, $"A service has at most {MaxEntries} keys. Remove some.");
        foreach (var (key, value) in service.Fields ?? [])
        {
            var isForOtherTools = key.StartsWith("x-", StringComparison.Ordinal) && key != "x-crux";
            if (key != skipped && !isForOtherTools)
                CheckValue(key, value);
        }
    }

    private static void CheckValue(string key, Node value)
    {
        if ((value.Items?.Count ?? value.Fields?.Count) > MaxEntries)
            throw TooMany(value.Place, key);
        if (value.Items is not null)
            value.Items.ForEach(item => CheckValue(key, item));
        if (value.Fields is null)
            return;
        foreach (var (inner, content) in value.Fields)
            CheckValue(inner, content);
    }
}
