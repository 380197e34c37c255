using System.Text;
using Crux.Contracts.Instances;
using Crux.Khan;
using Crux.Launcher.Containers;
using Crux.Linux;
using Crux.Operations.Lists;
using Crux.Operations.Services;
using Crux.Plumbing;

namespace Crux.Operations.Consents;

/// <summary>Adds what a list needs to this machine's consent file. It writes the file with the caller's own rights, and no node ever does.</summary>
public static class NodeConsent
{
    private const UnixFileMode Readable = DurableFile.OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode Searchable =
        Readable | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <param name="show">Gets the missing lines before the question.</param>
    public static async Task<Outcome<ConsentJson>> GiveAsync(
        Session session,
        ConsentRequest request,
        Action<IReadOnlyList<ConsentLineJson>> show,
        CancellationToken cancellationToken
    )
    {
        if (session.Options.Host is { } host)
            throw new Failure(
                ExitCode.Usage,
                $"Only a node's own root gives its consent, so this can't act on {host}. Run it there, without --host or a context."
            );
        var services = (await ReadListAsync(session, request, cancellationToken))?.Services ?? [];
        var needs = services.SelectMany(MissingConsents.NeedsOf).Concat(request.Lines.SelectMany(NeedsOf)).ToList();
        var file = new ConsentFile(request.Path);
        var hasPorts = needs.Exists(need => need.Enough.Contains(PortConsent.All));
        var missing = MissingConsents.Find(needs, ReadGrants(file, hasPorts));
        var answer = new ConsentJson(file.Location, missing, Added: false);
        if (missing.Count == 0)
            return answer;

        missing.ForEach(it => DemandExact(it.Line));
        show(missing);
        foreach (var path in missing.Select(it => it.Line.Split('"').ElementAtOrDefault(1)).OfType<string>())
            session.Warn(FindPathProblem(path) ?? "");
        if (!request.IsAgreed && !await AskAsync(session.Caller, file, cancellationToken))
            return new(answer, ExitCode.No, "Nothing was changed. To add these lines without a question, add --yes.");
        Append(file, missing);
        return answer with { Added = true };
    }

    private static async Task<bool> AskAsync(ICaller caller, ConsentFile file, CancellationToken cancellationToken) =>
        caller is { CanConfirm: true, IsProgram: false }
        && await caller.ConfirmAsync($"Add them to {file.Location}, for all lists?", cancellationToken);

    private static async Task<KhanList?> ReadListAsync(
        Session session,
        ConsentRequest request,
        CancellationToken cancellationToken
    )
    {
        if (request.Source is not { } source)
            return null;
        if (source.NamesProject(session.Caller, mustExist: true))
            return new ProjectList(session, source.Read(session.Caller)).File.List;
        if (!request.NamesAppliedList)
        {
            var file = ListFile.Read(source.Target!);
            file.Demand(session, file.List.Errors);
            return file.List;
        }
        return await new PlacementClient(session).GetListsAsync(source.Target!, cancellationToken) is [var applied]
            ? KhanList.Read(applied.Source, session.Node.Horde)
            : throw new Failure(
                ExitCode.No,
                $"There is no list '{source.Target}'. Apply it first, or name its Compose or khan file."
            );
    }

    private static IEnumerable<(string Service, List<string> Enough)> NeedsOf(string line) =>
        ConsentRules.Parse(line, "--line") is { Problem: "", Grants: [_, ..] grants }
            ? grants.Select(grant => ("", new List<string> { grant }))
            : throw new Failure(
                ExitCode.Usage,
                $"'{Words.Printable(line)}' is no line of a consent file. Write it as the todo does, in single quotes: 'mount \"/srv\" read-only'"
            );

    // A list chooses the path. With a quote or a hidden character in it, the file could grant something else than was shown.
    private static void DemandExact(string line)
    {
        if (ConsentRules.Parse(line, "").Grants is not [var read] || read != line || Words.Printable(line) != line)
            throw new Failure(
                ExitCode.No,
                $"A consent file can't have the line '{Words.Printable(line)}'; nothing was changed. Rename that path."
            );
    }

    private static List<string> ReadGrants(ConsentFile file, bool withFirewall)
    {
        var consent = withFirewall ? file.Last : file.Read();
        return consent.Problem.Length == 0 || !DurableFile.IsThere(file.Location)
            ? [.. consent.Grants]
            : throw new Failure(ExitCode.Refused, $"{consent.Problem} Correct that first; nothing was changed.");
    }

    private static string? FindPathProblem(string path) =>
        Libc.RealPath(path) switch
        {
            null => $"{path} does not exist on this machine. No container starts until it does.",
            var real when real != path && !path.StartsWith("/dev/", StringComparison.Ordinal) =>
                $"{path} leads through a symbolic link, which a node refuses. Write {real} in the project.",
            _ => null,
        };

    private static void Append(ConsentFile file, List<ConsentLineJson> missing)
    {
        var path = Libc.RealPath(file.Location) ?? file.Location;
        try
        {
            var folder = Directory.CreateDirectory(Path.GetDirectoryName(path)!, Searchable).FullName;
            // Of two commands at once, the second would drop the lines of the first.
            using var held = Libc.Open(folder, Libc.ReadOnly);
            Libc.Demand(Libc.Flock(held, Libc.LockExclusive), $"lock {folder}");
            var isThere = DurableFile.IsThere(path);
            var (before, mode) = isThere ? (File.ReadAllBytes(path), File.GetUnixFileMode(path)) : ([], Readable);
            var added = (before is [] or [.., (byte)'\n'] ? "" : "\n") + string.Concat(missing.Select(TextOf));
            byte[] after = [.. before, .. Encoding.UTF8.GetBytes(added)];
            if (ConsentRules.Parse(Encoding.UTF8.GetString(after), file.Location).Problem is { Length: > 0 } full)
                throw new Failure(ExitCode.Refused, $"They don't fit; nothing was changed. {full}");
            DurableFile.Replace(path, after);
            File.SetUnixFileMode(path, mode);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"Can't write {file.Location}: {problem.Message.TrimEnd('.')}. Consent is root's decision: run this with sudo."
            );
        }
        if (file.Read().Problem is { Length: > 0 } ignored)
            throw new Failure(ExitCode.Refused, $"The lines were added, but don't count. {ignored}");

        static string TextOf(ConsentLineJson it) =>
            it.Services is [var first, ..] ? $"{it.Line}  # {first}\n" : $"{it.Line}\n";
    }
}
