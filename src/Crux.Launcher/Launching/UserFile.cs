using System.Text;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>An instance's copy of <c>/etc/passwd</c>, with an entry for it. Some programs, such as initdb and ssh, refuse a uid that has no name.</summary>
internal static class UserFile
{
    public const string Target = "/etc/passwd";

    private static readonly Lock Gate = new();

    public static string PathIn(InstanceFolder folder) => Path.Combine(folder.Root, "passwd");

    /// <summary>Brings the copy up to date with the machine's file. Returns false if the machine has none.</summary>
    public static bool Write(StoredSpec stored, InstanceFolder folder)
    {
        if (!File.Exists(Target))
            return false;
        var own =
            $"{InstanceName.Parse(stored.Start.Spec.Instance)}:x:{stored.User}:{stored.User}::{folder.Work}:/bin/sh";
        lock (Gate)
        {
            var (path, text) = (PathIn(folder), $"{File.ReadAllText(Target).TrimEnd('\n')}\n{own}\n");
            if (!File.Exists(path))
                File.WriteAllText(path, text);
            // A restart must not need disk space.
            if (File.ReadAllText(path) == text)
                return true;
            // It may be mounted, so a rename would not reach the program. It is not emptied first, so that no lookup fails.
            var bytes = Encoding.UTF8.GetBytes(text);
            using var file = Libc.Open(path, Libc.WriteOnly);
            RandomAccess.Write(file, bytes, 0);
            RandomAccess.SetLength(file, bytes.Length);
            return true;
        }
    }
}
