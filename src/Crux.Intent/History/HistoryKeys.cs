namespace Crux.Intent.History;

/// <summary>The keys of the revisions' documents in group info.</summary>
public static class HistoryKeys
{
    /// <summary>Followed by a list's name, a slash and a hash; the value is a <see cref="RevisionContents"/>.</summary>
    public const string Contents = Prefix + "contents/";

    /// <summary>The same for a compressed list, update or muster record.</summary>
    public const string Documents = Prefix + "documents/";

    /// <summary>The same for a manifest.</summary>
    public const string Manifests = Prefix + "manifests/";

    /// <summary>Outside the intent, so that neither proctor nor each command reads the earlier revisions.</summary>
    private const string Prefix = "crux/list-history/";
}
