using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Crux.Plumbing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Crux.Backups.Storage;

/// <summary>Serves a repository to one job, by version 2 of restic's REST protocol on a loopback port.</summary>
internal sealed class ResticServer : IHostLifetime, IAsyncDisposable
{
    public const string User = "crux";

    /// <summary>A request fails when the repository has done nothing for it for this long.</summary>
    public static readonly TimeSpan StallLimit = TimeSpan.FromMinutes(2);

    private const string ListType = "application/vnd.x.restic.rest.v2";

    /// <summary>A larger file is refused. restic's packs have about 16 MiB.</summary>
    private const int MaxFileBytes = 512 << 20;

    private const int ChunkBytes = 64 << 10;

    private readonly IRepositoryFiles _files;
    private readonly string _spoolFolder;
    private readonly TimeProvider _time;
    private readonly WebApplication _app;
    private readonly TaskCompletionSource _stalled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ResticServer(IRepositoryFiles files, string spoolFolder, TimeProvider time)
    {
        _files = files;
        _spoolFolder = spoolFolder;
        _time = time;
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = "/" });
        // The default one would take the daemon's signals.
        builder.Services.AddSingleton<IHostLifetime>(this);
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.Listen(IPAddress.Loopback, 0);
                kestrel.Limits.MaxRequestBodySize = MaxFileBytes;
                kestrel.Limits.MinRequestBodyDataRate = null;
                kestrel.Limits.MinResponseDataRate = null;
            });
        _app = builder.Build();
        _app.Run(ServeAsync);
    }

    /// <summary>The password of <see cref="User"/>.</summary>
    public string Token { get; } = RandomNumberGenerator.GetHexString(32);

    public IPEndPoint Address => new(IPAddress.Loopback, new Uri(_app.Urls.Single()).Port);

    /// <summary>Why a file could not be read or written; null if nothing failed.</summary>
    public string? Problem { get; private set; }

    /// <summary>Ends when a request has stalled. restic would only repeat it.</summary>
    public Task Stalled => _stalled.Task;

    /// <param name="spoolFolder">Holds each upload until it is verified.</param>
    public static async Task<ResticServer> StartAsync(
        IRepositoryFiles files,
        string spoolFolder,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        var server = new ResticServer(files, Directory.CreateDirectory(spoolFolder).FullName, time);
        await server._app.StartAsync(cancellationToken);
        return server;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    Task IHostLifetime.WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostLifetime.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private bool IsAuthorized(HttpRequest request)
    {
        var expected = $"Basic {Convert.ToBase64String(Encoding.ASCII.GetBytes($"{User}:{Token}"))}";
        var given = $"{request.Headers.Authorization}";
        return CryptographicOperations.FixedTimeEquals(
            Encoding.ASCII.GetBytes(expected),
            Encoding.ASCII.GetBytes(given)
        );
    }

    private async Task ServeAsync(HttpContext http)
    {
        if (!IsAuthorized(http.Request))
        {
            http.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return;
        }

        using var watch = new ProgressWatch(StallLimit, _time, http.RequestAborted);
        try
        {
            await AnswerAsync(http, watch);
        }
        catch (Exception) when (watch.HasStalled)
        {
            _stalled.TrySetResult();
            throw;
        }
        catch (RefusedChangeException refusal)
        {
            // After a failed upload restic tries to delete the file, and that refusal must not hide the cause.
            Problem ??= refusal.Message;
            http.Response.StatusCode = StatusCodes.Status403Forbidden;
        }
        catch (Exception problem)
            when (problem is IOException or UnauthorizedAccessException && !watch.Token.IsCancellationRequested)
        {
            Problem = problem.Message;
            throw;
        }
    }

    private Task AnswerAsync(HttpContext http, ProgressWatch watch)
    {
        var parts = $"{http.Request.Path}".Split('/', StringSplitOptions.RemoveEmptyEntries);
        switch (http.Request.Method, RepositoryFile.Parse(parts))
        {
            case ("GET", null) when parts is [var kind] && RepositoryFile.IsKind(kind):
                return ListAsync(kind, http.Response, watch);
            case ("GET" or "HEAD", { } file):
                return SendAsync(file, http, watch);
            case ("POST", { } file):
                return ReceiveAsync(file, http, watch);
            case ("DELETE", { } file):
                return _files.DeleteAsync(file, watch.Token);
            default:
                http.Response.StatusCode = StatusCodes.Status404NotFound;
                return Task.CompletedTask;
        }
    }

    private async Task ListAsync(string kind, HttpResponse response, ProgressWatch watch)
    {
        response.ContentType = ListType;
        await using var json = new Utf8JsonWriter(response.Body);
        json.WriteStartArray();
        await foreach (
            var (name, bytes) in _files.ListAsync(kind, watch.Token).Where(it => RepositoryFile.IsId(it.Name))
        )
        {
            watch.Note();
            json.WriteStartObject();
            json.WriteString("name", name);
            json.WriteNumber("size", bytes);
            json.WriteEndObject();
            if (json.BytesPending >= ChunkBytes)
                await json.FlushAsync(watch.Token);
        }
        json.WriteEndArray();
    }

    private async Task SendAsync(RepositoryFile file, HttpContext http, ProgressWatch watch)
    {
        if (await _files.FindSizeAsync(file, watch.Token) is not { } length)
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        var range = http.Request.GetTypedHeaders().Range?.Ranges.FirstOrDefault();
        var start = Math.Min(range?.From ?? 0, length);
        var left = Math.Clamp((range?.To ?? length) - start + 1, 0, length - start);
        http.Response.StatusCode = range is null ? StatusCodes.Status200OK : StatusCodes.Status206PartialContent;
        http.Response.ContentLength = left;
        if (HttpMethods.IsHead(http.Request.Method) || left == 0)
            return;

        await using var content = await _files.OpenAsync(file, start, left, watch.Token);
        var buffer = new byte[ChunkBytes];
        while (left > 0)
        {
            var chunk = buffer.AsMemory(0, (int)Math.Min(left, buffer.Length));
            watch.Note();
            await content.ReadExactlyAsync(chunk, watch.Token).AsTask().WaitAsync(watch.Token);
            // restic reads on only when it has written what it has, and that is no fault of the repository.
            watch.Allow(Timeout.InfiniteTimeSpan);
            await http.Response.Body.WriteAsync(chunk, watch.Token);
            left -= chunk.Length;
        }
    }

    private async Task ReceiveAsync(RepositoryFile file, HttpContext http, ProgressWatch watch)
    {
        var path = Path.Combine(_spoolFolder, Path.GetRandomFileName());
        await using var spool = new FileStream(path, FileMode.CreateNew, FileAccess.ReadWrite);
        // Without a name, it goes with the daemon too.
        File.Delete(path);

        watch.Allow(Timeout.InfiniteTimeSpan);
        await http.Request.Body.CopyToAsync(spool, watch.Token);
        spool.Position = 0;
        watch.Note();
        await _files.SaveAsync(file, spool, watch.Note, watch.Token);
    }
}
