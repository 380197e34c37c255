using Crux.Khan;
using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

public sealed class ProjectChangesTests
{
    [Theory]
    [InlineData("web: {image: b}, db: {image: b}, more: {image: b}", "")]
    [InlineData("web: {image: a}, db: {image: a, profiles: [full]}", "shop-db")]
    [InlineData("other: {image: a}", "shop-db shop-web")]
    public void Services_that_would_stop_are_found(string services, string orphans)
    {
        var found = ProjectChanges.FindOrphans(ListOf("web: {image: a}, db: {image: a}"), ListOf(services));

        Assert.Equal(orphans, string.Join(' ', found.Order()));

        static KhanList ListOf(string services) => KhanList.Read(Translate($"services: {{{services}}}").Has().Text);
    }
}
