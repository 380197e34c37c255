using Google.Protobuf;

namespace Crux.Pastiche.S3;

/// <summary>Reads stored messages that may be damaged.</summary>
internal static class Records
{
    public static T? TryParse<T>(MessageParser<T> parser, ReadOnlySpan<byte> bytes)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
