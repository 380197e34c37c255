using Google.Protobuf;

namespace Crux.Backups;

/// <summary>Reads messages that others have written.</summary>
public static class Messages
{
    /// <summary>Null if the bytes are no such message.</summary>
    public static T? TryParse<T>(MessageParser<T> parser, ReadOnlyMemory<byte> bytes)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(bytes.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
