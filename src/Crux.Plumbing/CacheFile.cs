using Google.Protobuf;

namespace Crux.Plumbing;

/// <summary>A file that lets a restarted process go on where the last one was. It appears by rename, and is not flushed.</summary>
/// <remarks>Only for what can be learned again: after a power loss or on a full disk it may be missing.</remarks>
public static class CacheFile
{
    /// <summary>Null if it is missing or damaged.</summary>
    public static T? Read<T>(string path, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(File.ReadAllBytes(path));
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>If the disk refuses, the old file is removed, so that nobody takes it for current.</summary>
    public static void Write(string path, IMessage content)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path + ".tmp", content.ToByteArray());
            File.Move(path + ".tmp", path, overwrite: true);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            Remove(path);
        }
    }

    /// <summary>It does nothing if the file is missing, or the disk refuses.</summary>
    public static void Remove(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // Nothing more can be done.
        }
    }
}
