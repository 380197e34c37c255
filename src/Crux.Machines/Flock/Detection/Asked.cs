namespace Crux.Machines.Flock.Detection;

/// <summary>
/// The last questions that went out: to whom, under which number, in which turn. Kept by column, so that an answer, which comes more often
/// than anything else while somebody asks, looks through the numbers alone. Twelve kilobytes: only who asks has them.
/// </summary>
internal sealed class Asked(int room)
{
    private readonly uint[] _numbers = new uint[room];
    private readonly NetAddress[] _who = new NetAddress[room];

    // 0 where nothing is under way; negative where another of that turn was answered.
    private readonly long[] _turns = new long[room];
    private int _place;

    /// <summary>Notes a question; the oldest makes room.</summary>
    public void Add(NetAddress who, uint number, long turn)
    {
        (_who[_place], _numbers[_place], _turns[_place]) = (who, number, turn);
        _place = (_place + 1) % room;
    }

    /// <summary>Takes an answer, and tells whether it is the first of its turn; false where the member was not asked under this number, or too long ago.</summary>
    public bool TryAnswer(NetAddress who, uint number, out bool isFirst)
    {
        isFirst = false;
        for (var place = _numbers.AsSpan().LastIndexOf(number); place >= 0; place = _numbers.AsSpan(0, place).LastIndexOf(number))
        {
            var turn = _turns[place];
            if (turn == 0 || _who[place] != who)
                continue;
            (_turns[place], isFirst) = (0, turn > 0);
            if (isFirst)
                _turns.AsSpan().Replace(turn, -turn);
            return true;
        }
        return false;
    }
}
