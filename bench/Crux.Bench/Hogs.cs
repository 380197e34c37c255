namespace Crux.Bench;

/// <summary>As many threads as there are cores, which do nothing but run until this is disposed.</summary>
internal sealed class Hogs : IDisposable
{
    private volatile bool _isOver;

    public Hogs()
    {
        for (var core = 0; core < Environment.ProcessorCount; core++)
            new Thread(Run) { IsBackground = true }.Start();
    }

    public void Dispose() => _isOver = true;

    private void Run()
    {
        // No pause in it: a hypervisor would take that for waiting.
        while (!_isOver)
        {
        }
    }
}
