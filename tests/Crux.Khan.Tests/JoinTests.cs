namespace Crux.Khan.Tests;

/// <summary><c>join</c>, and the names that follow from it.</summary>
public sealed class JoinTests
{
    private const string List = """
        run web1 {
          network private
          join front as web
          join back
          host "nas" = "10.0.0.9"
          uses other1 as cache
        }
        run db1 {
          network private
          join back as DB, "1st", nas, cache
        }
        run db2 {
          network private
          join back as db, standby
        }
        once job1 {
          network private
          join front as job
        }

        """;

    [Fact]
    public void A_name_leads_to_what_the_block_says_then_to_the_service_itself_then_to_the_first_member()
    {
        Assert.Equal("cache=other1 web=web1 db=db1 1st=db1 standby=db2", NamesOf("web1"));
        Assert.Equal("db=db2 standby=db2 1st=db1 nas=db1 cache=db1", NamesOf("db2"));
        Assert.Equal("web=web1", NamesOf("job1"));
        Assert.Equal(List, KhanFormatter.Format(List));
    }

    [Fact]
    public void A_name_that_stands_for_an_instance_itself_still_lets_it_reach_its_siblings() =>
        Assert.StartsWith(
            "db=db2 standby=db2 ",
            NamesOf("db2", text: List.Replace("db, standby", "db, standby\n  host \"db\"\n  host \"standby\""))
        );

    [Fact]
    public void In_a_horde_the_names_lead_to_services_as_uses_would_write_them() =>
        Assert.Equal("web=web1", NamesOf("bank--job1", "bank"));

    [Theory]
    [InlineData("join back\n", "join front\n", "already joins")]
    [InlineData("join back\n", "join\n", "the name of a network")]
    [InlineData("as web", "as", "a host name")]
    [InlineData("as web", "as web,", "a host name")]
    [InlineData("as web", "as web www", "the end of the line")]
    [InlineData("as web", "as \"a b\"", "not a host name")]
    [InlineData("as web", "as LocalHost", "can't be used here")]
    [InlineData("network private\n  join back", "join back", "needs a private network")]
    public void A_mistake_is_named(string right, string wrong, string message) =>
        Assert.Contains(KhanList.Read(List.Replace(right, wrong, StringComparison.Ordinal)).Errors, error =>
            error.Message.Contains(message, StringComparison.Ordinal)
        );

    [Theory]
    [InlineData(250, 0)]
    [InlineData(251, 1)]
    public void A_service_has_at_most_1000_names_and_one_on_several_networks_counts_once(int services, int errors)
    {
        var statements = Enumerable
            .Range(0, services)
            .Select(n => (Number: n, Names: $"as a{n}, b{n}, c{n}, d{n}"))
            .Select(it => $"run s{it.Number} {{\nnetwork private\njoin one {it.Names}\njoin two {it.Names}\n}}\n");

        var found = KhanList.Read(string.Concat(statements)).Errors;

        Assert.Equal(errors, found.Count);
        Assert.All(found, error => Assert.Contains("at most 1000 names", error.Message));
    }

    private static string NamesOf(string name, string horde = "", string text = List)
    {
        var list = KhanList.Read(text, horde);
        var names = list.Networks.NamesOf(list.Services.Single(service => service.Name == name));
        return string.Join(' ', names.Select(it => $"{it.Name}={it.Service}"));
    }
}
