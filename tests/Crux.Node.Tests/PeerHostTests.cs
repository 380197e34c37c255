namespace Crux.Node.Tests;

public sealed class PeerHostTests
{
    [Theory]
    [InlineData(256L, 64)]
    [InlineData(1_024L, 512)]
    [InlineData(4_096L, 3_072)]
    [InlineData(65_536L, PeerHost.MaxConnections)]
    [InlineData(null, PeerHost.MaxConnections)]
    public void The_nodes_port_leaves_descriptors_to_the_rest(long? fileLimit, int places) => Assert.Equal(places, PeerHost.PlacesFor(fileLimit));
}
