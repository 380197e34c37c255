using System.Collections;
using Crux.Intent.Lists;
using Crux.Node.Systems;
using Crux.Placement.Commands;
using Crux.Services.Hordes;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Hordes.Scopes;

/// <summary>One call that is limited to a horde.</summary>
public sealed class HordeCall
{
    /// <summary>Fields with users' text, and with ids and paths that must stay as the node has them.</summary>
    private static readonly HashSet<string> Verbatim = ["id", "failed_id", "source", "path", "last_output"];

    internal HordeCall(
        NodeContext node,
        IGroupInfo info,
        HordeMirror mirror,
        CallerHorde caller,
        CancellationToken cancellationToken
    )
    {
        Node = node;
        Info = info;
        Mirror = mirror;
        Caller = caller;
        Horde = caller.Name;
        Actor = caller.Key;
        Cancellation = cancellationToken;
    }

    /// <summary>Its name.</summary>
    public string Horde { get; }

    /// <summary>Whether the caller may see only this horde.</summary>
    public bool IsGuest => Caller.IsGuest;

    /// <summary>What the audit trail gets if the call succeeds; null for nothing.</summary>
    public string? Audit { get; set; }

    /// <summary>The members that are in the horde.</summary>
    public IEnumerable<Member> Members =>
        Node.View.Current.Members.Where(member => Mirror.Book.Map.Contains(Horde, member.Id));

    /// <summary>The <see cref="AuditTrail"/> that gets <see cref="Audit"/>.</summary>
    internal string Trail { get; set; } = AuditTrail.Work;

    internal NodeContext Node { get; }

    internal IGroupInfo Info { get; }

    internal HordeMirror Mirror { get; }

    internal CallerHorde Caller { get; }

    internal CancellationToken Cancellation { get; }

    internal Id128? Actor { get; private set; }

    /// <summary>The checksums from <see cref="HordeFiles"/>; in an upload, that of its file.</summary>
    internal HashSet<string> Files { get; } = [];

    /// <summary>Removes the other items.</summary>
    public static void Keep<T>(ICollection<T> items, Func<T, bool> belongs)
    {
        var kept = items.Where(belongs).ToList();
        items.Clear();
        kept.ForEach(items.Add);
    }

    /// <summary>The full name. An empty name gets the prefix too, and so matches nothing.</summary>
    public string Qualify(string name) => HordeNames.Qualify(Horde, name);

    /// <summary>The same for a field in which an empty name means all.</summary>
    public string QualifyFilter(string name) => name.Length == 0 ? "" : Qualify(name);

    /// <summary>Whether a full name is in the horde.</summary>
    public bool Owns(string fullName) => HordeNames.HordeOf(fullName) == Horde;

    /// <summary>Refuses the call unless it stays within the horde.</summary>
    public void Demand(bool isWithin)
    {
        if (!isWithin)
            throw new RpcException(
                new(
                    StatusCode.PermissionDenied,
                    $"This reaches beyond the horde '{Horde}'. An operator of the flock can do it without --horde."
                )
            );
    }

    /// <summary>Shortens the horde's full names in a text.</summary>
    public string Localize(string text)
    {
        var prefix = Qualify("");
        for (var at = 0; at < text.Length && (at = text.IndexOf(prefix, at, StringComparison.Ordinal)) >= 0; at++)
        {
            if (at == 0 || !(char.IsAsciiLetterOrDigit(text[at - 1]) || text[at - 1] is '-' or '_' or '.' or '/'))
                text = text.Remove(at, prefix.Length);
        }
        return text;
    }

    /// <summary>The same in all texts of a message, except in maps.</summary>
    public void Localize(IMessage message)
    {
        foreach (
            var field in message.Descriptor.Fields.InFieldNumberOrder().Where(field => !Verbatim.Contains(field.Name))
        )
        {
            switch (field.Accessor.GetValue(message))
            {
                case string { Length: > 0 } text:
                    field.Accessor.SetValue(message, Localize(text));
                    break;
                case IMessage inner:
                    Localize(inner);
                    break;
                case IList<string> texts:
                    for (var i = 0; i < texts.Count; i++)
                        texts[i] = Localize(texts[i]);
                    break;
                case IList items:
                    items.OfType<IMessage>().ToList().ForEach(Localize);
                    break;
            }
        }
    }

    internal void DemandFiles(IEnumerable<string> checksums) => Demand(!IsGuest || Files.IsSupersetOf(checksums));

    /// <summary>Reads a signed document, which a guest must have signed itself. The method checks the signature.</summary>
    internal T ReadSigned<T>(ByteString raw, MessageParser<T> parser, Func<T, string> hordeOf)
        where T : class, IMessage<T>
    {
        var document = new Document(raw.Memory);
        var body = document.Parse(parser);
        Actor = document.Signed?.Signer;
        Demand(body is not null && hordeOf(body) == Horde && (!IsGuest || Actor == Caller.Key));
        return body!;
    }
}
