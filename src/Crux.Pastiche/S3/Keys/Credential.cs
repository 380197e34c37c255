namespace Crux.Pastiche.S3.Keys;

/// <summary>A key that this endpoint accepts. It is not a record, so that it never prints its secret.</summary>
internal sealed class Credential(KeyRecord record, KeySecret secret)
{
    public KeyRecord Record => record;

    public KeySecret Secret => secret;
}
