using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Crux.Linux;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Hosting;
using Crux.Pastiche.S3.Protocol;
using Crux.Plumbing;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;

namespace Crux.Pastiche.S3.Storage;

/// <summary>The unfinished multipart uploads of this endpoint, each a folder on its disk.</summary>
/// <remarks>Thread-safe. A part is a file named by its number: the content, its <see cref="ObjectRecord"/>, and that record's length (4 bytes, big-endian).</remarks>
internal sealed class UploadStore(string root, PasticheParts pastiche, TimeProvider time)
{
    private const string RecordName = "upload";
    private const int IdLength = 32;

    /// <summary>An upload that gets no part for this long is deleted.</summary>
    private static readonly TimeSpan IdleLimit = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();

    public static S3Exception InvalidPart(int number) =>
        new(400, "InvalidPart", $"Part {number} was not uploaded, or has another ETag or checksum.");

    /// <summary>Gives the upload its id.</summary>
    public Task CreateAsync(UploadRecord upload) =>
        Disk.RunAsync(() =>
            pastiche.Store.Write(() =>
            {
                upload.Id = RandomNumberGenerator.GetHexString(IdLength, lowercase: true);
                lock (_gate)
                {
                    if (Folders().Length >= S3Limits.MaxUploads)
                        throw new S3Exception(
                            403,
                            "QuotaExceeded",
                            $"This endpoint has {S3Limits.MaxUploads:N0} unfinished multipart uploads, which is the limit. Complete or abort some."
                        );
                    DurableFile.Create(
                        Path.Join(Disk.MakeDirectory(Path.Join(root, upload.Id)), RecordName),
                        upload.ToByteArray()
                    );
                }
            })
        );

    public UploadRecord Get(string id, string bucket, string key) =>
        Find(id) is { } upload && upload.Bucket == bucket && upload.Object.Key == key ? upload : throw NoSuchUpload();

    /// <summary>The upload that a request adds to. Otherwise a key that may not publish could add content to the upload of one that may.</summary>
    public UploadRecord GetOwn(S3Request request)
    {
        var upload = Get(request.Target["uploadId"]!, request.Bucket, request.Key);
        return upload.AccessKey == request.Credential.Record.AccessKey
            ? upload
            : throw S3Exception.Denied("Another key started this upload.");
    }

    public IEnumerable<UploadRecord> List(string bucket) =>
        Folders().Select(folder => Find(folder.Name)).OfType<UploadRecord>().Where(upload => upload.Bucket == bucket);

    /// <summary>Stores a part durably, replacing one with the same number.</summary>
    /// <param name="receive">Passes the content to its argument, verifies it, and describes it.</param>
    public async Task<ObjectRecord> PutPartAsync(
        UploadRecord upload,
        int number,
        long sizeBytes,
        Func<Action<ReadOnlyMemory<byte>>, Task<ObjectRecord>> receive,
        CancellationToken cancellationToken
    )
    {
        var (temporary, path, offset) = (pastiche.Store.Layout.NewTemporary(), PathOf(upload, number), 0L);
        SafeFileHandle? file = null;
        void Append(ReadOnlyMemory<byte> block) =>
            pastiche.Store.Write(() => Disk.Write(file!, block.Span, (offset += block.Length) - block.Length));
        try
        {
            using var room = await pastiche.Space.ReserveAsync(
                new(sizeBytes, IsOutsideCache: true),
                () => file = Disk.Create(temporary, sizeBytes),
                cancellationToken
            );
            var part = await receive(Append);
            part.ModifiedUnixSeconds = time.GetUtcNow().ToUnixTimeSeconds();
            byte[] tail = [.. part.ToByteArray(), .. new byte[sizeof(int)]];
            BinaryPrimitives.WriteInt32BigEndian(tail.AsSpan(^sizeof(int)), part.CalculateSize());
            Append(tail);
            await Disk.RunAsync(() =>
                pastiche.Store.Write(() =>
                {
                    Posix.Flush(file!, temporary);
                    lock (_gate)
                        File.Move(temporary, Find(upload.Id) is null ? throw NoSuchUpload() : path, overwrite: true);
                    Posix.FlushDirectory(Path.GetDirectoryName(path)!);
                })
            );
            return part;
        }
        finally
        {
            file?.Dispose();
            Disk.TryDelete(temporary);
        }
    }

