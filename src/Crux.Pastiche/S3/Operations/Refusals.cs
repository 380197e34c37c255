namespace Crux.Pastiche.S3.Operations;

/// <summary>What to change in a request that asks for a feature which the endpoint lacks.</summary>
internal static class Refusals
{
    private const string Encryption =
        "It does not encrypt what it stores. Set 'encrypt = false' and no key in Terraform's backend, "
        + "or leave out the client's option, such as --sse. To protect the data, encrypt it in the client, or encrypt the nodes' disks.";

    private const string Access =
        "Access goes by key, to all buckets: see 'crux s3 key new'. Leave out the ACL or policy. "
        + "To share one object, presign a URL.";

    private const string Versions =
        "A write replaces the object. Turn versioning off in the client, and keep versions under their own keys.";

    /// <param name="name">A header or a parameter.</param>
    public static S3Exception Of(string what, string name)
    {
        bool Has(params string[] words) => words.Any(word => name.Contains(word, StringComparison.OrdinalIgnoreCase));
        var advice = name switch
        {
            _ when Has("encryption") => Encryption,
            _ when Has("acl", "grant", "policy") => Access,
            _ when Has("versioning") => Versions,
            _ when Has("storage-class") => "Use the class STANDARD.",
            _ => "Leave it out.",
        };
        return S3Exception.Unsupported(what, advice);
    }
}
