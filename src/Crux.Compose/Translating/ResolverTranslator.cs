using System.Net;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Translates <c>dns</c>, <c>dns_search</c>, <c>dns_opt</c> and <c>domainname</c>.</summary>
internal static class ResolverTranslator
{
    private const int MaxServers = 3;

    public static void Translate(Statement statement)
    {
        Each("dns", "dns", MaxServers);
        Each("dns_search", "dns search");
        Each("dns_opt", "dns option");
        Each("domainname", "domainname");

        void Each(string key, string setting, int atMost = int.MaxValue) => statement.With(key, value =>
            {
                var items = LongForms.ListOf(value).AsList(key).FindAll(item => item.Text != "");
                if (items.Count > atMost)
                    statement.Note(value, key, $"Only the first {atMost} of '{key}' are used.");
                if (key == "dns" && items.Find(item => !IPAddress.IsValid(item.AsPlain(key))) is { } name)
                    throw name.Wrong(key, "a list of addresses, such as 10.0.0.53");
                foreach (var item in items.Take(atMost))
                    statement.Add(item, $"{setting} {item.AsString(key)}");
            });
    }
}
