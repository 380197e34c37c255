using System.Text;

namespace Crux.Begat.Storage;

/// <summary>A file of records, each a list of words: NUL ends a word, and a second NUL the record. Words are never empty. The last record is dropped if it is torn.</summary>
internal sealed class RecordFile(string path)
{
    private const string End = "\0\0";

    public List<string[]> Read()
    {
        var parts = (File.Exists(path) ? Encoding.UTF8.GetString(File.ReadAllBytes(path)) : "").Split(End);
        var records = parts.SkipLast(1).Select(record => record.Split('\0')).ToList();
        if (parts[^1].Length > 0)
            Replace(records);
        return records;
    }

    public void Append(string[] record) => File.AppendAllText(path, string.Join('\0', record) + End);

    public void Replace(IEnumerable<string[]> records)
    {
        File.WriteAllText(path + ".new", string.Concat(records.Select(record => string.Join('\0', record) + End)));
        File.Move(path + ".new", path, overwrite: true);
    }
}
