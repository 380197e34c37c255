using Crux.Contracts.Files;
using Microsoft.Extensions.Logging;

namespace Crux.Pastiche;

/// <summary>The log lines of pastiche. Event ids 6200 to 6249.</summary>
internal sealed partial class PasticheReporter(ILogger logger)
{
    public const string Category = "Crux.Pastiche";

    [LoggerMessage(EventId = 6200, Level = LogLevel.Information, Message = "Stored {Checksum}, {SizeBytes} bytes.")]
    public partial void Stored(Checksum checksum, long sizeBytes);

    [LoggerMessage(
        EventId = 6201,
        Level = LogLevel.Warning,
        Message = "The cached copy of {Checksum} was damaged and is deleted. Check this node's disk."
    )]
    public partial void Damaged(Checksum checksum);

    [LoggerMessage(EventId = 6203, Level = LogLevel.Warning, Message = "{Checksum} was not stored. {Reason}")]
    public partial void NotStored(Checksum checksum, string reason);

    [LoggerMessage(
        EventId = 6204,
        Level = LogLevel.Information,
        Message = "{Checksum} had too few copies, and now has {Copies}."
    )]
    public partial void Repaired(Checksum checksum, int copies);

    [LoggerMessage(
        EventId = 6205,
        Level = LogLevel.Warning,
        Message = "{Checksum} has too few copies; the leader will try again. {Reason}"
    )]
    public partial void NotRepaired(Checksum checksum, string reason);

    [LoggerMessage(
        EventId = 6206,
        Level = LogLevel.Error,
        Message = "The cache in {Directory} can't be read: {Reason}"
    )]
    public partial void Unreadable(string directory, string reason);

    [LoggerMessage(
        EventId = 6207,
        Level = LogLevel.Warning,
        Message = "Node {Node} sent wrong bytes for {Checksum}, and was dropped from the transfer."
    )]
    public partial void WrongBytes(string node, Checksum checksum);

    [LoggerMessage(
        EventId = 6208,
        Level = LogLevel.Information,
        Message = "Resuming {Checksum}: {Held} of {Pieces} pieces are on disk already."
    )]
    public partial void Resumed(Checksum checksum, int held, int pieces);

    [LoggerMessage(
        EventId = 6209,
        Level = LogLevel.Information,
        Message = "Deleted {Checksum}, {SizeBytes} bytes: {Reason}."
    )]
    public partial void Deleted(Checksum checksum, long sizeBytes, string reason);

    [LoggerMessage(
        EventId = 6210,
        Level = LogLevel.Warning,
        Message = "The offered path {Path} can't be read: {Reason}"
    )]
    public partial void OfferUnreadable(string path, string reason);

    [LoggerMessage(
        EventId = 6211,
        Level = LogLevel.Warning,
        Message = "Maintenance of the cache failed, and will be repeated: {Reason}"
    )]
    public partial void MaintenanceFailed(string reason);

    [LoggerMessage(
        EventId = 6212,
        Level = LogLevel.Warning,
        Message = "{Path} can't be read. It stays on disk, but does not count as a copy. Check its owner, its mode and this node's disk."
    )]
    public partial void CopyUnreadable(string path);

    [LoggerMessage(EventId = 6220, Level = LogLevel.Information, Message = "The S3 endpoint is at {Url}.")]
    public partial void S3Listening(string url);

    [LoggerMessage(EventId = 6221, Level = LogLevel.Error, Message = "An S3 request failed.")]
    public partial void S3Failed(Exception problem);

    [LoggerMessage(
        EventId = 6222,
        Level = LogLevel.Warning,
        Message = "The S3 certificate {Path} can't be used, so the previous one stays: {Reason}"
    )]
    public partial void CertificateKept(string path, string reason);

    [LoggerMessage(
        EventId = 6223,
        Level = LogLevel.Warning,
        Message = "An object of the bucket {Bucket} was stored as {Checksum}. {Warning}"
    )]
    public partial void S3FewCopies(string bucket, string checksum, string warning);
}
