using Crux.Client;
using GalumphServer;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton<Names>();
builder.Services.AddHealthChecks().AddCheck<Names>("names");
// When a list runs it, CRUX_INSTANCE has the name under which it was published.
builder.AddCruxService<GalumphService>(builder.Configuration["CRUX_INSTANCE"] ?? "galumph2_4");
await builder.Build().RunAsync();
