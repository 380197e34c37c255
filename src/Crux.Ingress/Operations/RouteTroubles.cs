using Crux.Ingress.Policies;

namespace Crux.Ingress.Operations;

/// <summary>Says why a route's options keep out those who should get in. It does no IO, and names nothing of a secret.</summary>
internal static class RouteTroubles
{
    /// <param name="fetchProblem">Why the node could not read a password's secret; null if it has not failed.</param>
    public static IngressTrouble? Find(TableRoute route, string node, string? fetchProblem)
    {
        const string Advice = "Make each line with 'htpasswd -nB USER', and store them with 'crux secret set'.";
        var name = route.Host + route.Path;
        return route.Options?.Guards?.Password switch
        {
            { Reference: "" } => Of(
                $"The route {name} is closed, because its password is not set or not signed.",
                "Set the secret again."
            ),
            { HasUsers: false } when fetchProblem is not null => Of(
                $"The route {name} is closed on {node}, which can't read its password.",
                fetchProblem
            ),
            { HasUsers: true, Users: var text } => new PasswordFile(text) switch
            {
                { FirstBadLine: { } line } => Of(
                    $"Line {line} of the password of {name} is no USER:HASH, and lets nobody in.",
                    Advice
                ),
                { Hashes.Count: 0 } => Of($"The password of {name} names no user.", Advice),
                _ => null,
            },
            _ => null,
        };
    }

    private static IngressTrouble Of(string text, string advice) =>
        new()
        {
            Code = "ingress-password",
            Text = text,
            Advice = advice,
        };
}
