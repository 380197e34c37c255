using Crux.Hollow;
using Crux.Hollow.Nodes;
using Crux.Hollow.Real;
using Crux.Hollow.Site;
using Crux.Node;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

// keys --site DIR --nodes N       makes the hollow nodes' identities
// run --site DIR FLAGS            is a real node, with the flags of 'fulcrum run'
// nodes --site DIR --process P    runs that process's hollow nodes
var flags = new ConfigurationBuilder()
    .AddCommandLine(
        args[1..],
        new Dictionary<string, string> { ["--flock-file"] = "FlockFile", ["--state"] = "StateDirectory" }
    )
    .Build();
var files = new SiteFiles(flags["site"]!);
var options = flags.Get<CruxNodeOptions>()!;
using var loggers = LoggerFactory.Create(logging =>
    logging
        .SetMinimumLevel(args[0] == "run" ? LogLevel.Information : LogLevel.Warning)
        .AddFilter("Microsoft", LogLevel.Warning)
        .AddFilter("Grpc", LogLevel.Warning)
        .AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.TimestampFormat = "HH:mm:ss.fff ";
        })
);
switch (args[0])
{
    case "keys":
        SiteKeys.Write(files, flags.GetValue<int>("nodes"));
        break;
    case "run":
        await RealNode.RunAsync(options, files, loggers);
        break;
    default:
        await new HollowProcess(options, files, flags.GetValue<int>("process"), loggers).RunAsync();
        break;
}
