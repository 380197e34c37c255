namespace Crux.Node.Tests;

public sealed class NodePlacesTests
{
    [Theory]
    [InlineData(1_024L, 256, 256)]
    [InlineData(20_000L, 4_096, 10_904)]
    [InlineData(65_536L, 4_096, 20_000)]
    [InlineData(null, 4_096, 20_000)]
    public void Socket_and_port_share_the_descriptors_that_can_be_spared(long? fileLimit, int local, int peers) => Assert.Equal(new(local, peers), NodePlaces.Within(fileLimit));
}
