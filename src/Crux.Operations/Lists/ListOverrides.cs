using Crux.Intent.Snapshots;
using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>Which kinds of <see cref="Objection"/> to a list the operator overrides.</summary>
public sealed record ListOverrides(bool SwitchVolumes = false, bool RemoveOrphans = false, bool Pull = false)
{
    public bool OlderImage { get; init; }

    public bool OldSecrets { get; init; }

    public bool Reopen { get; init; }

    /// <summary>As the node and its objections name them.</summary>
    public IEnumerable<string> Flags
    {
        get
        {
            if (SwitchVolumes)
                yield return Objection.SwitchVolumes;
            if (RemoveOrphans)
                yield return Objection.RemoveOrphans;
            if (Pull)
                yield return Objection.Pull;
            if (OlderImage)
                yield return Objection.OlderImage;
            if (OldSecrets)
                yield return Objection.OldSecrets;
            if (Reopen)
                yield return Objection.Reopen;
        }
    }

    /// <summary>The objections of a preview that are not overridden.</summary>
    public List<ListObjection> FindStanding(PreviewReply preview) =>
        [.. preview.Objections.Where(objection => !Flags.Contains(objection.Flag))];
}
