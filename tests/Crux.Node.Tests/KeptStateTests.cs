using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Node.Tests.Groups;

namespace Crux.Node.Tests;

/// <summary>The root key was stolen and a new flock file installed: the operator whom the thief had named was still obeyed.</summary>
public sealed class KeptStateTests : IAsyncDisposable
{
    private readonly LoopbackFlock _flock = new();
    private readonly OperatorKey _root = OperatorKey.Create();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_state_that_has_a_roots_word_takes_a_new_secret_and_no_other_root(bool isSealed)
    {
        // An order to seal that has to wait is one like any other.
        await LiveAsync(FileOfRoot("first"), root => isSealed ? root.SealAsync() : root.OrderAsync(OrderKind.Seal, new SealTerms(2, IsSolo: false).ToPayload()));
        var other = _flock.NewFlockFile("other");

        var refused = await Assert.ThrowsAsync<NodeStartException>(() => LiveAsync(other));
        Assert.Contains("another root key", refused.Message, StringComparison.Ordinal);
        Assert.Equal(refused.Message, Assert.Throws<NodeStartException>(() => KeptState.Check(_flock.Options(1, other), FlockFile.Read(other))).Message);
        await LiveAsync(FileOfRoot("replaced"));
    }

    [Fact]
    public async Task A_node_that_only_had_the_wrong_file_starts_with_the_right_one()
    {
        await LiveAsync(_flock.NewFlockFile("wrong"));
        await LiveAsync(FileOfRoot("right"), root => root.SealAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await _flock.DisposeAsync();
        _root.Dispose();
    }

    private string FileOfRoot(string name)
    {
        var path = _flock.Directory[$"{name}.flock"];
        FlockFile.Create(_root.PublicKey).Write(path);
        return path;
    }

    private async Task LiveAsync(string flockFile, Func<Lawmaker, Task>? orders = null)
    {
        await using var node = _flock.Node(1, flockFile);
        await node.StartAsync(Cancel);
        await LoopbackFlock.Whole(node);
        if (orders is not null)
            await orders(new Lawmaker(_root, _flock.Channel(node)));
    }
}
