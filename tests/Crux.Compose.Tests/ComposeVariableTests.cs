using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

/// <summary>Each variable COMPOSE_* is obeyed or refused.</summary>
public sealed class ComposeVariableTests
{
    private const string Open = "port tcp5432 = 5432 publish 5432 ipv6";

    [Theory]
    [InlineData("COMPOSE_FILE=compose.yaml:prod.yaml", "")]
    [InlineData("", "COMPOSE_FILE=compose.yaml,prod.yaml COMPOSE_PATH_SEPARATOR=,")]
    [InlineData("", "COMPOSE_ENV_FILES=a.env,prod.env")]
    public void The_files_that_it_names_replace_the_override(string env, string shell) =>
        Assert.DoesNotContain(Open, Translate(env, shell).Has("image \"db:prod\"").Lines());

    [Theory]
    [InlineData("COMPOSE_FILE=", "")]
    [InlineData("COMPOSE_FILE=prod.yaml", "COMPOSE_DISABLE_ENV_FILE=1")]
    [InlineData("COMPOSE_MENU=false\nCOMPOSE_OWN=1", "COMPOSE_PARALLEL_LIMIT=2 COMPOSE_REMOVE_ORPHANS=1")]
    public void Without_it_the_override_is_read(string env, string shell) => Translate(env, shell).Has(Open);

    [Theory]
    [InlineData("COMPOSE_FILES=prod.yaml", "", "knows no variable COMPOSE_FILES")]
    [InlineData("", "COMPOSE_PROFILE=prod", "knows no variable COMPOSE_PROFILE,")]
    [InlineData("COMPOSE_FILE=missing.yaml", "", "missing.yaml can't be read")]
    public void What_can_not_be_obeyed_is_refused(string env, string shell, string words) =>
        Translate(env, shell).Says(MessageKind.Error, words);

    [Fact]
    public void A_checkout_without_its_env_file_does_not_bring_the_override_back()
    {
        var applied = Translate("COMPOSE_FILE=compose.yaml:prod.yaml", "").Has().Text;

        Assert.StartsWith(
            "COMPOSE_FILE is not set",
            Assert.Single(Load("", "").Project.Variables.FindLostSince(applied)).Text
        );
    }

    private static Translation Translate(string env, string shell)
    {
        var (project, files) = Load(env, shell);
        return Translation.Of(project, files);
    }

    private static (ComposeProject Project, MemoryFiles Files) Load(string env, string shell)
    {
        var files = new MemoryFiles(
            "services: {db: {image: 'db:${COMPOSE_OWN:-1}'}}",
            (".env", env),
            ("a.env", ""),
            ("prod.env", "COMPOSE_FILE=compose.yaml:prod.yaml"),
            ("prod.yaml", "services: {db: {image: 'db:prod'}}"),
            ("compose.override.yaml", "services: {db: {ports: ['5432:5432']}}")
        );
        var variables = shell
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(it => it.Split('='))
            .ToDictionary(it => it[0], it => it[1]);
        var options = new ComposeOptions([$"{Folder}/compose.yaml"])
        {
            Variable = variables.GetValueOrDefault,
            VariableNames = variables.Keys,
        };
        return (ComposeProject.Load(options, files), files);
    }
}
