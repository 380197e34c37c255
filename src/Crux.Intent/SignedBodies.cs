using Crux.Documents;
using Google.Protobuf;

namespace Crux.Intent;

/// <summary>Reads the body of a signed document, without checking the signature.</summary>
public static class SignedBodies
{
    private const int SignatureBytes = 64;

    /// <summary>A document without a key and a valid signature, for previews.</summary>
    public static byte[] Unsigned(IMessage body) => [1, 0, .. new byte[SignatureBytes], .. body.ToByteArray()];

    /// <summary>Null if the bytes are no signed document with such a message.</summary>
    public static T? Parse<T>(ReadOnlyMemory<byte> raw, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        try
        {
            return SignedDocument.TryRead(raw, out var signed) ? parser.ParseFrom(signed.Body.Span) : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
