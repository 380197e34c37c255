using System.Text.Json;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Plumbing;

namespace Crux.Cli.Contexts;

/// <summary>Reads and replaces <c>~/.config/crux/members/NAME.json</c>: where a context looks when its node does not answer.</summary>
/// <remarks>It is a cache. A file that can't be used counts as missing, and the next node that answers fills it again.</remarks>
internal sealed class MemberStore(Terminal terminal)
{
    private const int MaxBytes = 64 << 10;

    public FlockContacts Open(NamedContext context)
    {
        var path = PathOf(context.Name);
        var members = Read(path, context);
        var learntAt = members is null ? default : File.GetLastWriteTimeUtc(path);
        return new(members ?? [], learntAt, learnt => Write(path, context, learnt));
    }

    public void Forget(string name) => Try(() => File.Delete(PathOf(name)));

    private static List<FlockContact>? Read(string path, NamedContext context)
    {
        RememberedMembers? stored = null;
        Try(() =>
        {
            if (new FileInfo(path) is { Exists: true, Length: <= MaxBytes })
                stored = JsonSerializer.Deserialize(File.ReadAllBytes(path), ContextsJson.Default.RememberedMembers);
        });
        if (stored is not { Version: RememberedMembers.PresentVersion, Members: not null } || stored.Context != context)
            return null;
        return [.. stored.Members.Where(IsWhole).Take(FlockContacts.MaxMembers)];

        static bool IsWhole(FlockContact? member) => member is { Id: not null, Name: not null, Address: not null };
    }

    private static void Write(string path, NamedContext context, IReadOnlyList<FlockContact> members) =>
        Try(() =>
        {
            var stored = new RememberedMembers(RememberedMembers.PresentVersion, context, [.. members]);
            var json = JsonSerializer.SerializeToUtf8Bytes(stored, ContextsJson.Default.RememberedMembers);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!, DurableFile.OwnerOnly | UnixFileMode.UserExecute);
            DurableFile.Replace(path, [.. json, (byte)'\n']);
        });

    private static void Try(Action access)
    {
        try
        {
            access();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or JsonException)
        {
            // A read-only home must not fail a command.
        }
    }

    // The file of contexts may have been edited, so a name may have any character.
    private string PathOf(string name) =>
        Path.Join(terminal.Variable("HOME"), ".config/crux/members", $"{Uri.EscapeDataString(name)}.json");
}
