using System.Globalization;

namespace Crux.Machines.Registry;

/// <summary>What a node adds to the entry of an instance that the flock placed. It travels as labels, which a steward of any version passes on.</summary>
/// <param name="Id">The instance's id in <c>crux ps</c>.</param>
/// <param name="Share">The fraction of all calls that an instance on trial gets.</param>
public sealed record Staging(string Id, TrafficStage Stage, double Share = 0)
{
    private const string IdLabel = "crux.id",
        StageLabel = "crux.stage",
        ShareLabel = "crux.share";

    private static readonly string[] StageNames = ["active", "staged", "trial", "retiring"];

    /// <summary>Null for a service that nobody placed.</summary>
    public static Staging? Of(ServiceEntry entry)
    {
        if (
            Find(entry, IdLabel) is not { } id
            || Array.IndexOf(StageNames, Find(entry, StageLabel)) is not (>= 0 and var stage)
        )
            return null;
        return new(
            id,
            (TrafficStage)stage,
            double.TryParse(Find(entry, ShareLabel), CultureInfo.InvariantCulture, out var share)
            && share is > 0 and <= 1
                ? share
                : 0
        );
    }

    /// <summary>The entry with these labels. If that exceeds the limits of a label set, the service's own last labels are dropped.</summary>
    public ServiceEntry ApplyTo(ServiceEntry entry)
    {
        List<KeyValuePair<string, string>> labels = [new(IdLabel, Id), new(StageLabel, StageNames[(int)Stage])];
        if (Stage == TrafficStage.Trial)
            labels.Add(new(ShareLabel, Share.ToString("G4", CultureInfo.InvariantCulture)));
        labels.AddRange(entry.Labels.Pairs.Where(label => label.Key is not (IdLabel or StageLabel or ShareLabel)));
        while (labels.Count > LabelSet.MaxLabels || LabelSet.LengthOf(labels) > LabelSet.MaxLength)
            labels.RemoveAt(labels.Count - 1);
        return entry with { Labels = LabelSet.From(labels) };
    }

    private static string? Find(ServiceEntry entry, string key)
    {
        foreach (var label in entry.Labels.Pairs)
        {
            if (label.Key == key)
                return label.Value;
        }
        return null;
    }
}
