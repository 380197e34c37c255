using System.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Replicas;

/// <summary>Makes one folder of volumes equal to another on this node, with a confined rsync.</summary>
/// <param name="listing">A file that remembers the last pass. Delete it whenever anything else may have changed the target.</param>
internal sealed class FolderCopy(LauncherSite site, string source, string target, string listing)
{
    private const int Vanished = 24,
        KeptMessageBytes = 1 << 10;

    // rsync trusts size and time, which a program can leave unchanged. So each pass lists inodes and ctimes, and gives a wrong time to the
    // copy of each file that differs from the last list. A file that has changed just now may change again within the same tick, and
    // only a flush makes the next write to a mapped page set the ctime. rsync writes in place, so such a file with several names is deleted.
    // With --sparse and --inplace, rsync 3.2 leaves old bytes where a file now ends in zeros. So the run that makes holes gives no file
    // its time, and the run after it compares the content. That one also mends or reports whatever the first has failed at.
    private const string Script = """
        export LC_ALL=C
        now=$(mktemp) || exit 1
        since=$(($(date +%s) - 2)) stale=1000000007
        for volume; do case $(stat -f -c %T "$SOURCE/$volume") in ext2/ext3 | xfs | btrfs) sync -f "$SOURCE/$volume" || since=0 ;; *) since=0 ;; esac; done
        (cd "$SOURCE" && find "$@" -type f \( -newerct "@$since" -printf 'U ' -o -printf 'T ' \) -printf '%i %C@ %p\0') | sort -z >"$now" || exit 1
        comm -z -13 - "$now" | cut -z -d ' ' -f 4- | xargs -0 -r touch -c -h -d "@$stale" 2>/dev/null
        find "$@" -type f -newermt "@$((stale - 1))" ! -newermt "@$stale" -links +1 -delete || exit 1
        result=0
        copy() { rsync --archive --hard-links --numeric-ids --inplace --no-whole-file --modify-window=-1 "$@"; }
        for volume; do
            find "$SOURCE/$volume" -type f -size +4k -printf '%S %P\0' | grep -zE '^(0|[^ ]*e-)' | cut -z -d ' ' -f 2- |
                copy --sparse --no-times --from0 --files-from=- "$SOURCE/$volume/" "$volume/" >/dev/null 2>&1
            copy --acls --xattrs --delete '--filter=-x security.selinux' '--filter=-x system.*' "$SOURCE/$volume/" "$volume/" </dev/null >&2
            code=$?
            case $code in 0) ;; 24) result=24 ;; *) exit $code ;; esac
        done
        grep -az '^T' "$now"
        exit $result
        """;

    /// <summary>Copies what differs, and puts it on disk.</summary>
    /// <param name="isLast">Nothing else has the source, so the two must be equal afterwards.</param>
    /// <exception cref="IOException">The copy is not complete.</exception>
    /// <exception cref="OperationCanceledException">It was cancelled.</exception>
    public void Pass(bool isLast, CancellationToken cancellationToken)
    {
        var names = VolumeStore.NamesIn(source);
        var user = VolumeUser.Read(source);
        Prepare(names, user);
        if (names.Count > 0)
        {
            var first = user ?? throw new IOException($"{source} does not say which uids its files have.");
            // A pass that fails leaves no list, so the next one compares every file.
            using var earlier = Libc.Open(listing, Libc.ReadOnly | Libc.Create);
            File.Delete(listing);
            File.Delete(listing + ".new");
            using var later = Libc.Open(listing + ".new", Libc.WriteOnly | Libc.Create);
            var (exitCode, messages) = Run(names, first, earlier, later, cancellationToken);
            if (exitCode != 0 && (isLast || exitCode != Vanished))
                throw new IOException(
                    $"rsync ends with exit code {exitCode}: {messages.ReplaceLineEndings(" ").Trim()}"
                );
            File.Move(listing + ".new", listing);
        }
        Libc.Flush(target, wholeFileSystem: true);
        // After a thaw the flush succeeds although the peer has nothing. The cancellation comes before any thaw.
        cancellationToken.ThrowIfCancellationRequested();
    }

    private void Prepare(List<string> names, uint? user)
    {
        if (Directory.Exists(target) && VolumeUser.Read(target) != user)
            Trash.Delete(target);
        Directory.CreateDirectory(target, Modes.Searchable);
        foreach (var name in VolumeStore.NamesIn(target).Except(names))
            Trash.Delete(Path.Combine(target, name));
        if (user is not { } first)
            return;
        if (VolumeUser.Read(target) is null)
            VolumeUser.Write(target, first);
        foreach (var path in names.Select(name => Path.Combine(target, name)).Where(path => !Directory.Exists(path)))
            Libc.GiveTo(Directory.CreateDirectory(path, Modes.Private).FullName, first, first);
    }

    private (int ExitCode, string Messages) Run(
        List<string> names,
        uint user,
        SafeFileHandle input,
        SafeFileHandle output,
        CancellationToken cancellationToken
    )
    {
        string[] command = ["sh", "-c", Script, "sh", .. names.Select(name => $"./{name}")];
        var run = new VolumeRun
        {
            Names = { names },
            Command = { command },
            Writes = true,
        };
        var sandbox = new VolumeSandbox(site, run, new(target, source, LockPath: null, user), user);
        var errors = Libc.CreatePipe();
        using SafeFileHandle reader = errors.Reader,
            writer = errors.Writer;
        var pid = site.VolumePrograms.Add(() => sandbox.Start(new(output, writer, input)));
        try
        {
            writer.Dispose();
            using var process = ProcessHandle.OfChild(pid);
            var messages = "";
            var exitCode = ExecSession.Finish(process, () =>
            {
                using var program = new FolderProgram(site, process);
                using var registration = cancellationToken.Register(program.Evict);
                messages = ReadStart(reader);
                process.WaitForExit(TimeSpan.MaxValue);
            });
            cancellationToken.ThrowIfCancellationRequested();
            return (exitCode, messages);
        }
        finally
        {
            site.VolumePrograms.Remove(pid);
        }
    }

    // It reads until the last process has closed the pipe.
    private static string ReadStart(SafeFileHandle pipe)
    {
        using var stream = new FileStream(pipe, FileAccess.Read, bufferSize: 0);
        var start = new byte[KeptMessageBytes];
        var count = stream.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        stream.CopyTo(Stream.Null);
        return Encoding.UTF8.GetString(start, 0, count);
    }
}
