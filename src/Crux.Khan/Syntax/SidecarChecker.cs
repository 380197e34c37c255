using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Checks that sidecars fit their main services.</summary>
internal static class SidecarChecker
{
    /// <summary>What to do instead of a setting that no sidecar may have; null for the others.</summary>
    public static string? FindRefusal(string setting) =>
        setting switch
        {
            "exclusive" or "envoy" or "scale" or "sleep" => "Put it on the main service, which the sidecar follows.",
            _ => null,
        };

    /// <summary>A main service that is missing is no error here, because a node gets each statement by itself.</summary>
    public static void Check(Dictionary<string, (Token Name, Service Service)> services, TokenReader tokens)
    {
        foreach (var (name, service) in services.Values)
        {
            foreach (var other in service.ApartFrom)
            {
                if (services.GetValueOrDefault(other).Service?.Program.Beside is { } main)
                    tokens.Report(
                        name,
                        $"'{HordeNames.LocalOf(other)}' is a sidecar, which runs wherever its main service does.",
                        main == service.Name
                            ? "Remove it from 'apart from'."
                            : $"Write: apart from {HordeNames.LocalOf(main)}"
                    );
            }
        }
        foreach (
            var sidecars in services
                .Values.Where(it => it.Service.Program.Beside is not null)
                .GroupBy(it => it.Service.Program.Beside!)
        )
        {
            var main = services.GetValueOrDefault(sidecars.Key).Service?.Program;
            var ports = main is null ? [] : NumbersOf(main).ToHashSet();
            foreach (var (name, service) in sidecars)
            {
                if (
                    FindProblem(service.Program, main, HordeNames.LocalOf(sidecars.Key), ports) is var (problem, advice)
                )
                    tokens.Report(name, problem, advice);
                ports.UnionWith(service.Program.Network.IsPrivate ? [] : NumbersOf(service.Program));
            }
        }
    }

    private static IEnumerable<int> NumbersOf(ProgramSettings program) =>
        program
            .Ports.Where(port => program.Network.OptionsOf(port.Name) is not { IsUdp: true })
            .Select(port => port.Number > 0 ? port.Number : program.Network.OptionsOf(port.Name)?.Published ?? 0)
            .Where(number => number > 0);

    private static (string Problem, string Advice)? FindProblem(
        ProgramSettings sidecar,
        ProgramSettings? main,
        string name,
        HashSet<int> ports
    )
    {
        if (sidecar.IsJob || main is { IsJob: true })
            return ("A job can neither be a sidecar nor have one.", "Start both statements with 'run'.");
        if (main is null)
            return null;
        if (main.Beside is { } outer)
            return ($"'{name}' is a sidecar itself.", $"Write: beside {HordeNames.LocalOf(outer)}");
        if (
            sidecar.SharedVolumes.FirstOrDefault(shared => main.Volumes.All(own => own.Name != shared.Name)) is
            { } missing
        )
            return ($"'{name}' has no volume '{missing.Name}'.", $"Add a line to its block: volume {missing.Name}");
        if (sidecar.Network.IsPrivate)
            return null;
        if (NumbersOf(sidecar).FirstOrDefault(ports.Contains) is > 0 and var taken)
            return ($"Port {taken} is in use in the network of '{name}'.", "Give each port its own number.");
        if (!main.Network.IsPrivate)
            return null;
        if (sidecar.Uses.Count > 0)
            return ($"A sidecar shares the 'uses' lines of '{name}', and can't have its own.", "Move them there.");
        return sidecar.Ports.FirstOrDefault(port => port.Number == 0).Name is { } port
            ? (
                $"In the private network of '{name}', a sidecar's port needs a number.",
                $"For example: port {port} = 9100"
            )
            : null;
    }
}
