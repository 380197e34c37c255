using Crux.Simulator.Scenarios.Reading;

namespace Crux.Simulator.Scenarios;

/// <summary>Reads one step. Each kind has its own keys; another kind's are errors.</summary>
internal static class StepReader
{
    /// <summary>Kinds as files spell them.</summary>
    public static readonly IReadOnlyList<(string Word, StepKind Kind)> Words =
        [.. Enum.GetValues<StepKind>().Select(kind => (char.ToLowerInvariant(kind.ToString()[0]) + kind.ToString()[1..], kind))];

    private static readonly TimeSpan Day = TimeSpan.FromDays(1), Tick = TimeSpan.FromMilliseconds(1);

    public static Step Read(Section section, NetworkConditions network, IReadOnlyList<RackPlan> racks, IReadOnlyList<FlockPlan> flocks)
    {
        string[] words = [.. Words.Select(it => it.Word)];
        var word = section.Choice("do", "wait", words);
        var kind = Words.First(it => it.Word == word).Kind;
        var step = new Step(kind, section.Line)
        {
            At = section.OptionalSpan("at", TimeSpan.Zero, Day),
            After = section.Span("after", TimeSpan.Zero, TimeSpan.Zero, Day),
        };
        if (step.At is not null && section.Has("after"))
            throw section.Problem("at", "A step has 'at' or 'after', not both.");
        step = ReadMore(section, step, network);
        if (TakesNodes(kind))
            step = step with { Nodes = NodePickReader.Read(section, "nodes", StandardNodes(kind), racks, flocks) };
        if (kind is StepKind.Partition or StepKind.OneWay && NodePickReader.Read(section, "from", NodePick.All, racks, flocks) is var from && from != NodePick.All)
            step = step with { From = from };
        section.End($"the step '{word}'");
        return step;
    }

    private static bool TakesNodes(StepKind kind) => kind is not (StepKind.Wait or StepKind.Await or StepKind.Heal or StepKind.Network or StepKind.CrossWire);

    private static NodePick StandardNodes(StepKind kind) => kind switch
    {
        StepKind.PowerOn => new NodePick(NodePickKind.Down),
        StepKind.StepDown => new NodePick(NodePickKind.Leader),
        StepKind.ClockRate => NodePick.All,
        _ => new NodePick(NodePickKind.Some, 1),
    };

    private static Step ReadMore(Section section, Step step, NetworkConditions network) => step.Kind switch
    {
        StepKind.Await => ReadAwait(section, step),
        StepKind.PowerOn => step with { Over = section.Span("over", TimeSpan.Zero, TimeSpan.Zero, Day) },
        StepKind.Pause => step with { For = section.Span("for", TimeSpan.FromSeconds(20), Tick, Day) },
        StepKind.Stutter => ReadStutter(section, step),
        StepKind.Loss => ReadLoss(section, step),
        StepKind.FlipFlop => step with { Period = section.Span("period", TimeSpan.FromSeconds(20), Tick, Day), For = section.OptionalSpan("for", Tick, Day) },
        StepKind.ClockRate => step with { Ppm = section.Whole("ppm", 500, 0, 10_000) },
        StepKind.Starve => step with
        {
            Processing = section.Span("processing", TimeSpan.FromMilliseconds(10), TimeSpan.Zero, TimeSpan.FromSeconds(1)),
            For = section.OptionalSpan("for", Tick, Day),
        },
        StepKind.Network => ReadNetwork(section.Object("network"), step, network),
        StepKind.ReuseAddress or StepKind.Move => step with { Over = section.Span("over", TimeSpan.Zero, TimeSpan.Zero, Day) },
        StepKind.Flood => step with
        {
            PerSecond = section.Number("perSecond", 50_000, 0.1, 1_000_000),
            For = section.Span("for", TimeSpan.FromSeconds(10), Tick, Day),
            Bytes = section.Whole("bytes", 200, 1, IConfab.MaxDatagramBytes),
            Forged = section.Flag("forged", false),
        },
        _ => step,
    };

    private static Step ReadNetwork(Section? section, Step step, NetworkConditions network) =>
        step with { Network = NetworkReader.Read(section, network), KeepsLoss = section?.Has("loss") != true };

    private static Step ReadStutter(Section section, Step step)
    {
        var stutter = step with
        {
            Stall = section.Span("stall", TimeSpan.FromSeconds(1), Tick, Day),
            Period = section.Span("period", TimeSpan.FromSeconds(3), Tick, Day),
            Together = section.Flag("together", false),
            For = section.OptionalSpan("for", Tick, Day),
        };
        if (stutter.For < stutter.Stall)
            throw section.Problem("for", "Not one stall fits: 'for' must be at least as long as 'stall'.");
        return stutter.Stall < stutter.Period
            ? stutter
            : throw section.Problem("do", "These nodes would never run: 'stall' must be shorter than 'period', which counts from the beginning of one stall to that of the next.");
    }

    private static Step ReadLoss(Section section, Step step)
    {
        var lossy = step with
        {
            Inbound = section.Number("inbound", 0, 0, 1),
            Outbound = section.Number("outbound", 0, 0, 1),
            For = section.OptionalSpan("for", Tick, Day),
        };
        return section.Has("inbound") || section.Has("outbound") ? lossy : throw section.Problem("do", "Nothing is lost: say how much of what arrives with 'inbound', of what is sent with 'outbound', 0 to 1.");
    }

    private static Step ReadAwait(Section section, Step step)
    {
        var goal = section.Choice("what", "rest", "rest", "fullView", "names", "leader", "fencedLeader", "alarmed", "keys", "newKeys");
        return step with
        {
            Goal = Enum.Parse<Goal>(goal, ignoreCase: true),
            Within = section.Span("within", TimeSpan.FromSeconds(60), Tick, Day),
            Name = section.Text("as", goal, 64),
        };
    }
}
