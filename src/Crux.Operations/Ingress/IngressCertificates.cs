using Crux.Ingress;
using Crux.Operations.Files;
using Crux.Operations.Services;

namespace Crux.Operations.Ingress;

/// <summary>Stores, removes and renews certificates, and reads the flock's own authority.</summary>
public static class IngressCertificates
{
    private const int MaxFileBytes = 128 << 10;

    public static async Task<Outcome<AuthorityJson>> GetAuthorityAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var root = await IngressRoutes.CallsOf(client).GetAuthorityAsync(new(), client.Options(cancellationToken));
        return new AuthorityJson(root.Chain);
    }

    public static async Task<Outcome<CertificateState>> PutAsync(
        Session session,
        CertificatePaths files,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var text = await TextInput.ReadAsync(session.Caller, files.Chain, MaxFileBytes, cancellationToken);
        var secret = files.Key is { } path
            ? await TextInput.ReadAsync(session.Caller, path, MaxFileBytes, cancellationToken)
            : text;
        return await IngressRoutes
            .CallsOf(client)
            .PutCertificateAsync(new() { Chain = text, PrivateKey = secret }, client.Options(cancellationToken));
    }

    public static async Task<Outcome<CertificateState>> RemoveAsync(
        Session session,
        string host,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        return await IngressRoutes
            .CallsOf(client)
            .RemoveCertificateAsync(new() { Host = host }, client.Options(cancellationToken));
    }

    public static async Task<Outcome<CertificateState>> RenewAsync(
        Session session,
        string host,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        return await IngressRoutes
            .CallsOf(client)
            .RenewCertificateAsync(new() { Host = host }, client.Options(cancellationToken));
    }
}
