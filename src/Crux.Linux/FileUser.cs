namespace Crux.Linux;

/// <summary>Makes the calling thread access files with another user's rights until it is disposed. Root gives up its overrides meanwhile.</summary>
public readonly struct FileUser(uint user, uint group) : IDisposable
{
    private readonly uint _group = Libc.SetFileGroup(group);
    private readonly uint _user = Libc.SetFileUser(user);

    public void Dispose()
    {
        _ = Libc.SetFileUser(_user);
        _ = Libc.SetFileGroup(_group);
    }
}
