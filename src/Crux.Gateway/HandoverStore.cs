using Crux.Linux;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Gateway;

/// <summary>The file <c>state1</c>: what a gateway would hand over. If it dies while the daemon is down, the next one serves from this.</summary>
/// <remarks>Not thread-safe. The file counts only until the machine restarts, so it is never flushed.</remarks>
public sealed class HandoverStore(GatewayFolder folder)
{
    private readonly string _path = Path.Combine(folder.Root, "state1");
    private Handover? _written;

    /// <summary>Null if there is none from this boot.</summary>
    public Handover? Read()
    {
        try
        {
            var stored = StoredHandover.Parser.ParseFrom(File.ReadAllBytes(_path));
            return stored.Version == GatewayFolder.Version && stored.BootId == ProcessStat.BootId
                ? stored.Handover
                : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    public void Write(Handover handover)
    {
        if (handover.Equals(_written))
            return;
        var stored = new StoredHandover
        {
            Version = GatewayFolder.Version,
            BootId = ProcessStat.BootId,
            Handover = handover,
        };
        var temporary = $"{_path}.tmp";
        try
        {
            var options = new FileStreamOptions
            {
                Mode = FileMode.Create,
                Access = FileAccess.Write,
                UnixCreateMode = DurableFile.OwnerOnly,
            };
            using (var file = new FileStream(temporary, options))
                stored.WriteTo(file);
            File.Move(temporary, _path, overwrite: true);
            _written = handover;
        }
        catch (IOException)
        {
            // An outdated file could bring back a route or a permission that an operator has withdrawn.
            Delete();
        }
    }

    /// <summary>Removes the file, and with it the private keys of the ingress.</summary>
    public void Delete()
    {
        _written = null;
        try
        {
            File.Delete(_path);
        }
        catch (IOException)
        {
            // The folder is gone, or the disk takes no writes at all.
        }
    }
}
