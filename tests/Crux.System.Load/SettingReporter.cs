using Crux.Client;
using Microsoft.AspNetCore.Builder;

namespace Crux.System.Load;

/// <summary>An application that copies one value of its manifest to its own keys in group info, whenever the manifest changes.</summary>
internal static class SettingReporter
{
    public static async Task<int> RunAsync(Arguments arguments, CancellationToken stopping)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Configuration.AddCruxManifest();
        await using var app = builder.Build();
        using var info = new CruxGroupInfo();
        while (true)
        {
            var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var subscription = app
                .Configuration.GetReloadToken()
                .RegisterChangeCallback(_ => changed.TrySetResult(), null);
            await info.PutAsync(
                arguments.Required("name"),
                app.Configuration[arguments.Required("key")] ?? "",
                stopping
            );
            await changed.Task.WaitAsync(stopping);
        }
    }
}
