using System.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Launcher.Launching;

/// <summary>Which of its secrets an instance has printed, so that its output can be masked after the secrets have been removed.</summary>
/// <remarks>Not thread-safe. The file <c>printed1</c> is a <see cref="PrintedSecrets"/>. It holds only what the log beside it has held.</remarks>
internal sealed class OutputSecrets
{
    private readonly string _path;
    private readonly PrintedSecrets _printed = new();
    private SecretMask _unprinted;
    private bool _isSaved = true;

    public OutputSecrets(string folder, InstanceSpec spec)
    {
        _path = Path.Combine(folder, "printed1");
        if (File.Exists(_path))
            _printed.MergeFrom(File.ReadAllBytes(_path));
        Mask = _unprinted = new(_printed.Terms);
        Add(spec);
    }

    /// <summary>All the secrets that it has had.</summary>
    public SecretMask Mask { get; private set; }

    public IEnumerable<string> Printed => _printed.Terms;

    /// <summary>The size of the longest secret that it has not printed yet; 0 if there is none.</summary>
    public int LongestBytes { get; private set; }

    /// <summary>Takes the secrets of new files. The program may still know the old ones.</summary>
    public void Add(InstanceSpec spec)
    {
        Mask = new([.. Mask.Terms, .. SecretMask.Of(spec).Terms]);
        ListUnprinted();
    }

    /// <summary>Looks at output, and records each secret in it on disk.</summary>
    public void Scan(ReadOnlySpan<byte> output)
    {
        if (_unprinted.FindIn(Encoding.UTF8.GetString(output)) is { Count: > 0 } found)
        {
            _printed.Terms.AddRange(found);
            _isSaved = false;
            ListUnprinted();
        }
        Save();
    }

    /// <summary>Tries again after a full disk. Until then the memory has them.</summary>
    public void Save()
    {
        try
        {
            if (!_isSaved)
                DurableFile.Replace(_path, _printed.ToByteArray());
            _isSaved = true;
        }
        catch (IOException)
        {
            _isSaved = false;
        }
    }

    private void ListUnprinted()
    {
        _unprinted = new(Mask.Terms.Except(_printed.Terms));
        LongestBytes = _unprinted.Terms.Select(Encoding.UTF8.GetByteCount).DefaultIfEmpty().Max();
    }
}
