using System.Globalization;

namespace Crux.Bench.Volumes;

/// <summary>Measures processes together with their descendants, which may be in other namespaces.</summary>
internal static class ProcessFamily
{
    private const int ParentField = 1,
        PagesField = 21;

    public static long ResidentBytesOf(IEnumerable<int> ancestors)
    {
        var all = Directory.EnumerateDirectories("/proc").Select(Read).OfType<Entry>().ToList();
        var family = ancestors.ToHashSet();
        while (all.FindAll(it => family.Contains(it.Parent) && !family.Contains(it.Pid)) is [_, ..] children)
            family.UnionWith(children.Select(it => it.Pid));
        return all.Where(it => family.Contains(it.Pid)).Sum(it => it.Pages) * Environment.SystemPageSize;
    }

    private static Entry? Read(string folder)
    {
        try
        {
            if (!int.TryParse(Path.GetFileName(folder), out var pid))
                return null;
            var line = File.ReadAllText($"{folder}/stat");
            var fields = line[(line.LastIndexOf(')') + 2)..].Split(' ');
            return new(
                pid,
                int.Parse(fields[ParentField], CultureInfo.InvariantCulture),
                long.Parse(fields[PagesField], CultureInfo.InvariantCulture)
            );
        }
        catch (IOException)
        {
            return null;
        }
    }

    private sealed record Entry(int Pid, int Parent, long Pages);
}
