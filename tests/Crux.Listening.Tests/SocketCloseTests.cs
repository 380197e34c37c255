using Microsoft.AspNetCore.Connections;

namespace Crux.Listening.Tests;

public sealed class SocketCloseTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_connection_whose_last_words_are_not_read_is_forgotten_when_its_socket_is_closed_and_no_sooner()
    {
        using var unread = await UnreadConnection.OpenAsync(Cancel);
        var forgotten = 0;
        SocketClose.Then(unread.Accepted, () => forgotten++);

        var closing = unread.CloseAsync(Cancel);
        Assert.Equal(0, forgotten);
        unread.Accepted.Abort();
        await closing;

        Assert.Equal(1, forgotten);
    }

    [Fact]
    public async Task One_that_has_no_place_is_forgotten_at_once()
    {
        await using var connection = new DefaultConnectionContext();
        var forgotten = 0;

        SocketClose.Then(connection, () => forgotten++);

        Assert.Equal(1, forgotten);
    }
}
