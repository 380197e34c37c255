using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Checks that a service can scale or sleep as its block says.</summary>
internal static class LoadChecker
{
    public static void Check(IReadOnlyCollection<(Token Name, Service Service)> services, TokenReader tokens)
    {
        // A line with an error is missing from its block, and would be asked for here.
        if (tokens.Errors.Count > 0)
            return;
        var sidecars = services.Select(it => it.Service.Program).ToLookup(program => program.Beside);
        foreach (var (name, service) in services)
        {
            var load = service.Program.Load;
            List<ProgramSettings> beside = [.. sidecars[service.Name]];
            if (load.Scales && FindScaleProblem(service, beside) is var (reason, advice))
                tokens.Report(name, $"{name.Quoted} can't scale by load, because {reason}.", advice);
            else if (load.SleepAfter > TimeSpan.Zero && FindSleepProblem(service, beside) is var (cause, remedy))
                tokens.Report(name, $"{name.Quoted} can't sleep, because {cause}.", remedy);
        }
    }

    private static (string Reason, string Advice)? FindScaleProblem(Service service, List<ProgramSettings> sidecars) =>
        service switch
        {
            { Program.IsJob: true } => ("it is a job", "Remove 'scale', or start the statement with 'run'."),
            { Program.IsExclusive: true } => ("it is exclusive", "Remove 'scale' or 'exclusive'."),
            _ when service.Program.HasStorage || sidecars.Exists(it => it.HasStorage) => (
                "each of its instances keeps data of its own",
                "Remove 'scale', or mount a volume of the list as 'shared' or 'read-only'."
            ),
            { On: not null } => ("it runs on each node of a set", "Write 'min 2 max 10 where SET' in place of 'on'."),
            { Count: not Count.Number { Value: 1 } } => (
                "it has a count",
                "Write limits such as 'min 2 max 10' in place of the count."
            ),
            { Max: KhanList.MaxCount } => ("it has no 'max'", "Give it limits, such as: min 2 max 10"),
            { Program: { Load.CpuPercent: > 0, CpuMillis: 0 } } => (
                "the percentage needs a 'cpu' line",
                "Add one such as: cpu 0.5"
            ),
            { Program: { Load.Requests: > 0, Routes.Count: 0 } } => (
                "only the requests of a route are counted",
                "Add a 'route' line, or write: scale by cpu 70%"
            ),
            _ => null,
        };

    private static (string Reason, string Advice)? FindSleepProblem(Service service, List<ProgramSettings> sidecars) =>
        service switch
        {
            { Program.IsJob: true } => ("it is a job", "Remove 'sleep', or start the statement with 'run'."),
            { Program.Routes.Count: 0 } => ("only a request through a route wakes it", "Add a 'route' line."),
            _ when service.On is not null || service.Count.CountsNodes => (
                "its count depends on the nodes",
                "Give it a fixed count, and choose its nodes with 'where'."
            ),
            { Min: > 0 } => ($"it has 'min {service.Min}'", "Write 'min 0', or remove 'sleep'."),
            _ when sidecars.Append(service.Program).Any(Publishes) => (
                "a connection to a published port would not wake it",
                "Remove 'publish', and reach it through a route, such as 'route tcp 5432'."
            ),
            _ when sidecars.Exists(it => it.Routes.Count > 0) => (
                "a request to its sidecar would not wake it",
                "Move the sidecar's routes to this service, or remove 'sleep'."
            ),
            _ => null,
        };

    private static bool Publishes(ProgramSettings program) =>
        program.Network.Ports.Any(port => port.Published is not null);
}
