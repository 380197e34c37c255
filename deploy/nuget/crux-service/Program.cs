// Run it:     crux run . --as hello_1 -n 3
// Update it:  crux publish . --as hello_2 && crux update hello --wait
using Crux.Client;

var builder = WebApplication.CreateBuilder(args);
builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);

// Crux sets CRUX_INSTANCE to the name under which the program was published.
builder.AddCruxService<HelloService>(builder.Configuration["CRUX_INSTANCE"] ?? "hello_0");
await builder.Build().RunAsync();
