namespace Crux.Compose;

/// <summary>Collects messages, so that the user gets all problems at once.</summary>
internal sealed class MessageLog
{
    /// <summary>Further notes and todos are left out, and a further error ends the work.</summary>
    private const int MaxOfAKind = 500,
        MaxTextLength = 600;

    private static readonly string TooManyErrors =
        $"The project has more than {MaxOfAKind} errors. Correct these first.";

    private readonly List<Message> _messages = [];
    private readonly HashSet<Message> _known = [];
    private readonly int[] _counts = new int[Enum.GetValues<MessageKind>().Length];
    private int _failedSteps;

    public IReadOnlyList<Message> All => _messages;

    public bool HasErrors => _counts[(int)MessageKind.Error] > 0;

    /// <summary>Whether <see cref="Run"/> was cut short, so that the project is incomplete.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>The text in one line, with nothing that a terminal would act on.</summary>
    public static string Printable(string text) =>
        string.Concat(text.Take(MaxTextLength).Select(c => char.IsControl(c) ? ' ' : c));

    /// <exception cref="ComposeException">There are too many errors.</exception>
    public void Add(MessageKind kind, Place place, string service, string topic, string text)
    {
        if (_counts[(int)kind] < MaxOfAKind)
            Record(kind, place, service, topic, text);
        else if (kind == MessageKind.Error)
            throw ComposeException.TooLarge(place, TooManyErrors);
    }

    /// <summary>Runs one step within <see cref="Run"/>, and records its refusal. Returns whether there was none.</summary>
    public bool Try(string service, Action step)
    {
        try
        {
            step();
            return true;
        }
        catch (ComposeException problem) when (!problem.EndsWork)
        {
            Add(MessageKind.Error, problem.Place, service, problem.Topic, problem.Message);
            // An error that repeats is recorded once, but costs as much each time.
            if (++_failedSteps > MaxOfAKind)
                throw ComposeException.TooLarge(problem.Place, TooManyErrors);
            return false;
        }
    }

    /// <summary>Runs all steps of the reading or of the translation. It records what ends them, and never throws for bad files.</summary>
    public void Run(Action steps)
    {
        try
        {
            steps();
        }
        catch (ComposeException problem)
        {
            HasEnded = problem.EndsWork;
            Record(MessageKind.Error, problem.Place, "", problem.Topic, problem.Message);
        }
    }

    private void Record(MessageKind kind, Place place, string service, string topic, string text)
    {
        var message = new Message(kind, place, Printable(service), Printable(topic), Printable(text));
        if (!_known.Add(message))
            return;
        _counts[(int)kind]++;
        _messages.Add(message);
    }
}
