namespace Crux.System.Tests.Volumes;

/// <summary>Files whose last bytes become zeros between two passes of a copy. rsync 3.2 can leave the old bytes there.</summary>
internal static class ZeroedFiles
{
    public const string Create = """
        head -c 64K /dev/urandom >dense
        truncate -s 64M holes; head -c 64K /dev/urandom >>holes
        cp holes grown; mkdir deep; cp holes deep/linked; ln deep/linked twin
        """;

    public const string Change = """
        for file in dense holes twin; do size=$(stat -c %s $file); truncate -s -3000 $file; truncate -s $size $file; done
        truncate -s 128M grown; cp holes late
        """;

    /// <summary>Prints the content, and then the files that take more than 2 MiB: there must be none.</summary>
    public const string Describe =
        "find . -type f -exec md5sum {} + | sort -k2; find . -type f -printf '%k %p\\n' | awk '$1 > 2048'";

    /// <summary>The oldest rsync that this system offers. <c>./test</c> unpacks it.</summary>
    public static string OldRsync
    {
        get
        {
            var path = Environment.GetEnvironmentVariable("CRUX_TEST_OLD_RSYNC");
            Assert.SkipWhen(path is null, "CRUX_TEST_OLD_RSYNC names no rsync. ./test sets it.");
            return path;
        }
    }
}
