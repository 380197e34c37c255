namespace Crux.Khan.Tests;

/// <summary><c>beside</c> and <c>volume … of</c>.</summary>
public sealed class SidecarTests
{
    private const string List = """
        run db1 x2 {
          network private
          port sql = 5432
          volume data
        }
        run shipper1 beside db1 {
          port stats = 9100
          volume data of db1 at "/data" read-only
          env FROM = "${volume.data}"
        }

        """;

    [Fact]
    public void A_sidecar_names_its_main_service_within_its_horde()
    {
        var program = KhanList.Read(List, "shop").Services[1].Program;

        Assert.True(
            program
                is {
                    Beside: "shop--db1",
                    Volumes: [],
                    SharedVolumes: [{ Name: "data", Path: "/data", IsReadOnly: true }]
                }
        );
        Assert.Equal(List, KhanFormatter.Format(List));
    }

    [Theory]
    [InlineData("beside db1", "x2 beside db1", "wherever its main service does")]
    [InlineData("beside db1", "beside db1 where label(a)", "wherever its main service does")]
    [InlineData("beside db1", "", "Only a sidecar")]
    [InlineData("data of db1", "data", "no volume of its own")]
    [InlineData("data of db1", "data of db2", "Only a sidecar of 'db2'")]
    [InlineData("volume data\n", "volume files\n", "has no volume 'data'")]
    [InlineData("= 9100", "= 5432", "in use")]
    [InlineData(" = 9100", "", "needs a number")]
    [InlineData("= 9100", "= 9100 publish", "can't have 'publish'")]
    [InlineData("port stats = 9100", "uses mq1 as 127.0.0.1:9000", "can't have its own")]
    [InlineData("port stats = 9100", "network host", "or in a private one")]
    [InlineData("db1 x2", "db1 after shipper1", "depend on each other")]
    [InlineData("run shipper1", "once shipper1", "A job can neither")]
    public void A_mistake_is_named(string right, string wrong, string message) =>
        Assert.Contains(KhanList.Read(List.Replace(right, wrong, StringComparison.Ordinal)).Errors, error =>
            error.Message.Contains(message, StringComparison.Ordinal)
        );
}
