namespace Crux.Picket.Dns;

/// <summary>The response codes of RFC 1035 and RFC 6891.</summary>
internal enum DnsCode
{
    NoError = 0,
    FormatError = 1,
    ServerFailure = 2,
    NoSuchName = 3,
    NotImplemented = 4,
    Refused = 5,
    BadVersion = 16,
}
