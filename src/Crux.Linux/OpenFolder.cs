using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>A directory that stays the same whatever happens to its path. No method follows a link among its entries.</summary>
/// <remarks>A name has no slash, and "." is the folder itself. Every method throws <see cref="IOException"/> if the kernel refuses.</remarks>
/// <param name="shown">Its path, for messages.</param>
public sealed unsafe partial class OpenFolder(SafeFileHandle handle, string shown) : IDisposable
{
    private const string Library = "libc";
    private const int FollowLink = 0x400;
    private const uint EveryRight = 0x1FF;

    // O_TMPFILE, which includes O_DIRECTORY.
    private static readonly int Unnamed =
        RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 0x40_4000 : 0x41_0000;

    public string Shown => shown;

    /// <summary>Whether its files are views of the kernel, as in <c>/proc</c> and <c>/sys</c>.</summary>
    public bool IsOfKernel
    {
        get
        {
            const long Proc = 0x9FA0,
                Sys = 0x6265_6572,
                Cgroup = 0x27_E0EB,
                Cgroup2 = 0x6367_7270;
            var status = stackalloc long[32];
            return StatFileSystem(handle, status) == 0 && status[0] is Proc or Sys or Cgroup or Cgroup2;
        }
    }

    internal SafeFileHandle Handle => handle;

    public string ShownOf(string name) => name == "." && shown.Length > 0 ? shown : Path.Join(shown, name);

    public List<string> List() => At(".", RawFiles.List);

    /// <summary>Null if nothing is there.</summary>
    public FileStatus? Inspect(string name) => At(name, path => RawFiles.Inspect(path));

    public string ReadLink(string name) => At(name, RawFiles.ReadLink);

    /// <summary>Null unless the entry is a regular file. Nothing else is opened, because that could block or act on a device.</summary>
    public FileStream? OpenFile(string name) => At(name, path =>
        {
            using var place = MountTree.TryOpen(handle, name, MountTree.Beneath | MountTree.NoLinks, out _);
            if (place is null || RawFiles.Inspect(place.ProcPath(), followLast: true) is not { IsRegular: true })
                return null;
            return new FileStream(Reopen(place, path), FileAccess.Read, bufferSize: 0);
        });

    /// <summary>Creates a file that has no name, and so ends with this process. Null if the file system can't.</summary>
    public FileStream? TryCreateUnnamed()
    {
        try
        {
            return new(Libc.Open(PathOf("."), Libc.WriteOnly | Unnamed), FileAccess.Write, bufferSize: 0);
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Gives a file of <see cref="TryCreateUnnamed"/> a name that is free.</summary>
    public void Name(FileStream file, string name) =>
        Change(name, path =>
            Libc.Demand(
                LinkAt(Libc.CurrentDirectory, file.SafeFileHandle.ProcPath(), Libc.CurrentDirectory, path, FollowLink),
                $"create {path}"
            )
        );

    /// <inheritdoc cref="RawFiles.CreateFile"/>
    public FileStream CreateFile(string name) => At(name, RawFiles.CreateFile);

    /// <summary>Does nothing if a folder is there.</summary>
    public void CreateFolder(string name) => Change(name, path =>
        {
            if (RawFiles.Inspect(path) is not { IsDirectory: true })
                Libc.Demand(MakeFolder(path, EveryRight), $"create {path}");
        });

    public void CreatePipe(string name) => Change(name, RawFiles.CreatePipe);

    public void CreateLink(string name, string target) => Change(name, path => RawFiles.CreateLink(path, target));

    public void CreateHardLink(string name, OpenFolder other, string existing) =>
        Change(name, path => Libc.Demand(Libc.Link(other.PathOf(existing), path), $"create the hard link {path}"));

    /// <summary>It replaces whatever has the new name, except a directory.</summary>
    public void Rename(string name, string next) =>
        Change(next, path => Libc.Demand(Libc.Rename(PathOf(name), path), $"replace {path}"));

    /// <summary>Removes an entry that is no directory, if it is there and can be removed.</summary>
    public void TryDelete(string name) => _ = DirectoryEntries.Remove(handle, RawPath.Encode(name));

    public void SetOwner(string name, uint user, uint group) => Change(name, path => Libc.GiveTo(path, user, group));

    public void SetTime(string name, DateTime time) => Change(name, path => RawFiles.SetTime(path, time));

    public void SetMode(string name, UnixFileMode mode)
    {
        // chmod would follow a link that has taken the entry's place.
        using var place = MountTree.TryOpen(handle, name, MountTree.Beneath | MountTree.NoLinks, out _);
        var result = place is null ? -1 : ChangeMode(place.ProcPath(), (uint)mode);
        Libc.Demand(result, $"change the mode of {ShownOf(name)}");
    }

    /// <summary>Puts its entries on disk.</summary>
    public void Flush() => Change(".", path => Libc.Flush(path));

    public void Dispose() => handle.Dispose();

    private static SafeFileHandle Reopen(SafeFileHandle place, string path) =>
        Libc.Own(OpenPath(place.ProcPath(), Libc.ReadOnly | Libc.CloseOnExec), $"open {path}");

    private string PathOf(string name) => $"{handle.ProcPath()}/{name}";

    private void Change(string name, Action<string> change) => At(name, path =>
        {
            change(path);
            return 0;
        });

    private T At<T>(string name, Func<string, T> call)
    {
        try
        {
            return call(PathOf(name));
        }
        catch (IOException problem)
        {
            throw new IOException(problem.Message.Replace(PathOf(name), ShownOf(name), StringComparison.Ordinal));
        }
    }

    [LibraryImport(Library, EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenPath(string path, int flags);

    [LibraryImport(Library, EntryPoint = "mkdir", SetLastError = true, StringMarshallingCustomType = typeof(RawPath))]
    private static partial int MakeFolder(string path, uint mode);

    [LibraryImport(Library, EntryPoint = "chmod", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ChangeMode(string path, uint mode);

    [LibraryImport(Library, EntryPoint = "linkat", SetLastError = true, StringMarshallingCustomType = typeof(RawPath))]
    private static partial int LinkAt(int fromFolder, string existing, int toFolder, string created, int flags);

    [LibraryImport(Library, EntryPoint = "fstatfs", SetLastError = true)]
    private static partial int StatFileSystem(SafeFileHandle file, long* status);
}
