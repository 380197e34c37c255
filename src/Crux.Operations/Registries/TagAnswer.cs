namespace Crux.Operations.Registries;

/// <summary>What a registry says about a tag without a pull.</summary>
public abstract record TagAnswer
{
    /// <param name="Digest">Of the manifest or the index that the tag names now.</param>
    public sealed record Found(string Digest) : TagAnswer;

    /// <summary>The registry is down or limits requests.</summary>
    /// <param name="Reason">A sentence.</param>
    public sealed record Unavailable(string Reason) : TagAnswer;

    /// <summary>Any other answer, such as a refusal. skopeo has to ask again, and says what is wrong.</summary>
    public sealed record Unclear : TagAnswer;
}
