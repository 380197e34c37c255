namespace Crux.Node.Systems;

/// <summary>Section <c>Crux:Etcd</c>: keeps group info in an etcd cluster in place of the keepers. All nodes of a flock need the same cluster and prefix.</summary>
public sealed class EtcdOptions
{
    /// <summary>The cluster's client URLs, separated by commas, such as <c>https://10.0.0.5:2379</c>. Needed.</summary>
    public string? Endpoints { get; set; }

    /// <summary>A PEM file with the certificates that etcd's must chain to. Default: those that the machine trusts.</summary>
    public string? CaFile { get; set; }

    /// <summary>A PEM file with this node's client certificate. Default: none.</summary>
    public string? CertFile { get; set; }

    /// <summary>A PEM file with that certificate's private key. Default: the key is in <see cref="CertFile"/>.</summary>
    public string? KeyFile { get; set; }

    /// <summary>What all of Crux's keys in etcd start with. Default <c>/crux/</c>.</summary>
    public string Prefix { get; set; } = "/crux/";

    /// <summary>The entries of <see cref="Endpoints"/>.</summary>
    public string[] SplitEndpoints() =>
        Endpoints?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];

    /// <summary>What is wrong with these options, a sentence each.</summary>
    public IEnumerable<string> Problems()
    {
        if (SplitEndpoints().Length == 0)
            yield return "Crux:Etcd has no Endpoints: set Crux:Etcd:Endpoints to one text with commas, such as \"https://10.0.0.5:2379,https://10.0.0.6:2379\".";
        if (
            !SplitEndpoints()
                .All(text =>
                    Uri.TryCreate(text, UriKind.Absolute, out var url)
                    && url is { Scheme: "https", PathAndQuery: "/", UserInfo: "" }
                )
        )
            yield return "Each of Crux:Etcd:Endpoints must have the form https://HOST:PORT. Crux does not use etcd without TLS.";
        if (!string.IsNullOrEmpty(KeyFile) && string.IsNullOrEmpty(CertFile))
            yield return "Crux:Etcd:KeyFile needs Crux:Etcd:CertFile.";
        foreach (
            var file in new[] { CaFile, CertFile, KeyFile }.Where(file =>
                !string.IsNullOrEmpty(file) && !File.Exists(file)
            )
        )
            yield return $"Crux:Etcd names the file {file}, which does not exist.";
    }
}
