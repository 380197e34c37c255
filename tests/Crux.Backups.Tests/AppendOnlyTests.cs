using System.Net;
using System.Security.Cryptography;
using System.Text;
using Crux.Backups.Repository;
using Crux.Backups.Storage;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Backups.Tests;

public sealed class AppendOnlyTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("crux-repository").FullName;
    private readonly FakeTimeProvider _time = new();

    public AppendOnlyTests() => File.WriteAllText(Path.Combine(_folder, "config"), "the config");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("data")]
    [InlineData("index")]
    [InlineData("snapshots")]
    [InlineData("locks")]
    [InlineData("keys")]
    public async Task A_node_can_neither_overwrite_nor_delete_a_stored_file(string kind)
    {
        var path = Store(kind, "good");
        var name = $"{kind}/{IdOf("good")}";
        await using (var session = await OpenAsync())
        {
            using var client = ClientOf(session);
            Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(client, name, "bad"));
            Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(client, "config", "bad"));
            // To send the same content again does not make it the node's own.
            await PostAsync(client, name, "good");
            Assert.Equal(HttpStatusCode.Forbidden, (await client.DeleteAsync(name, Cancel)).StatusCode);
            Assert.Equal(HttpStatusCode.Forbidden, (await client.DeleteAsync("config", Cancel)).StatusCode);
            Assert.Equal("good", await client.GetStringAsync(name, Cancel));
        }

        Assert.Equal("good", await File.ReadAllTextAsync(path, Cancel));
        Assert.Equal("the config", await File.ReadAllTextAsync(Path.Combine(_folder, "config"), Cancel));
    }

    [Fact]
    public async Task A_node_adds_only_data_that_has_its_checksum_and_leaves_no_key_snapshot_or_lock()
    {
        await using (var session = await OpenAsync())
        {
            using var client = ClientOf(session);
            Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(client, $"data/{IdOf("pack")}", "pacK"));
            Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(client, $"keys/{IdOf("key")}", "key"));
            foreach (var kind in new[] { "data", "locks", "snapshots" })
                Assert.Equal(HttpStatusCode.OK, await PostAsync(client, $"{kind}/{IdOf(kind)}", kind));
            Assert.Contains(IdOf("snapshots"), await client.GetStringAsync("snapshots/", Cancel));
            Assert.Equal(new[] { IdOf("data"), IdOf("locks"), "config" }.Order(), Names());
        }

        Assert.Equal(new[] { IdOf("data"), "config" }.Order(), Names());
    }

    [Fact]
    public async Task A_restore_writes_nothing_and_a_caller_without_the_token_gets_nothing()
    {
        await using var session = await OpenAsync(mayAdd: false);
        using var client = ClientOf(session);
        using var stranger = ClientOf(session, "another token");

        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(client, $"data/{IdOf("pack")}", "pack"));
        Assert.Equal(HttpStatusCode.Unauthorized, (await stranger.GetAsync("config", Cancel)).StatusCode);
        Assert.Equal(["config"], Names());
    }

    [Fact]
    public async Task A_job_ends_when_the_repository_hangs()
    {
        var pack = Store("data", "a pack");
        using var hanging = new HangingFiles(new FolderFiles(_folder));
        var restic = new Restic(new() { Repository = _folder }, new(), "n1");
        await using var session = await RepositorySession.StartAsync(
            restic,
            hanging,
            mayAdd: false,
            _folder,
            _time,
            Cancel
        );
        using var client = ClientOf(session);
        var job = session.WatchAsync(token => DownloadAndWaitAsync(client, Path.GetFileName(pack), token), Cancel);
        await hanging.Reached.Task.WaitAsync(Cancel);

        _time.Advance(ResticServer.StallLimit);

        Assert.Contains(
            "made no progress for 2 minutes",
            (await Assert.ThrowsAsync<BackupException>(() => job)).Message
        );
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    // As restic, which would try again for many minutes.
    private static async Task DownloadAndWaitAsync(HttpClient client, string id, CancellationToken cancellationToken)
    {
        await ((Task)client.GetAsync($"data/{id}", cancellationToken)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
        );
        await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
    }

    private static string IdOf(string content) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(content)));

    private static HttpClient ClientOf(RepositorySession session, string? token = null)
    {
        var login = Encoding.ASCII.GetBytes($"{ResticServer.User}:{token ?? session.Server.Token}");
        var client = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = new($"http://{session.Server.Address}/"),
        };
        client.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(login));
        return client;
    }

    private static async Task<HttpStatusCode> PostAsync(HttpClient client, string name, string content)
    {
        using var body = new StringContent(content);
        return (await client.PostAsync(name, body, Cancel)).StatusCode;
    }

    private Task<RepositorySession> OpenAsync(bool mayAdd = true) =>
        RepositorySession.OpenAsync(new(new() { Repository = _folder }, new(), "n1"), mayAdd, _folder, _time, Cancel);

    private string Store(string kind, string content)
    {
        var path = Path.Combine(_folder, new RepositoryFile(kind, IdOf(content)).Path);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, content);
        return path;
    }

    private List<string> Names() =>
        [.. new DirectoryInfo(_folder).GetFiles("*", SearchOption.AllDirectories).Select(it => it.Name).Order()];

    /// <summary>A repository that lists its files, and never delivers one.</summary>
    private sealed class HangingFiles(IRepositoryFiles files) : IRepositoryFiles
    {
        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IAsyncEnumerable<(string Name, long Bytes)> ListAsync(
            string kind,
            CancellationToken cancellationToken
        ) => files.ListAsync(kind, cancellationToken);

        public Task<long?> FindSizeAsync(RepositoryFile file, CancellationToken cancellationToken) =>
            files.FindSizeAsync(file, cancellationToken);

        public Task<Stream> OpenAsync(RepositoryFile file, long offset, long count, CancellationToken cancellationToken)
        {
            Reached.TrySetResult();
            return new TaskCompletionSource<Stream>().Task.WaitAsync(cancellationToken);
        }

        public Task SaveAsync(
            RepositoryFile file,
            Stream content,
            Action progressed,
            CancellationToken cancellationToken
        ) => files.SaveAsync(file, content, progressed, cancellationToken);

        public Task DeleteAsync(RepositoryFile file, CancellationToken cancellationToken) =>
            files.DeleteAsync(file, cancellationToken);

        public void Dispose() => files.Dispose();
    }
}
