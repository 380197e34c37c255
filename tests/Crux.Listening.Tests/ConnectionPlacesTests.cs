namespace Crux.Listening.Tests;

public sealed class ConnectionPlacesTests
{
    [Theory]
    [InlineData(256L, 64)]
    [InlineData(1_024L, 512)]
    [InlineData(4_096L, 3_072)]
    [InlineData(65_536L, 20_000)]
    [InlineData(null, 20_000)]
    public void Descriptors_are_left_to_the_rest_of_the_process(long? fileLimit, int places) => Assert.Equal(places, ConnectionPlaces.Within(fileLimit, most: 20_000).Count);
}
