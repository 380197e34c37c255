using Crux.Compose;
using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>Shows the messages about a Compose project, each with its file, its line and its service.</summary>
public static class ProjectReport
{
    public static ImportJson JsonOf(Translation translation) =>
        new(
            translation.Name,
            translation.HasErrors ? null : translation.Text,
            [
                .. translation.Messages.Select(it => new ComposeMessageJson(
                    KindOf(it),
                    Shown(it.Place.File),
                    it.Place.Line,
                    it.Service,
                    it.Topic,
                    it.Text
                )),
            ]
        );

    /// <summary>For a command that goes on. In JSON the messages are its warnings.</summary>
    public static void Tell(Session session, IEnumerable<Message> messages)
    {
        if (session.Caller.IsProgram)
            messages.Select(LineOf).ToList().ForEach(session.Warn);
        else
            LinesOf(messages).ForEach(session.Caller.Log);
    }

    /// <summary>For people. Errors come last, where they are seen.</summary>
    public static List<string> LinesOf(IEnumerable<Message> messages) =>
        [.. messages.OrderBy(message => message.Kind).Select(LineOf)];

    /// <summary>If there are errors, shows all messages and ends the command.</summary>
    public static void Demand(Session session, Translation translation)
    {
        if (!translation.HasErrors)
            return;
        if (!session.Caller.IsProgram)
            LinesOf(translation.Messages).ForEach(session.Caller.Log);
        var errors = translation.Messages.Count(message => message.Kind == MessageKind.Error);
        throw new Failure(
            ExitCode.No,
            $"The project has {PlacementText.Count(errors, "error")}; nothing was changed. Correct what the messages name, and run the command again."
        )
        {
            Details = JsonOf(translation),
        };
    }

    /// <summary>The same for errors that are found in its list.</summary>
    /// <param name="errors">Each with its line of the list.</param>
    public static void Demand(
        Session session,
        Translation translation,
        string topic,
        IEnumerable<(int Line, string Text)> errors
    )
    {
        var messages = errors
            .Select(error => (Origin: translation.Origins[error.Line - 1], error.Text))
            .Select(error => new Message(
                MessageKind.Error,
                error.Origin.Place,
                error.Origin.Service,
                topic,
                error.Text
            ));
        Demand(session, translation with { Messages = [.. messages] });
    }

    private static string LineOf(Message message) =>
        $"{Shown(message.Place.File)}:{message.Place.Line}: {KindOf(message)}: {(message.Service.Length > 0 ? $"{message.Service}: " : "")}{message.Text}";

    private static string KindOf(Message message) => message.Kind.ToString().ToLowerInvariant();

    private static string Shown(string path) =>
        Path.GetRelativePath(Environment.CurrentDirectory, path) is var relative
        && relative.StartsWith("../", StringComparison.Ordinal)
            ? path
            : relative;
}
