namespace Crux.Store.Tests.Conformance;

public sealed class KeeperConformanceTests(KeeperSite site) : ConformanceTests(site), IClassFixture<KeeperSite>;
