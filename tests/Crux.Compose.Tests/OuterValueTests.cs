using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

/// <summary>A value of <c>.env</c> reaches the list neither through <c>x-crux</c> nor through a route, whatever its name.</summary>
public sealed class OuterValueTests
{
    private const string Value = "quince-4711",
        Router = "expose: [80]\nlabels:\n  - traefik.http.routers.a.rule=Host(`${DOMAIN}`)",
        Middleware = $"{Router}\n  - traefik.http.routers.a.middlewares=m\n  - traefik.http.middlewares.m";

    private static readonly (string, string) Env = (".env", $"HOOK={Value}\nDOMAIN=a.example\nMOST=4\nODD='a\"b'\n");

    [Theory]
    [InlineData("env A = \"$${node.name}/${HOOK}\"", "env A = \"${node.name}/${secret.HOOK}\"")]
    [InlineData("file \"/key\" = \"${UNSET:-${HOOK}}\" mode 0400", "file \"/key\" = \"${secret.HOOK}\" mode 0400")]
    public void In_a_variable_or_a_file_it_becomes_a_secret(string item, string line)
    {
        var translation = TranslateWeb($"x-crux: ['{item}']", Env).Has(line);

        Assert.Equal(Value, Assert.Single(translation.Secrets).Value);
        Assert.DoesNotContain(Value, translation.Text);
    }

    [Theory]
    [InlineData("expose: [80]\nx-crux: ['route \"a.example/${HOOK}\"']")]
    [InlineData("expose: [80]\nx-crux: ['route \"a.example\" { header request \"X-Up\" = \"${HOOK}\" }']")]
    [InlineData("x-crux: ['args \"${HOOK}\"']")]
    [InlineData($"{Router} && PathPrefix(`/${{HOOK}}`)")]
    [InlineData($"{Middleware}.headers.customrequestheaders.X-Up=${{HOOK}}")]
    [InlineData($"{Middleware}.forwardauth.address=http://web:80/verify?k=${{HOOK}}")]
    public void Elsewhere_it_is_refused_until_the_file_calls_it_public(string keys)
    {
        var compose = $"services:\n  web:\n    image: web\n    {keys.Replace("\n", "\n    ")}\n";

        var refused = Translate(compose, Env).Says(MessageKind.Error, "x-crux-public: [HOOK]");

        Assert.DoesNotContain(Value, refused.Text + string.Concat(refused.Messages));
        Assert.Contains(Value, Translate($"x-crux-public: [HOOK]\n{compose}", Env).Has().Text);
    }

    [Fact]
    public void The_same_holds_at_the_top_of_the_file() =>
        Translate("x-crux: ['run a1 { exec \"/a\" \"${HOOK}\" }']\nservices: {web: {image: a}}", Env)
            .Says(MessageKind.Error, "value of HOOK");

    [Fact]
    public void A_value_that_would_end_its_string_is_refused() =>
        TranslateWeb("x-crux: ['env A = \"${ODD}\"']", Env).Says(MessageKind.Error, "value of ODD");

    [Theory]
    [InlineData(Router, "route \"a.example\" to tcp80")]
    [InlineData(
        "expose: [80]\nx-crux: ['route \"www.${DOMAIN}\" redirect \"${DOMAIN}\"']",
        "route \"www.a.example\" redirect \"a.example\""
    )]
    [InlineData("x-crux: ['processes ${MOST}']", "processes 4")]
    public void A_host_and_a_number_are_no_secrets(string keys, string line) => TranslateWeb(keys, Env).Has(line);
}
