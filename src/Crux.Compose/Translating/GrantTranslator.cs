using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Translates a service's <c>secrets</c> and <c>configs</c> into files.</summary>
internal sealed class GrantTranslator(ComposeProject project, IProjectFiles files)
{
    private readonly ShippedFiles _shipped = new(project, files);

    public void Translate(Statement statement)
    {
        statement.WithEach("secrets", grant => Grant(statement, grant, "secrets"));
        statement.WithEach("configs", grant => Grant(statement, grant, "configs"));
    }

    private void Grant(Statement statement, Node grant, string kind)
    {
        var access =
            Permissions.ModeText(grant.Take("mode"), Permissions.MaxFileMode)
            + Permissions.OwnerText(grant.Take("uid"), grant.Take("gid"));
        var name = grant.Take("source")!.AsPlain(kind);
        var written = (grant.Take("target") ?? grant["source"]!).AsPlain(kind);
        var target = written.StartsWith('/') ? written : $"{(kind == "secrets" ? "/run/secrets" : "")}/{written}";
        var declared = project.Root[kind]?.Fields?.GetValueOrDefault(name)
            ?? throw new ComposeException(
                grant.Place,
                $"unknown {kind}",
                $"The project declares no '{name}'. Add it below the top-level '{kind}:'."
            );
        if ((declared["driver"] ?? declared["template_driver"]) is { } driver)
            throw new ComposeException(driver.Place, "driver", $"Crux has no drivers for {kind}. Give it a 'file'.");
        var path = declared["file"] is { } file ? file.AsPlain("file") : null;
        try
        {
            if (kind == "configs" && path is not null)
            {
                if (_shipped.ShipFile(statement, grant, path, target, access) is { } problem)
                    throw new ComposeException(
                        declared.Place,
                        "configs",
                        $"{path} {problem}. Put it into the image, or into 'volumes'."
                    );
                return;
            }
            if (access.Length == 0 && path is not null && files.Find(path) is { } entry)
                access = Permissions.AccessText(entry);
            var content = declared["content"]
                ?? (
                    path is not null && files.Find(path) is not null ? declared.With(ReadSecret(path, declared)) : null
                );
            var text = content is { IsMissing: false } ? content.AsText("content") : null;
            var isPlain =
                text == ""
                || (
                    kind == "configs"
                    && text is not null
                    && content is { Secret: null, IsFromOutside: false }
                    && !_shipped.HoldsSecret("", text)
                );
            statement.Add(
                grant,
                $"file {KhanText.Quote(target)} = {(isPlain ? KhanText.Quote(text!) : statement.AddSecret(grant, name, text))}{access}"
            );
        }
        catch (IOException problem)
        {
            throw new ComposeException(declared.Place, "missing file", $"{path} can't be read. {problem.Message}");
        }
    }

    private string ReadSecret(string path, Node at) =>
        ShippedFiles.TextOf(files.Read(path, Statement.MaxSecretBytes + 1))
        ?? throw new ComposeException(
            at.Place,
            "secrets",
            $"{path} is not text, which a secret must be. Encode it in base64, or mount it from the node."
        );
}
