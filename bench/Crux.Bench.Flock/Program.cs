using Crux.Bench.Flock;

if (Request.Read(args, Console.Out, Console.Error, out var exitCode) is not { } request)
    return exitCode;
if (request.Scenario is null)
{
    foreach (var name in Targets.All.Select(target => target.Scenario.Name).Distinct().Order(StringComparer.Ordinal))
        Console.WriteLine(name);
    return 0;
}
var targets = Targets.All.Where(target => target.Scenario.Name == request.Scenario);
return new Measurement(request, Console.Out, Console.Error, TimeProvider.System).Run(targets, CancellationToken.None) ? 0 : 1;
