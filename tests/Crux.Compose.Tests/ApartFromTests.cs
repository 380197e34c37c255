using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

public sealed class ApartFromTests
{
    private const string Others = """
          etcd2: {image: etcd}
          etcd_3: {image: etcd}
          spare: {image: etcd, profiles: [spare]}
          agent: {image: agent, network_mode: 'service:etcd2'}
        """;

    [Theory]
    [InlineData("['apart from etcd2, etcd_3']", "run shop-etcd1 apart from shop-etcd2, shop-etcd-3")]
    [InlineData("[apart rack, apart from etcd2]", "run shop-etcd1 apart rack apart from shop-etcd2")]
    [InlineData("apart from agent, etcd2, spare", "run shop-etcd1 apart from shop-etcd2")]
    [InlineData("apart from spare", "run shop-etcd1")]
    public void The_names_of_the_project_are_translated(string extension, string line) => With(extension).Has(line);

    [Theory]
    [InlineData("apart from etcd4", "names 'etcd4', which is no service of the project")]
    [InlineData("apart from etcd1", "can't run apart from itself")]
    [InlineData("apart from etcd2\n    network_mode: service:etcd2", "shares a volume or a network with 'etcd2'")]
    [InlineData("apart from etcd2 apart rack", "are one item")]
    [InlineData("apart rack apart from etcd2", "are one item")]
    [InlineData("apart from", "are one item")]
    [InlineData("[apart from etcd2, etcd_3]", "one khan setting or clause in each item")]
    public void A_rule_that_cannot_hold_is_an_error(string extension, string message) =>
        With(extension).Says(MessageKind.Error, message);

    private static Translation With(string extension) =>
        Translate($"services:\n  etcd1:\n    image: etcd\n    x-crux: {extension}\n{Others}");
}
