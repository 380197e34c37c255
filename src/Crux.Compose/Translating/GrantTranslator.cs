using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Translates a service's <c>secrets</c> and <c>configs</c> into files.</summary>
internal sealed class GrantTranslator(ComposeProject project, IProjectFiles files)
{
    private readonly SecretFiles _secrets = new(project, files);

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
            if (access.Length == 0 && path is not null && files.Find(path) is { } entry)
                access = Permissions.AccessText(entry);
            // A secret's file may be missing here, because the flock can have its value.
            var hasFile = path is not null && (kind == "configs" || files.Find(path) is not null);
            var content = hasFile ? declared.With(Read(path!, declared, kind)) : declared["content"];
            var text = content is { IsMissing: false } ? content.AsText("content") : null;
            var key = kind == "configs" && hasFile ? _secrets.KeyOf(path!, name) : name;
            var isWritten = !hasFile && content is { Secret: null, IsFromOutside: false };
            if (text is not null && kind == "configs" && isWritten && !_secrets.HoldsSecret("", text))
                statement.Files.AddPlain(grant, target, text, access);
            else
                statement.Files.AddSecret(grant, target, key, text, access);
        }
        catch (IOException problem)
        {
            throw new ComposeException(declared.Place, "missing file", $"{path} can't be read. {problem.Message}");
        }
    }

    private string Read(string path, Node at, string kind) =>
        FileLines.ReadText(files, path)
        ?? throw new ComposeException(
            at.Place,
            kind,
            $"{path} is not text of up to {FileLines.MaxBytes >> 10} KiB. Encode it in base64, or put it into the image or into 'volumes'."
        );
}
