using System.Runtime.CompilerServices;

namespace Crux.Simulator.Time;

/// <summary>An <see cref="EventHeap"/> whose next few events can be seen before their turn.</summary>
internal sealed class Agenda
{
    /// <summary>Events that can be seen.</summary>
    public const int Sight = 6;

    private readonly EventHeap _later = new();

    // In order, and full while any are in the heap.
    private Events _next;
    private int _seen;

    public int Count => _seen + _later.Count;

    /// <summary>When the next event happens; the end of time where none waits.</summary>
    public long NextAt => _seen > 0 ? _next[0].At : long.MaxValue;

    /// <summary>The next events, as far as is known now.</summary>
    public ReadOnlySpan<SimulatedEvent> Next => _next[.._seen];

    public void Push(in SimulatedEvent added)
    {
        if (_seen == Sight)
        {
            if (!added.IsBefore(_next[Sight - 1]))
            {
                _later.Push(added);
                return;
            }
            _later.Push(_next[--_seen]);
        }
        var place = _seen++;
        for (; place > 0 && added.IsBefore(_next[place - 1]); place--)
            _next[place] = _next[place - 1];
        _next[place] = added;
    }

    /// <summary>Takes the next event; there must be one.</summary>
    public SimulatedEvent Pop()
    {
        var first = Next[0];
        for (var place = 1; place < Sight; place++)
            _next[place - 1] = _next[place];
        if (_later.Count > 0)
            _next[Sight - 1] = _later.Pop();
        else
            _seen--;
        return first;
    }

    [InlineArray(Sight)]
    private struct Events
    {
        private SimulatedEvent _first;
    }
}
