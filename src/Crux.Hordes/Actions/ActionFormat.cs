using System.Security.Cryptography;
using Crux.Placement.Commands;
using Google.Protobuf;

namespace Crux.Hordes.Actions;

/// <summary>How a <see cref="SignedAction"/> travels with its call.</summary>
public static class ActionFormat
{
    /// <summary>The kind of its signed document.</summary>
    public const string Kind = "action v1";

    /// <summary>The header that carries the document.</summary>
    public const string Header = AuditTrail.ActionHeader;

    /// <summary>What ties a signature to one request. It is empty for a stream of requests, which is null here.</summary>
    public static ByteString HashOf(IMessage? request) =>
        request is null ? ByteString.Empty : ByteString.CopyFrom(SHA256.HashData(request.ToByteArray()));
}
