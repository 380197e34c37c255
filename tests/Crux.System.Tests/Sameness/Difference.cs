using System.Text.RegularExpressions;

namespace Crux.System.Tests.Sameness;

/// <summary>One fact that a service reports differently under the two engines.</summary>
internal sealed record Difference(string Service, string Key, string Docker, string Crux)
{
    public const string Absent = "(absent)";

    /// <param name="docker">What each service has printed.</param>
    public static IEnumerable<Difference> Between(Dictionary<string, string> docker, Dictionary<string, string> crux) =>
        from service in docker.Keys
        let expected = FactsIn(docker[service])
        let found = FactsIn(crux[service])
        from key in expected.Keys.Union(found.Keys)
        let difference = new Difference(
            service,
            key,
            expected.GetValueOrDefault(key, Absent),
            found.GetValueOrDefault(key, Absent)
        )
        where difference.Docker != difference.Crux
        select difference;

    /// <summary>One line for each, with all the services that show it.</summary>
    public static string Describe(IEnumerable<Difference> differences) =>
        string.Join(
            '\n',
            differences
                .GroupBy(it => $"{it.Key}: Docker '{it.Docker}', Crux '{it.Crux}'", it => it.Service)
                .Select(same => $"{same.Key} in {string.Join(' ', same)}")
                .Order(StringComparer.Ordinal)
        );

    public static Dictionary<string, string> FactsIn(string output) =>
        Regex
            .Matches(output, @"@ (.+?) = ?(.*?)\r*$", RegexOptions.Multiline)
            .GroupBy(fact => fact.Groups[1].Value, fact => fact.Groups[2].Value)
            .ToDictionary(values => values.Key, values => string.Join(", then ", values.Distinct()));
}
