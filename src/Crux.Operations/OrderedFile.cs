namespace Crux.Operations;

/// <summary>
/// A file with a secret that counts only once an order holds. Where the order certainly does not, the file goes; where it may, it stays: nobody
/// could make it again.
/// </summary>
public sealed class OrderedFile(ICaller caller) : IDisposable
{
    private string? _path;
    private bool _mayHold;
    private bool _isTold;

    /// <summary>The file is written.</summary>
    public void IsAt(string path) => _path = path;

    /// <summary>From now on the order may hold, whatever comes back.</summary>
    public void OrderIsSent() => _mayHold = true;

    /// <summary>The node said no.</summary>
    public void OrderIsRefused() => _mayHold = false;

    /// <summary>The command's answer names the file.</summary>
    public void IsTold() => _isTold = true;

    public void Dispose()
    {
        if (_path is null || _isTold)
            return;
        if (_mayHold)
            caller.LogWarning( $"Keep {_path}: the order that activates it was sent, and there is no other copy. 'crux audit' shows whether it was taken.");
        else
            File.Delete(_path);
    }
}
