using Crux.Cli.Startup;
using Crux.Cli.Text;

return await CruxCommand.RunAsync(args, Terminal.OfProcess());
