using Crux.Listening.Tests;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Services.Operator;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Node.Tests.Security;

public sealed class OperatorConnectionsTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_connection_that_is_over_and_not_read_is_cut_when_its_key_is_taken_back()
    {
        var board = new OperatorBoard(default);
        board.Show(OperatorRoster.Empty.With(new("alice", 7, OperatorRole.View), out _)!);
        await using var operators = new OperatorConnections(board, NullLoggerFactory.Instance);
        using var unread = await UnreadConnection.OpenAsync(Cancel);
        var serving = operators.ServeAsync(unread.Accepted, 7);
        await (await operators.AcceptAsync(Cancel))!.DisposeAsync();
        await serving;
        var closing = unread.CloseAsync(Cancel);
        Assert.False(closing.IsCompleted);

        board.Show(OperatorRoster.Empty);

        await closing;
    }
}
