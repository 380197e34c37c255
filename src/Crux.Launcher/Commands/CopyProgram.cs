using System.IO.Compression;
using System.IO.Pipelines;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Plumbing.Copying;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Commands;

/// <summary>The process of a <see cref="CopyCommand"/>. Descriptor 3 is the instance's root directory, and the archive is its input or its output.</summary>
public static class CopyProgram
{
    /// <summary>The first argument with which <c>fulcrum</c> is this program.</summary>
    public const string Verb = "copy-files";

    private const int RootDescriptor = 3,
        BufferBytes = 64 << 10;

    /// <summary>Returns the exit code. Warnings and the reason of a failure go to standard error, each on one line.</summary>
    /// <param name="argument">A <see cref="CopyTask"/> in base 64.</param>
    public static int Run(string argument)
    {
        var task = CopyTask.Parser.ParseFrom(Convert.FromBase64String(argument));
        using var root = new SafeFileHandle(RootDescriptor, ownsHandle: true);
        var tree = FileTree.Rooted(root);
        var path = Path.Combine(task.Directory, task.Copy.Path.Length > 0 ? task.Copy.Path : ".");
        try
        {
            if (task.Copy.Inward)
                Unpack(task, tree, path);
            else
                Pack(new(tree, path, task.Copy.FollowLink));
            return 0;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            Say(problem.Message);
            return 1;
        }
    }

    private static void Say(string text) => Console.Error.WriteLine(text.ReplaceLineEndings(" "));

    // Not through Console, which ignores a reader that has gone.
    private static void Pack(FilePacker packer)
    {
        using var output = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, BufferBytes);
        packer.Write(output, Say);
    }

    private static void Unpack(CopyTask task, FileTree tree, string path)
    {
        var owners =
            !task.SetsOwners ? CopyOwners.Caller
            : task.Owner is { } owner ? CopyOwners.Fixed(owner.User, owner.Group)
            : CopyOwners.Archived;
        var sourceName = task.Copy.SourceName.Length > 0 ? task.Copy.SourceName : null;
        using var input = Uncompressed(Console.OpenStandardInput());
        new FileUnpacker(tree, path, sourceName, owners) { FollowsLink = true, Warn = Say }.Read(input);
    }

    private static Stream Uncompressed(Stream input)
    {
        var reader = PipeReader.Create(input, new(bufferSize: BufferBytes));
        var start = reader.ReadAtLeastAsync(2).AsTask().GetAwaiter().GetResult().Buffer;
        var isZipped = start.FirstSpan is [0x1F, 0x8B, ..];
        reader.AdvanceTo(start.Start);
        return isZipped ? new GZipStream(reader.AsStream(), CompressionMode.Decompress) : reader.AsStream();
    }
}
