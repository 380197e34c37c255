namespace Crux.Placement.Tests.Chaos;

/// <summary>The list that the simulation's operator wants, and what should run for it once all nodes are in order.</summary>
internal sealed record Wishes(int Nodes)
{
    /// <summary>They must stop before they are replaced.</summary>
    public static readonly string[] StopFirst = ["agent1", "db1", "kv1", "ledger1"];

    public static readonly string[] Services = [.. StopFirst, "part1", "side1", "web1"];

    public int Web { get; init; } = 4;

    public int Percent { get; init; } = 60;

    /// <summary>By service.</summary>
    public IReadOnlyDictionary<string, int> Versions { get; init; } = new Dictionary<string, int>();

    /// <summary>A service whose rule has a typing mistake, whose program crashes, or whose statement is left out.</summary>
    public string Mistyped { get; init; } = "";

    public string Crashing { get; init; } = "";

    public string Dropped { get; init; } = "";

    public bool HasJob { get; init; }

    public Wishes Corrected => this with { Mistyped = "", Crashing = "", Dropped = "" };

    public string Text =>
        string.Join('\n', Services.Where(name => name != Dropped).Select(StatementOf))
        + (HasJob ? "\nonce job1 x100% { exec \"/quit\" }" : "");

    public int CountOf(string service) =>
        service switch
        {
            "web1" => Web,
            "part1" => ((Nodes * Percent) + 99) / 100,
            "agent1" or "db1" => Nodes,
            "kv1" => 2,
            _ => 1,
        };

    public string ProgramOf(string service) =>
        service == Crashing ? "/crash" : $"/v{Versions.GetValueOrDefault(service)}";

    private string StatementOf(string service)
    {
        var label = service == Mistyped ? "label(redy)" : "label(ready)";
        var (placement, setting) = service switch
        {
            "web1" => ($"x{Web} where {label}", "memory 64MiB"),
            "part1" => ($"x{Percent}% where {label}", ""),
            "agent1" => ($"on {label}", "port http = 80"),
            "db1" => ($"x100% where {label} apart node", "volume data"),
            "kv1" => ($"x2 where {label}", "volume data"),
            "ledger1" => ($"where {label}", "exclusive"),
            _ => (service == Mistyped ? "on nodes(legder1)" : "on nodes(ledger1)", ""),
        };
        return $"run {service} {placement} {{\nexec \"{ProgramOf(service)}\"\ndeadline 30s\n{setting}\n}}";
    }
}
