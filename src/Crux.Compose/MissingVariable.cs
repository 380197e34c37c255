using Crux.Compose.Reading;
using Crux.Compose.Translating;

namespace Crux.Compose;

/// <summary>A variable or a file of variables that is missing. If it gave a service a secret before, that secret would now be lost.</summary>
/// <param name="Service">Its name in the Compose file.</param>
/// <param name="Key">The secret that it would give; null for a file, which may give any.</param>
/// <param name="What">Says what is missing, as a clause.</param>
public sealed record MissingVariable(Place Place, string Service, string Api, string? Key, string What)
{
    /// <summary>All of a project. Call it before the project is translated.</summary>
    public static List<MissingVariable> FindAll(ComposeProject project)
    {
        var found = new List<MissingVariable>();
        foreach (var (name, service) in project.Root["services"]?.Fields ?? [])
        {
            var api = Names.OfService(project.Name, name);
            var variables = (service["environment"]?.Fields ?? []).Select(it => (it.Key, it.Value));
            var words = new[] { service["command"], service["entrypoint"] }
                .OfType<Node>()
                .SelectMany(node => node.Descend());
            foreach (var (key, value) in variables.Concat(words.Select(word => (ProcessTranslator.Script, word))))
            {
                if (value.UnsetVariable is { } variable)
                    found.Add(new(value.Place, name, api, key, $"{variable} is not set"));
            }
            if (project.MissingFiles.GetValueOrDefault(name) is { } file)
                found.Add(new(file.Place, name, api, Key: null, $"{file.Text} does not exist"));
        }
        return found;
    }
}