    public IEnumerable<int> ListNumbers(UploadRecord upload) =>
        Disk.List(Path.Join(root, upload.Id))
            .Select(file => int.TryParse(file.Name, CultureInfo.InvariantCulture, out var number) ? number : 0)
            .Where(number => number > 0)
            .Order();

    public ObjectRecord GetPart(UploadRecord upload, int number)
    {
        using var file = Disk.TryOpen(PathOf(upload, number));
        return Describe(file) ?? throw InvalidPart(number);
    }

    /// <summary>The content of the parts, which must still be as described. Each block is valid until the next is asked for.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Read(
        UploadRecord upload,
        IEnumerable<(int Number, ObjectRecord Part)> parts
    )
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(PasticheLimits.PieceBytes);
        foreach (var (number, part) in parts)
        {
            using var file = Disk.TryOpen(PathOf(upload, number));
            if (!part.Equals(Describe(file)))
                throw InvalidPart(number);
            for (var offset = 0L; offset < part.SizeBytes; offset += buffer.Memory.Length)
            {
                var block = buffer.Memory[..(int)Math.Min(buffer.Memory.Length, part.SizeBytes - offset)];
                yield return Disk.TryRead(file!, block.Span, offset) ? block : throw InvalidPart(number);
            }
        }
    }

    public Task DeleteAsync(string id) =>
        Disk.RunAsync(() =>
        {
            if (!IsId(id))
                return;
            lock (_gate)
                Disk.TryDelete(Path.Join(root, id, RecordName));
            try
            {
                Directory.Delete(Path.Join(root, id), recursive: true);
            }
            catch (Exception problem) when (PasticheFault.IsOfDisk(problem))
            {
                // Another request has deleted it, or the folder expires later.
            }
        });

    public async Task ExpireAsync()
    {
        foreach (var folder in Folders().Where(folder => time.GetUtcNow() - folder.LastWriteTimeUtc > IdleLimit))
            await DeleteAsync(folder.Name);
    }

    private static bool IsId(string id) => id.Length == IdLength && id.All(char.IsAsciiHexDigit);

    private static S3Exception NoSuchUpload() =>
        new(404, "NoSuchUpload", "The multipart upload has ended or expired, or was started on another endpoint.");

    private static ObjectRecord? Describe(SafeFileHandle? file)
    {
        var (end, length) = (file is null ? -1 : RandomAccess.GetLength(file) - sizeof(int), new byte[sizeof(int)]);
        if (
            end < 0
            || !Disk.TryRead(file!, length, end)
            || BinaryPrimitives.ReadInt32BigEndian(length) is not (> 0 and <= S3Limits.MaxHeaderBytes and var count)
            || count > end
        )
            return null;
        var record = new byte[count];
        return Disk.TryRead(file!, record, end - count) ? Records.TryParse(ObjectRecord.Parser, record) : null;
    }

    private string PathOf(UploadRecord upload, int number) =>
        Path.Join(root, upload.Id, number.ToString(CultureInfo.InvariantCulture));

    private DirectoryInfo[] Folders() => Directory.Exists(root) ? new DirectoryInfo(root).GetDirectories() : [];

    private UploadRecord? Find(string id)
    {
        try
        {
            return IsId(id)
                ? Records.TryParse(UploadRecord.Parser, File.ReadAllBytes(Path.Join(root, id, RecordName)))
                : null;
        }
        catch (Exception problem) when (problem is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }
}
