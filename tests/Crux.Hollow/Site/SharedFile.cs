using System.Text.Json;

namespace Crux.Hollow.Site;

/// <summary>A value that one process writes and others poll.</summary>
internal sealed class SharedFile<T>(string path)
    where T : class
{
    private readonly Lock _gate = new();
    private byte[] _bytes = [];
    private T? _value;

    /// <summary>Null before the first write. It returns the same object for as long as the file is unchanged.</summary>
    public T? Read()
    {
        lock (_gate)
        {
            var bytes = File.Exists(path) ? File.ReadAllBytes(path) : [];
            if (!bytes.AsSpan().SequenceEqual(_bytes))
                _value = bytes.Length == 0 ? null : (T?)JsonSerializer.Deserialize(bytes, typeof(T), SiteJson.Default);
            _bytes = bytes;
            return _value;
        }
    }

    public void Delete() => File.Delete(path);

    public void Write(T value)
    {
        var temporary = $"{path}.{Environment.ProcessId}";
        File.WriteAllBytes(temporary, JsonSerializer.SerializeToUtf8Bytes(value, typeof(T), SiteJson.Default));
        File.Move(temporary, path, overwrite: true);
    }
}
