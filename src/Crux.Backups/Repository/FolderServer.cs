using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Crux.Picket.Linux;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Crux.Backups.Repository;

/// <summary>Serves a repository in a directory to a confined restic, by version 2 of restic's REST protocol on a loopback port.</summary>
/// <remarks>So the launcher mounts no path that the node names, and all files belong to the node's user. Only locks can be deleted.</remarks>
internal sealed class FolderServer : IHostLifetime, IAsyncDisposable
{
    private const string ListType = "application/vnd.x.restic.rest.v2";

    private static readonly string[] Kinds = ["data", "index", "keys", "locks", "snapshots"];

    private readonly string _folder;
    private readonly string _password = RandomNumberGenerator.GetHexString(32);
    private readonly WebApplication _app;

    private FolderServer(string folder)
    {
        _folder = folder;
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = "/" });
        // The default one would take the daemon's signals.
        builder.Services.AddSingleton<IHostLifetime>(this);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0);
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Limits.MinRequestBodyDataRate = kestrel.Limits.MinResponseDataRate = null;
        });
        _app = builder.Build();
        _app.Run(ServeAsync);
    }

    /// <summary>For restic. It holds a password.</summary>
    public string Repository => $"rest:http://crux:{_password}@{new Uri(_app.Urls.Single()).Authority}/";

    /// <summary>Why a file could not be read or written; null if nothing failed.</summary>
    public string? Problem { get; private set; }

    public static async Task<FolderServer> StartAsync(string folder, CancellationToken cancellationToken)
    {
        var server = new FolderServer(folder);
        await server._app.StartAsync(cancellationToken);
        return server;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    Task IHostLifetime.WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostLifetime.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static bool IsId(string name) => name.Length == 64 && name.All(char.IsAsciiHexDigitLower);

    private static async Task ListAsync(string folder, HttpResponse response)
    {
        var files = Directory.Exists(folder) ? new DirectoryInfo(folder).GetFiles("*", SearchOption.AllDirectories) : [];
        var entries = files.Where(file => IsId(file.Name)).Select(file => new JsonObject { ["name"] = file.Name, ["size"] = file.Length });
        response.ContentType = ListType;
        await response.WriteAsync(new JsonArray([.. entries]).ToJsonString());
    }

    private static async Task SaveAsync(string path, HttpContext http)
    {
        var folder = Directory.CreateDirectory(Path.GetDirectoryName(path)!).FullName;
        var partial = $"{path}-tmp-{RandomNumberGenerator.GetHexString(8)}";
        try
        {
            await using (var file = File.Create(partial))
            {
                await http.Request.Body.CopyToAsync(file, http.RequestAborted);
                Node.Security.DurableFile.Flush(file, partial);
            }
            File.Move(partial, path, overwrite: true);
            Libc.Flush(folder);
            Libc.Flush(Path.GetDirectoryName(folder)!);
        }
        finally
        {
            File.Delete(partial);
        }
    }

    private static async Task SendAsync(string path, HttpContext http)
    {
        var length = new FileInfo(path).Length;
        var range = http.Request.GetTypedHeaders().Range?.Ranges.FirstOrDefault();
        var start = Math.Min(range?.From ?? 0, length);
        var count = Math.Clamp((range?.To ?? length) - start + 1, 0, length - start);
        http.Response.StatusCode = range is null ? StatusCodes.Status200OK : StatusCodes.Status206PartialContent;
        http.Response.ContentLength = count;
        if (!HttpMethods.IsHead(http.Request.Method))
            await http.Response.SendFileAsync(path, start, count, http.RequestAborted);
    }

    private async Task ServeAsync(HttpContext http)
    {
        var expected = Encoding.ASCII.GetBytes($"Basic {Convert.ToBase64String(Encoding.ASCII.GetBytes($"crux:{_password}"))}");
        try
        {
            if (CryptographicOperations.FixedTimeEquals(expected, Encoding.ASCII.GetBytes($"{http.Request.Headers.Authorization}")))
                await AnswerAsync(http);
            else
                http.Response.StatusCode = StatusCodes.Status401Unauthorized;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException && !http.RequestAborted.IsCancellationRequested)
        {
            Problem = problem.Message;
            throw;
        }
    }

    private Task AnswerAsync(HttpContext http)
    {
        var parts = $"{http.Request.Path}".Split('/', StringSplitOptions.RemoveEmptyEntries);
        var path = parts switch
        {
            ["config"] => Path.Combine(_folder, "config"),
            ["data", var name] when IsId(name) => Path.Combine(_folder, "data", name[..2], name),
            [var kind, var name] when Kinds.Contains(kind) && IsId(name) => Path.Combine(_folder, kind, name),
            _ => null,
        };
        switch (http.Request.Method)
        {
            case "GET" when parts is [var kind] && Kinds.Contains(kind):
                return ListAsync(Path.Combine(_folder, kind), http.Response);
            case "GET" or "HEAD" when File.Exists(path):
                return SendAsync(path, http);
            case "POST" when path is not null && parts is [not "keys", _]:
                return SaveAsync(path, http);
            case "DELETE" when path is not null && parts[0] == "locks":
                File.Delete(path);
                return Task.CompletedTask;
            default:
                http.Response.StatusCode = StatusCodes.Status404NotFound;
                return Task.CompletedTask;
        }
    }
}
