using System.Security.Cryptography;
using System.Text;
using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Linux;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Placement.Dean;

/// <summary>The secrets of the instances in the node's share, in the folder <c>dean/secrets</c>. Only the leader could give them again.</summary>
/// <remarks>Each instance has its own file, so that a full disk can't keep one from being erased. Thread-safe.</remarks>
public sealed class KeptSecretStore(string flockDirectory)
{
    private const uint Version = 1;

    private readonly string _folder = Path.Combine(flockDirectory, "dean", "secrets");
    private readonly Lock _gate = new();
    private HashSet<string> _allowed = [];

    /// <summary>By their names in the spec; null unless the node has all of them.</summary>
    public Dictionary<string, string>? Read(InstanceSpec spec)
    {
        try
        {
            var kept = KeptSecrets.Parser.TryParse(File.ReadAllBytes(PathOf(spec.Id)));
            return kept is { Version: Version } && spec.Secrets.All(it => kept.Texts.ContainsKey(it.Reference))
                ? spec.Secrets.ToDictionary(it => it.Name, it => kept.Texts[it.Reference])
                : null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Keeps an instance's secrets, unless it has left the share meanwhile.</summary>
    /// <param name="texts">By their names in the spec.</param>
    /// <returns>Why they are not on disk; null if they are.</returns>
    public string? Write(InstanceSpec spec, IReadOnlyDictionary<string, string> texts)
    {
        var kept = new KeptSecrets { Version = Version };
        foreach (var secret in spec.Secrets)
            kept.Texts[secret.Reference] = texts[secret.Name];
        return Change(() =>
        {
            if (!_allowed.Contains(PathOf(spec.Id)))
                return;
            Directory.CreateDirectory(_folder, DurableFile.OwnerOnly | UnixFileMode.UserExecute);
            Posix.FlushDirectory(Path.GetDirectoryName(_folder)!);
            DurableFile.Replace(PathOf(spec.Id), kept.ToByteArray());
        });
    }

    /// <summary>Erases the secrets of all other instances.</summary>
    /// <returns>Why some are still on disk; null if none is.</returns>
    public string? Retain(IEnumerable<InstanceSpec> specs) =>
        Change(() =>
        {
            _allowed = [.. specs.Where(spec => spec.Secrets.Count > 0).Select(spec => PathOf(spec.Id))];
            var unused = Directory.Exists(_folder) ? Directory.GetFiles(_folder).Except(_allowed).ToList() : [];
            unused.ForEach(File.Delete);
            if (unused.Count > 0)
                Posix.FlushDirectory(_folder);
        });

    private string PathOf(string id) =>
        Path.Combine(_folder, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id))));

    private string? Change(Action change)
    {
        try
        {
            lock (_gate)
                change();
            return null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return $"{_folder} can't be changed: {problem.Message.TrimEnd('.')}. Free some space, or repair the disk.";
        }
    }
}
