using Crux.Operations;

namespace Crux.Cli.Contexts;

/// <summary>The content of the file of contexts.</summary>
internal sealed record ContextList(int Version, string? Current, List<NamedContext> Contexts)
{
    public const int PresentVersion = 1;

    public NamedContext? Find(string name) => Contexts.Find(context => context.Name == name);

    /// <exception cref="Failure">There is none of that name.</exception>
    public NamedContext Get(string name)
    {
        if (Find(name) is { } found)
            return found;
        var guess = Typos.Closest(name, Contexts.Select(context => context.Name)) is { } close
            ? $" Did you mean '{close}'?"
            : "";
        throw new Failure(ExitCode.Usage, $"There is no context '{name}'.{guess} See 'crux context list'.");
    }

    public ContextList With(NamedContext added) =>
        this with
        {
            Contexts =
            [
                .. Contexts
                    .Where(it => it.Name != added.Name)
                    .Append(added)
                    .OrderBy(it => it.Name, StringComparer.Ordinal),
            ],
        };

    /// <summary>No other context becomes current in its place: a command must not go to a flock that nobody chose.</summary>
    public ContextList Without(string name) =>
        new(Version, Current == name ? null : Current, Contexts.FindAll(it => it.Name != name));
}
