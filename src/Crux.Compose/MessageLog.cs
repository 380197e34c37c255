namespace Crux.Compose;

/// <summary>Collects messages, so that the user gets all problems at once.</summary>
internal sealed class MessageLog
{
    /// <summary>Further messages of one kind are left out.</summary>
    private const int MaxOfAKind = 500,
        MaxTextLength = 600;

    private readonly List<Message> _messages = [];
    private readonly int[] _counts = new int[Enum.GetValues<MessageKind>().Length];

    public IReadOnlyList<Message> All => _messages;

    public bool HasErrors => _counts[(int)MessageKind.Error] > 0;

    /// <summary>The text in one line, with nothing that a terminal would act on.</summary>
    public static string Printable(string text) =>
        string.Concat(text.Take(MaxTextLength).Select(c => char.IsControl(c) ? ' ' : c));

    public void Add(MessageKind kind, Place place, string service, string topic, string text)
    {
        var message = new Message(kind, place, Printable(service), Printable(topic), Printable(text));
        if (_counts[(int)kind] == MaxOfAKind || _messages.Contains(message))
            return;
        _counts[(int)kind]++;
        _messages.Add(message);
    }

    /// <summary>Runs one step, and records its refusal. Returns whether there was none.</summary>
    public bool Try(string service, Action step)
    {
        try
        {
            step();
            return true;
        }
        catch (ComposeException problem)
        {
            Add(MessageKind.Error, problem.Place, service, problem.Topic, problem.Message);
            return false;
        }
    }
}
