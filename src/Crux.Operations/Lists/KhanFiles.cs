using System.Text;
using Crux.Khan;
using Crux.Plumbing;

namespace Crux.Operations.Lists;

/// <summary>Checks and formats the files of lists. Neither needs a node.</summary>
public static class KhanFiles
{
    public static Outcome<List<ListFile>> Check(string[] paths)
    {
        var files = paths.Select(ListFile.Read).ToList();
        return new(files, files.Exists(file => file.Errors.Count > 0) ? ExitCode.No : ExitCode.Ok);
    }

    /// <summary>Changes no file if one of them can't be parsed.</summary>
    public static Outcome<KhanFormatting> Format(string[] paths, bool onlyCheck)
    {
        var files = paths.Select(ListFile.Read).ToList();
        if (files.Exists(file => file.List.Errors.Count > 0))
            return new(new KhanFormatting(files, Changed: null), ExitCode.No);
        var changed = files
            .Select(file => (file.Path, Bytes: Encoding.UTF8.GetBytes(KhanFormatter.Format(file.Text))))
            .Where(file => !File.ReadAllBytes(file.Path).SequenceEqual(file.Bytes))
            .ToList();
        foreach (var (path, bytes) in onlyCheck ? [] : changed)
        {
            var target = File.ResolveLinkTarget(Path.GetFullPath(path), returnFinalTarget: true)?.FullName ?? path;
            var mode = File.GetUnixFileMode(target);
            DurableFile.Replace(target, bytes);
            File.SetUnixFileMode(target, mode);
        }
        return new(
            new KhanFormatting(files, changed.ConvertAll(file => file.Path)),
            onlyCheck && changed.Count > 0 ? ExitCode.No : ExitCode.Ok
        );
    }
}
