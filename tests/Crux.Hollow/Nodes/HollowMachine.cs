using Crux.Hollow.Site;
using Crux.Node.Security;

namespace Crux.Hollow.Nodes;

/// <summary>What a hollow node keeps while it is switched off: its key and its state directory.</summary>
internal sealed class HollowMachine : IDisposable
{
    private readonly HollowProcess _process;
    private readonly NodeIdentity _identity;
    private readonly string _directory;
    private Tally _earlier = new();
    private RealFlock? _flock;
    private byte _incarnation;

    public HollowMachine(int number, HollowProcess process)
    {
        Number = number;
        _process = process;
        _identity = new NodeIdentity(process.Keys.KeyOf(number));
        _directory = Path.Join(process.States, SiteLayout.NameOf(number));
        HollowFiles.Fill(_directory, number, process.Keys.Layout.Nodes);
    }

    public int Number { get; }

    /// <summary>Null while it is switched off.</summary>
    public HollowNode? Node { get; private set; }

    public Tally Tally => Node is null ? _earlier : Node.Tally.Plus(_earlier);

    /// <exception cref="AggregateException">The node has broken.</exception>
    public void Follow(byte incarnation, RealFlock? flock)
    {
        if (Node?.Completion.Exception is { } broken)
            throw broken;
        if (flock is null || (incarnation == _incarnation && ReferenceEquals(flock, _flock)))
            return;
        if (incarnation != _incarnation)
            SwitchOff();
        _incarnation = incarnation;
        _flock = flock;
        if (incarnation == 0)
            return;

        var self = _process.Keys.Members[Number] with { Incarnation = incarnation };
        Node ??= new HollowNode(self, _identity, _directory, flock, _process);
        Node.Show(flock);
    }

    public void Dispose()
    {
        SwitchOff();
        _identity.Dispose();
    }

    private void SwitchOff()
    {
        if (Node is not { Tally: var last } node)
            return;
        _earlier = _earlier.Plus(
            new Tally
            {
                Starts = last.Starts,
                Stops = last.Stops,
                Lapses = last.Lapses,
            }
        );
        Node = null;
        node.Dispose();
    }
}
