using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

public sealed class SecretTests
{
    private const string Value = "quince-4711";

    private static readonly (string, string)[] Files =
    [
        (".env", $"DB_PASSWORD={Value}\nDERIVED=x${{DB_PASSWORD}}\nLINK=postgres://u:{Value}@db/x\n"),
        ("app.conf", $"login {Value}\n"),
        ("conf/a.conf", $"login {Value}\n"),
        ("conf/b.conf", "plain\n"),
    ];

    [Theory]
    [InlineData("environment: [DB_PASSWORD]")]
    [InlineData("environment: {A: '${DB_PASSWORD}'}")]
    [InlineData("environment: {A: '${DERIVED}'}")]
    [InlineData("environment: {A: '${UNSET:-${LINK}}'}")]
    [InlineData($"environment: {{API_TOKEN: {Value}}}")]
    [InlineData("env_file: .env")]
    [InlineData("command: cache --pass ${DB_PASSWORD}")]
    [InlineData("command: sh -c 'exec cache --pass $DB_PASSWORD'")]
    [InlineData("healthcheck: {test: 'ping -p${DB_PASSWORD}'}")]
    [InlineData("healthcheck: {test: [CMD, ping, '${DB_PASSWORD}']}")]
    [InlineData("volumes: [./.env:/app/.env]")]
    [InlineData("volumes: [./app.conf:/etc/app.conf]")]
    [InlineData("volumes: [./conf:/etc/app]")]
    public void A_secret_reaches_the_service_but_not_the_list(string keys)
    {
        var translation = TranslateWeb(keys, Files).Has();

        Assert.Contains(translation.Secrets, secret => secret.Value!.Contains(Value, StringComparison.Ordinal));
        Assert.DoesNotContain(Value, translation.Text + string.Concat(translation.Messages));
        Assert.DoesNotContain(translation.Lines(), line => line.Contains(" from \"", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("entrypoint: ${DB_PASSWORD}")]
    [InlineData("user: ${DB_PASSWORD}")]
    [InlineData("ports: ['${DB_PASSWORD}']")]
    [InlineData("volumes: ['./${DB_PASSWORD}:/d']")]
    [InlineData("environment: ['${DB_PASSWORD}']")]
    [InlineData("environment: ['${DB_PASSWORD}=1']")]
    [InlineData("depends_on: ['${DB_PASSWORD}']")]
    [InlineData("env_file: ${DB_PASSWORD}")]
    [InlineData("x-crux: env A = \"${DB_PASSWORD}\"")]
    public void A_secret_anywhere_else_is_refused_without_being_shown(string keys)
    {
        var translation = TranslateWeb(keys, Files);

        Assert.True(translation.HasErrors);
        Assert.DoesNotContain(Value, string.Concat(translation.Messages));
    }

    [Theory]
    [InlineData("DB_PASSWORD_FILE", "/run/secrets/db")]
    [InlineData("ALLOW_EMPTY_PASSWORD", "yes")]
    [InlineData("KEYCLOAK_URL", "http://login:8080")]
    [InlineData("BYPASS", "cache")]
    public void Other_values_stay_readable(string name, string value) =>
        TranslateWeb($"environment: ['{name}={value}']").Has($"env {name} = \"{value}\"");

    [Theory]
    [InlineData("env_file: .env")]
    [InlineData("environment: [STRIPE_SK]")]
    [InlineData("environment: {URL: 'https://hooks.example/${STRIPE_SK}'}")]
    [InlineData("command: sh -c 'exec pay $STRIPE_SK'")]
    [InlineData("command: pay --with=${STRIPE_SK}")]
    [InlineData("entrypoint: [pay, '${STRIPE_SK}']")]
    [InlineData("healthcheck: {test: [CMD, pay, '${STRIPE_SK}']}")]
    [InlineData("healthcheck: {test: 'pay ${STRIPE_SK}'}")]
    public void A_value_from_a_file_of_variables_is_a_secret_whatever_its_name(string keys)
    {
        var translation = TranslateWeb(keys, (".env", $"STRIPE_SK={Value}\n")).Has();

        Assert.Contains(translation.Secrets, secret => secret.Value!.Contains(Value, StringComparison.Ordinal));
        Assert.DoesNotContain(Value, translation.Text + string.Concat(translation.Messages));
    }

    [Fact]
    public void Only_the_words_of_a_command_that_come_from_a_variable_are_hidden() =>
        TranslateWeb("command: cache --pass ${PW} --quiet", (".env", $"PW={Value}\n"))
            .Has("args \"cache\" \"--pass\" exposed \"${secret.COMPOSE_COMMAND_2}\" \"--quiet\"");

    [Theory]
    [InlineData("", "BIND TAG")]
    [InlineData("BIND=127.0.0.1", "TAG")]
    [InlineData("BIND=\nTAG=", "")]
    public void A_variable_that_had_a_value_at_the_last_apply_must_be_set(string env, string lost)
    {
        const string Compose = "services: {web: {image: 'a:${TAG:-latest}${NEVER}', ports: ['${BIND}:9191:8000']}}";
        var options = new ComposeOptions([$"{Folder}/compose.yaml"]);
        var first = new MemoryFiles(Compose, (".env", "BIND=127.0.0.1\nTAG=2\n"));
        var applied = Translation.Of(ComposeProject.Load(options, first), first).Has().Text;

        var messages = ComposeProject
            .Load(options, new MemoryFiles(Compose, (".env", env)))
            .Variables.FindLostSince(applied);

        Assert.Equal(lost, string.Join(' ', messages.Select(message => message.Text.Split(' ')[0])));
    }

    [Fact]
    public void So_is_one_from_the_shell_while_it_may_still_name_an_image()
    {
        var files = new MemoryFiles(
            "services: {web: {image: 'a:${TAG}', environment: [LDAP_BINDPW, MODE=on]}, b: {build: {args: [LDAP_BINDPW]}}}"
        );
        var options = new ComposeOptions([$"{Folder}/compose.yaml"])
        {
            Variable = name =>
                name switch
                {
                    "TAG" => "2",
                    "LDAP_BINDPW" => Value,
                    _ => null,
                },
        };

        var translation = Translation.Of(ComposeProject.Load(options, files), files);

        translation.Has("image \"a:2\"", "env LDAP_BINDPW = \"${secret.LDAP_BINDPW}\"", "env MODE = \"on\"");
        Assert.DoesNotContain(Value, translation.Text + string.Concat(translation.Messages));
    }

    [Fact]
    public void Every_variable_of_a_service_can_be_a_secret()
    {
        var variables = string.Concat(Enumerable.Range(0, 1_000).Select(number => $"V{number}={number}\n"));

        Assert.Equal(1_000, TranslateWeb("env_file: .env", (".env", variables)).Has().Secrets.Count);
    }

    [Theory]
    [InlineData("environment: [PW]", "PW")]
    [InlineData("environment: {A: '${PW}'}", "A")]
    [InlineData("environment: {A: '${SK:-dev}'}", "A")]
    [InlineData("environment: {A: '${SET}:${DB_PASSWORD:-dev}'}", "A")]
    [InlineData("command: sh -c 'exec cache --pass $PW'", "COMPOSE_COMMAND")]
    [InlineData("env_file: [{path: web.env, required: false}]", "any")]
    [InlineData("environment: {A: '${USER:-app}:${SET}', B: '${EMPTY}', C: '${EMPTY:-x}'}", "")]
    public void A_variable_that_is_not_set_is_found_with_the_secret_that_it_would_give(string keys, string secrets)
    {
        var files = new MemoryFiles($"services:\n  web:\n    image: a\n    {keys}\n", (".env", "SET=1\nEMPTY=\n"));

        var missing = MissingVariable.FindAll(ComposeProject.Load(new([$"{Folder}/compose.yaml"]), files));

        Assert.Equal(secrets, string.Join(' ', missing.Select(it => it.Key ?? "any").Distinct()));
    }

    [Fact]
    public void Secrets_and_configs_become_files_and_a_missing_value_is_no_error()
    {
        var translation = Translate(
            """
            services:
              web:
                image: a
                environment: {SESSION: "${SESSION_SECRET:?}"}
                secrets: [db, {source: mail, target: mail.txt}, outside]
                configs: [{source: motd, target: /etc/motd}, site]
            secrets: {db: {file: app.conf}, mail: {environment: DB_PASSWORD}, outside: {external: true}}
            configs: {motd: {content: hello}, site: {file: conf/b.conf}}
            """,
            Files
        );

        translation.Has(
            "file \"/run/secrets/db\" = \"${secret.db}\"",
            "file \"/etc/motd\" = \"hello\"",
            "file \"/site\" = \"${secret.shipped.site}\""
        );
        translation
            .Says(MessageKind.Todo, "crux secret set shop-web outside")
            .Says(MessageKind.Todo, "crux secret set shop-web SESSION");
        Assert.Equal(
            [
                ("SESSION", null),
                ("db", $"login {Value}\n"),
                ("mail", Value),
                ("outside", null),
                ("shipped.site", "plain\n"),
            ],
            translation.Secrets.Select(it => (it.Key, it.Value))
        );
    }
}
