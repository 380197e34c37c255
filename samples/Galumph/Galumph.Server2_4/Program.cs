using Crux.Client;
using GalumphServer;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton<Names>();
builder.Services.AddHealthChecks().AddCheck<Names>("names");
// When a list runs it, CRUX_INSTANCE has the name under which it was published.
builder.AddCruxService<GalumphService>(builder.Configuration["CRUX_INSTANCE"] ?? "galumph2_4");
var app = builder.Build();
// For a browser, through a line such as: route "galumph.internal"
app.MapGet("/", () => $"Galumph greets you from {builder.Configuration["CRUX_NODE_NAME"] ?? "this machine"}.\n");
await app.RunAsync();
