using Google.Protobuf;

namespace Crux.Contracts;

/// <summary>Parses stored values, which anybody with write access may have replaced.</summary>
public static class WireParsing
{
    /// <summary>The message; null if the bytes are none.</summary>
    public static T? TryParse<T>(this MessageParser<T> parser, ReadOnlySpan<byte> bytes)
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
